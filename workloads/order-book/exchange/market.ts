import { Book, type Side } from '../matching/book.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import type { LadderBudget } from '../matching/ladder-budget.ts';
import type { Reports } from '../matching/reports.ts';
import type { SymbolConfig } from './command.ts';
import { DecimalStep } from './decimal.ts';
import type { Settlement } from './ledger/asset.ts';
import { NO_MINIMUMS } from './ledger/minimums.ts';
import type { OrderTable } from './storage/order-table.ts';
import type { Trade } from './trade.ts';

/** The number of recent trades that are retained per symbol for queries. */
export const TRADES_KEPT = 1_000;
/** The fields stored per trade: price, quantity, maker ID, taker ID, taker side and time. */
const TRADE_FIELDS = 6;

type Fees = (bigint | undefined)[];

/** The state of one symbol: its tick and lot sizes, its book and its recent trades. */
export class Market {
  readonly config: SymbolConfig;
  /** The symbol's zero-based index, in the order in which symbols were configured. */
  readonly number: number;
  readonly tick: DecimalStep;
  readonly lot: DecimalStep;
  /** The symbol's book, which identifies orders by their slots in the OrderTable and not by their IDs. */
  readonly book: Book;
  /** The sequence number of the last trade, or 0 before the first. */
  tradeSequence = 0;
  /** The assets that trades exchange, in a book with balances. */
  settlement: Settlement | undefined = undefined;
  minimums = NO_MINIMUMS;
  /** The maker's and the taker's fee of each trade in `recent`, or undefined for a trade that moved no funds. */
  private fees: Fees = [];
  /** A ring buffer of trades, indexed by trade sequence number. It is allocated on the first trade. */
  private recent = new Float64Array(0);
  private readonly orders: OrderTable;

  /** Throws when tick or lot size is not a positive decimal number. */
  constructor(config: SymbolConfig, number: number, reports: Reports, orders: OrderTable, budget: LadderBudget) {
    this.config = config;
    this.orders = orders;
    this.number = number;
    this.tick = new DecimalStep(config.tickSize);
    this.lot = new DecimalStep(config.lotSize);
    this.book = new Book(reports, { orders: orders.hostBook(), budget });
  }

  /** Whether order `id` is a stop order that has not been triggered. */
  isWaiting(id: number): boolean {
    return this.book.isWaiting(this.orders.find(id));
  }

  /** Returns the open quantity of order `id` in lots, including hidden quantity, or 0 if it is not in the book. */
  remaining(id: number): number {
    return this.book.remaining(this.orders.find(id));
  }

  /**
   * Returns the ID of the linked order that is canceled when order `id` trades or leaves the book, or 0 if there is
   * none.
   */
  partnerOf(id: number): number {
    const partner = this.book.partnerOf(this.orders.find(id));
    return partner === 0 ? 0 : this.orders.idOf(partner);
  }

  /** Calls `visit` for every resting order of `side` in price-time order, with its visible and hidden quantities. */
  eachOrder(side: Side, visit: (id: number, price: number, shown: number, hidden: number) => void): void {
    const { orders } = this;
    this.book.eachOrder(side, (slot, price, shown, hidden) => visit(orders.idOf(slot), price, shown, hidden));
  }

  /** Records a trade under the next trade sequence number. */
  addTrade(price: number, quantity: number, makerId: number, takerId: number, takerSide: number, timeMs: number): void {
    if (this.recent.length === 0) this.recent = new Float64Array(TRADES_KEPT * TRADE_FIELDS);
    const { recent } = this;
    const at = (this.tradeSequence++ % TRADES_KEPT) * TRADE_FIELDS;
    recent[at] = price;
    recent[at + 1] = quantity;
    recent[at + 2] = makerId;
    recent[at + 3] = takerId;
    recent[at + 4] = takerSide;
    recent[at + 5] = timeMs;
  }

  /** Records the fees of a retained trade. */
  setFees(sequence: number, makerFee: bigint, takerFee: bigint): void {
    if (this.fees.length === 0) this.fees = Array.from({ length: 2 * TRADES_KEPT });
    const at = 2 * ((sequence - 1) % TRADES_KEPT);
    this.fees[at] = makerFee;
    this.fees[at + 1] = takerFee;
  }

  /** Continues the trade sequence after `sequence`. The retained trades must be consecutive, so they are discarded. */
  skipTradesThrough(sequence: number): void {
    if (sequence <= this.tradeSequence) return;
    this.tradeSequence = sequence;
    this.recent.fill(0);
  }

  /** The retained trades of the order `id`, oldest first. Looks at no more than TRADES_KEPT trades. */
  tradesOf(id: number): Trade[] {
    const { recent } = this;
    const trades: Trade[] = [];
    for (let sequence = Math.max(1, this.tradeSequence - TRADES_KEPT + 1); sequence <= this.tradeSequence; sequence++) {
      const at = ((sequence - 1) % TRADES_KEPT) * TRADE_FIELDS;
      if (recent[at + 2] === id || recent[at + 3] === id) trades.push(tradeAt(recent, this.fees, sequence));
    }
    return trades;
  }

  /** The latest `limit` trades, newest first. */
  latestTrades(limit: number): Trade[] {
    return latestTrades(this.recent, this.fees, this.tradeSequence, limit);
  }

  /** Returns a function that lists the trades that are retained now, newest first. */
  tradesImage(copy: CopyArray): () => Trade[] {
    const [recent, fees, last] = [copy(this.recent), this.fees.slice(), this.tradeSequence];
    return () => latestTrades(recent, fees, last, TRADES_KEPT);
  }
}

function latestTrades(recent: Float64Array, fees: Fees, last: number, limit: number): Trade[] {
  const trades: Trade[] = [];
  const oldest = Math.max(1, last - Math.min(limit, TRADES_KEPT) + 1);
  for (let sequence = last; sequence >= oldest; sequence--) {
    const trade = tradeAt(recent, fees, sequence);
    // Skip empty entries, because a snapshot from an older version may not include all of the recent trades.
    if (trade.makerId > 0) trades.push(trade);
  }
  return trades;
}

function tradeAt(recent: Float64Array, fees: Fees, sequence: number): Trade {
  const index = (sequence - 1) % TRADES_KEPT;
  const at = index * TRADE_FIELDS;
  const [price = 0, quantity = 0, makerId = 0, takerId = 0, takerSide = 0, timeMs = 0] = recent.subarray(
    at,
    at + TRADE_FIELDS,
  );
  const trade = { sequence, price, quantity, makerId, takerId, takerSide, timeMs };
  const makerFee = fees[2 * index];
  return makerFee === undefined ? trade : { ...trade, makerFee, takerFee: fees[2 * index + 1] ?? 0n };
}
