import assert from 'node:assert/strict';
import {
  Book,
  BUY,
  CALL,
  CANCEL_BOTH,
  CANCEL_NEWEST,
  CANCEL_OLDEST,
  CONTINUOUS,
  DECREMENT,
  FILL_OR_KILL,
  HALTED,
  IMMEDIATE_OR_CANCEL,
  KEEP_PRIORITY,
  MARKET,
  POST_ONLY,
  SELL,
  type Side,
} from '../book.ts';
import { HostedOrders } from '../hosted-orders.ts';
import { LadderBudget } from '../ladder-budget.ts';
import { REPORT_WORDS, Reason, Reports, ReportType } from '../reports.ts';
import type { Depth, Matcher, Message, SelfTrade } from './message.ts';

/** Detects infinite loops caused by injected bugs. No test comes close to this many events, levels or orders. */
const ENDLESS = 2 ** 15;
const COMPACT_EVERY = 47;

/** How a book looks up its orders: through its own index, or through a word in the records of its host. A `frugal` book is hosted, has no ladder budget, is compacted often, and keeps a depth index. */
export type OrderStore = 'indexed' | 'hosted' | 'frugal';
export const ORDER_STORES: readonly OrderStore[] = ['indexed', 'hosted', 'frugal'];

/**
 * A host with three-word records, whose second word belongs to the book. The array is reallocated for each new record.
 */
class TestHost {
  words = new Int32Array(3);
  private readonly places = new Map<number, number>();
  private readonly ids = new Map<number, number>();

  placeOf(id: number): number {
    const known = this.places.get(id);
    if (known !== undefined) return known;
    const place = this.words.length;
    const grown = new Int32Array(place + 3);
    grown.set(this.words);
    this.words = grown;
    this.places.set(id, place);
    this.ids.set(place, id);
    return place;
  }

  idAt(place: number): number {
    return this.ids.get(place) ?? 0;
  }
}

/** Adapts the matching engine to the Matcher interface of the tests. `audit` checks the book's internal consistency. */
export class EngineMatcher implements Matcher {
  readonly book: Book;
  private readonly reports: Reports;
  private readonly isFrugal: boolean;
  private messages = 0;
  private readonly host: TestHost | undefined;

  constructor(store: OrderStore = 'indexed') {
    this.reports = new Reports(16, (full) => {
      if (full.count >= ENDLESS) fail('an endless sweep');
      full.grow();
    });
    if (store === 'indexed') {
      this.book = new Book(this.reports);
    } else {
      this.host = new TestHost();
      const budget = store === 'frugal' ? new LadderBudget(0) : undefined;
      this.book = new Book(this.reports, { orders: new HostedOrders(this.host, 1), budget });
    }
    this.isFrugal = store === 'frugal';
  }

  send(message: Message): string[] {
    this.reports.count = 0;
    if (this.isFrugal && this.messages++ % COMPACT_EVERY === 0) this.forceRarePaths();
    this.apply(message);
    return Array.from({ length: this.reports.count }, (_, index) => this.line(index));
  }

  depth(): Depth {
    const { book } = this;
    const volumes = (side: Side): string[] => {
      const lines: string[] = [];
      book.levels(side, (price, volume) => {
        if (lines.push(`${price}:${volume}`) > ENDLESS) fail('an endless ladder');
        return true;
      });
      return lines;
    };
    const stops: string[] = [];
    for (const side of [BUY, SELL] as const) book.eachStop(side, (id, stop) => stops.push(`${this.idOf(id)}>${stop}`));
    const called: string[] = [];
    book.eachCalled((id, _side, price, quantity) => called.push(`${this.idOf(id)}:${quantity}@${price}`));
    return { bids: volumes(BUY), asks: volumes(SELL), stops, called, lastPrice: book.lastPrice };
  }

  /**
   * Checks that every order can be found by its ID, each level's volume is the sum of its orders, the order count is
   * correct, and the book is not crossed.
   */
  audit(): void {
    const { book } = this;
    let orders = 0;
    for (const side of [BUY, SELL] as const) {
      const sums = new Map<number, number>();
      book.eachOrder(side, (id, price, shown, hidden) => {
        if (++orders > ENDLESS) fail('an endless queue');
        if (shown <= 0) fail(`order ${id} rests with ${shown}`);
        if (book.remaining(id) !== shown + hidden) fail(`order ${id} is not found by its id`);
        sums.set(price, (sums.get(price) ?? 0) + shown);
      });
      const levels: number[] = [];
      book.levels(side, (price, volume) => {
        levels.push(price);
        if (sums.get(price) !== volume)
          fail(`level ${price} has volume ${volume}, but its orders add up to ${sums.get(price)}`);
        return true;
      });
      if (levels.length !== sums.size) fail('a level without orders');
    }
    for (const side of [BUY, SELL] as const) book.eachStop(side, () => orders++);
    book.eachCalled(() => orders++);
    if (orders !== book.size) fail(`found ${orders} orders, but the book's size is ${book.size}`);
    if (book.bestBid >= book.bestAsk) fail(`crossed: bid ${book.bestBid}, ask ${book.bestAsk}`);
  }

  private forceRarePaths(): void {
    this.book.compact();
    const { queues, fillCheck } = Reflect.get(this.book, 'matcher');
    Object.assign(queues.ladder, { allowance: this.messages % 3 });
    Object.assign(fillCheck, { scanned: Number.POSITIVE_INFINITY });
  }

  private apply(message: Message): void {
    const { book } = this;
    if (message.type === 'cancel') {
      book.cancel(this.nameOf(message.id));
    } else if (message.type === 'phase') {
      const phases = { continuous: CONTINUOUS, halted: HALTED, call: CALL } as const;
      book.enterPhase(phases[message.phase]);
    } else if (message.type === 'band') {
      book.setBand(message.lowest, message.highest);
    } else if (message.type === 'replace') {
      const flags = { move: 0, keep: KEEP_PRIORITY, post: POST_ONLY }[message.mode];
      book.replace(this.nameOf(message.id), message.price, message.quantity, flags | selfTradeFlag(message.selfTrade));
    } else {
      const { price, quantity, owner = 0, stop = 0, peak = 0 } = message;
      const id = this.nameOf(message.id);
      const partner = message.partner === undefined ? 0 : this.nameOf(message.partner);
      const mode = { gtc: 0, ioc: IMMEDIATE_OR_CANCEL, fok: FILL_OR_KILL, post: POST_ONLY }[message.mode];
      const flags = mode | (message.market === true ? MARKET : 0) | selfTradeFlag(message.selfTrade);
      const side = message.side === 'buy' ? BUY : SELL;
      if (stop + peak + partner === 0) book.place(id, side, price, quantity, flags, owner);
      else book.placeSpecial({ id, side, price, quantity, flags, owner, stop, peak, partner });
    }
  }

  /** Returns the ID that the book uses for the test's order `id`. */
  private nameOf(id: number): number {
    return this.host === undefined ? id : this.host.placeOf(id);
  }

  private idOf(name: number): number {
    return this.host === undefined ? name : this.host.idAt(name);
  }

  private line(index: number): string {
    const at = index * REPORT_WORDS;
    const { words, doubles } = this.reports;
    const head = words[at] ?? 0;
    const amount = `${words[at + 2]}@${words[at + 1]}`;
    const id = this.idOf(doubles[(at >> 1) + 2] ?? 0);
    const counterparty = this.idOf(doubles[(at >> 1) + 3] ?? 0);
    const reason = this.reasonName(head >>> 16);
    switch (head & 255) {
      case ReportType.accepted:
        return `accepted ${id} ${amount}`;
      case ReportType.trade:
        return ((head >> 8) & 255) === 0
          ? `trade ${amount} ${id}<${counterparty}`
          : `auction ${amount} ${id}+${counterparty}`;
      case ReportType.cancelled:
        return `cancelled ${id} ${amount}${reason === '' ? '' : ` ${reason}`}`;
      case ReportType.modified:
        return `replaced ${id} ${amount}`;
      case ReportType.cancelRejected:
        return `no-cancel ${id}`;
      case ReportType.modifyRejected:
        return `no-replace ${id}`;
      case ReportType.triggered:
        return `triggered ${id} ${amount}`;
      case ReportType.prevented:
        return `prevented ${amount} ${id}<${counterparty}`;
      default:
        return `rejected ${id} ${reason}`;
    }
  }

  /** Returns '' for reasons that the event text omits. */
  private reasonName(reason: number): string {
    const names = new Map<number, string>([
      [Reason.duplicateId, 'duplicate'],
      [Reason.wouldMatch, 'would-match'],
      [Reason.notFillable, 'not-fillable'],
      [Reason.bookFull, 'full'],
      [Reason.halted, 'halted'],
      [Reason.notInAuction, 'not-in-auction'],
      [Reason.outOfBand, 'out-of-band'],
      [Reason.noLastPrice, 'no-last-price'],
      [Reason.badPartner, 'bad-partner'],
      [Reason.selfTrade, 'self-trade'],
      [Reason.byPartner, 'partner'],
    ]);
    return names.get(reason) ?? '';
  }
}

function selfTradeFlag(mode: SelfTrade | undefined): number {
  if (mode === undefined) return 0;
  return { newest: CANCEL_NEWEST, oldest: CANCEL_OLDEST, both: CANCEL_BOTH, decrement: DECREMENT }[mode];
}

function fail(message: string): never {
  assert.fail(`the book is inconsistent: ${message}`);
}
