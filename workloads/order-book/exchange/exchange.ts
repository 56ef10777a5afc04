import { CALL, CONTINUOUS, HALTED, type Phase } from '../matching/book.ts';
import { Reason } from '../matching/reports.ts';
import type { Rejection } from '../rejections.ts';
import type { Command, ExchangeLimits, OcoCommand, PhaseName, PlaceCommand, SymbolConfig } from './command.ts';
import { clearResult, createResult, type EntryResult } from './entry-result.ts';
import { EventPublisher } from './event-publisher.ts';
import { Fills } from './fills.ts';
import type { ExchangeListener } from './listener.ts';
import { Market } from './market.ts';
import type { Order } from './order.ts';
import { OrderEntry } from './order-entry.ts';
import { OrderRegistry } from './order-registry.ts';
import { createPlacement, fillFromCommand, type Placement } from './placement.ts';
import { BLOCK, Prefetcher } from './prefetcher.ts';
import { RECORD_BYTES, RESULT_BYTES } from './record.ts';
import { RecordEntry } from './record-entry.ts';
import type { Risk } from './risk.ts';
import type { Trade } from './trade.ts';

export type { Rejection } from '../rejections.ts';

/** What a command came to. `trades` are those of this command, also of stops that it triggered, in match order. */
export type Outcome =
  | { readonly kind: 'configured'; readonly trades?: readonly Trade[] }
  | {
      readonly kind: 'order';
      readonly order: Order;
      readonly trades: readonly Trade[];
      readonly repeated: boolean;
      /** For a retry of an order that has traded: those of its trades that the market retains. */
      readonly earlierTrades?: readonly Trade[];
    }
  | {
      readonly kind: 'oco';
      readonly stop: Order;
      readonly limit: Order;
      readonly trades: readonly Trade[];
      readonly repeated: boolean;
      /** As above, for both orders. */
      readonly earlierTrades?: readonly Trade[];
    }
  | {
      readonly kind: 'rejected';
      readonly rejection: Rejection;
      readonly order?: Order;
      /** The order was there already, from an earlier command of the same client order id. */
      readonly repeated?: boolean;
    };

export const PHASES: Readonly<Record<PhaseName, Phase>> = { continuous: CONTINUOUS, halted: HALTED, call: CALL };

/** Makes the listeners of an exchange whose snapshot is loaded and whose journal is not replayed yet. */
export type CreateListeners = (exchange: Exchange) => readonly ExchangeListener[];

/**
 * The state machine of the whole program: symbols, books, orders, client order ids. What it does is a function of the state and the
 * command only, so a replay of the journal gives the same state, the same trades and the same answers.
 */
export class Exchange {
  /** Sequence of the last command applied. */
  sequence = 0;
  /** Epoch under which it was journaled. */
  epoch = 0;
  readonly markets = new Map<string, Market>();
  private readonly marketList: Market[] = [];
  readonly orders = new OrderRegistry(this.marketList);
  private rejected = 0;
  private results = new Uint8Array(0);
  private readonly events = new EventPublisher(this.orders);
  private readonly result = createResult();
  private readonly fills = new Fills(this.orders, this.events, this.result);
  private readonly entry = new OrderEntry(this.marketList, this.orders, this.fills, this.events, this.result);
  private readonly records = new RecordEntry(this.orders, this.entry, this.result);
  private readonly prefetcher = new Prefetcher(this.orders, this.marketList);
  private readonly placement: Placement = createPlacement();
  private readonly limitPlacement: Placement = createPlacement();

  /** Told what commands do, in this order. */
  get listeners(): ExchangeListener[] {
    return this.events.listeners;
  }

  get limits(): ExchangeLimits {
    return this.entry.limits;
  }

  set limits(limits: ExchangeLimits) {
    this.entry.limits = limits;
  }

  /** Accounts whose kill switch is on. */
  get blocked(): Set<string> {
    return this.entry.blocked;
  }

  /** Pre-trade limits of accounts. */
  get risk(): Risk {
    return this.entry.risk;
  }

  /** Commands rejected and trades made since the process started, for metrics. */
  get tally(): { readonly rejected: number; readonly trades: number } {
    return { rejected: this.rejected, trades: this.fills.tally };
  }

  /**
   * Makes room for so many open orders, so that no table grows in the middle of work: that takes tens of milliseconds in a large book.
   * The system gives the memory only when it is used.
   */
  reserve(openOrders: number): void {
    this.orders.reserve(openOrders + this.limits.closedOrdersKept);
  }

  apply(command: Command, epoch: number): Outcome {
    this.sequence++;
    this.epoch = epoch;
    this.fills.trades = [];
    clearResult(this.result);
    const outcome = this.dispatch(command, this.fills.trades);
    this.fills.trades = undefined;
    if (outcome.kind === 'rejected') this.rejected++;
    // Only now: an order of this command that is closed and forgotten at once could not be answered with.
    this.orders.forget(this.limits.closedOrdersKept);
    return outcome;
  }

  /** Makes `placement` the order of the command, as the exchange will see it. */
  fill(placement: Placement, command: PlaceCommand): void {
    fillFromCommand(placement, command);
    placement.account = this.orders.accounts.find(command.account);
    placement.market = this.markets.get(command.symbol)?.number ?? -1;
  }

  /** The same for both orders of an OCO. */
  fillOco(stop: Placement, limit: Placement, command: OcoCommand): void {
    const { timeMs, account, symbol } = command;
    this.fill(stop, { kind: 'place', timeMs, account, symbol, ...command.stop });
    this.fill(limit, { kind: 'place', timeMs, account, symbol, ...command.limit });
  }

  /** Applies a batch of command records (record.ts) in order. Returns what came of each, in memory that the next batch uses again. */
  applyRecords(records: Uint8Array, epoch: number): Uint8Array {
    const length = (records.length / RECORD_BYTES) * RESULT_BYTES;
    if (this.results.length < length) this.results = new Uint8Array(length);
    const results = this.results.subarray(0, length);
    this.playRecords(records, epoch, new DataView(results.buffer, 0, length));
    return results;
  }

  /** The same, with the results in `to`. A replay and a follower answer nobody, and leave it out. */
  playRecords(records: Uint8Array, epoch: number, to?: DataView): void {
    const from = new DataView(records.buffer, records.byteOffset, records.length);
    this.epoch = epoch;
    const { slots } = this.prefetcher;
    for (let at = 0, resultAt = 0; at < records.length; ) {
      const count = Math.min(BLOCK, (records.length - at) / RECORD_BYTES);
      this.prefetcher.load(from, at, count, this.limits.closedOrdersKept);
      for (let index = 0; index < count; index++, at += RECORD_BYTES, resultAt += RESULT_BYTES) {
        const hint = slots[index] as number;
        if (this.records.apply(from, at, ++this.sequence, to, resultAt, hint) !== undefined) this.rejected++;
      }
    }
  }

  /** Adds a symbol without a command: for a snapshot that is loaded. */
  addMarket(config: SymbolConfig): Market {
    const market = new Market(config, this.marketList.length, this.fills.reports, this.orders.table);
    this.markets.set(config.name, market);
    this.marketList.push(market);
    return market;
  }

  /** The symbol of this number: its place in the order in which symbols were configured. */
  marketAt(number: number): Market | undefined {
    return this.marketList[number];
  }

  private dispatch(command: Command, trades: readonly Trade[]): Outcome {
    const { entry, orders } = this;
    switch (command.kind) {
      case 'place':
        this.fill(this.placement, command);
        return this.outcome(entry.place(this.sequence, this.placement, command.account), trades);
      case 'oco':
        return this.placeOco(command, trades);
      case 'cancel': {
        const slot = orders.findOwn(orders.accounts.find(command.account), command.orderId);
        return this.outcome(entry.cancel(slot, command.timeMs), trades);
      }
      case 'replace': {
        const { account, price, quantity, timeMs } = command;
        const slot = orders.findOwn(orders.accounts.find(account), command.orderId);
        return this.outcome(entry.replace(slot, price, quantity, timeMs), trades);
      }
      default: {
        const rejection = this.administer(command);
        return rejection === undefined ? { kind: 'configured', trades } : { kind: 'rejected', rejection };
      }
    }
  }

  private outcome({ rejection, slot, partner, repeated }: EntryResult, trades: readonly Trade[]): Outcome {
    const { orders } = this;
    if (rejection !== undefined) {
      const about = partner === 0 ? slot : partner;
      const order = about !== 0 && { order: orders.view(about) };
      return { kind: 'rejected', rejection, ...order, ...(repeated && { repeated }) };
    }
    const order = orders.view(slot);
    if (partner === 0) return { kind: 'order', order, trades, repeated, ...(repeated && earlierTradesOf(order)) };
    const limit = orders.view(partner);
    return { kind: 'oco', stop: order, limit, trades, repeated, ...(repeated && earlierTradesOf(order, limit)) };
  }

  private placeOco(command: OcoCommand, trades: readonly Trade[]): Outcome {
    const { placement, limitPlacement } = this;
    this.fillOco(placement, limitPlacement, command);
    // Taken whatever comes of it, so that the journal can count sequences without playing commands.
    const id = this.sequence++;
    return this.outcome(this.entry.placeOco(id, placement, limitPlacement, command.account), trades);
  }

  private administer(
    command: Exclude<Command, { kind: 'place' | 'oco' | 'cancel' | 'replace' }>,
  ): Rejection | undefined {
    const { entry, orders, events } = this;
    switch (command.kind) {
      case 'symbol': {
        const { name, tickSize, lotSize } = command;
        if (this.markets.has(name)) return 'symbolChanged';
        events.market(this.addMarket({ name, tickSize, lotSize }));
        return undefined;
      }
      case 'limits': {
        const { maxOrdersPerAccount, closedOrdersKept } = command;
        this.limits = { maxOrdersPerAccount, closedOrdersKept };
        return undefined;
      }
      case 'expire':
        entry.cancelAll(orders.expired(command.timeMs), Reason.expired, command.timeMs);
        return undefined;
      case 'kill':
        if (command.blocked) {
          entry.blocked.add(command.account);
          entry.cancelAll(orders.openSlots(orders.accounts.find(command.account)), Reason.killed, command.timeMs);
        } else {
          entry.blocked.delete(command.account);
        }
        return undefined;
      case 'accountOrders':
        entry.risk.setMaxOrders(command.account, command.maxOrders);
        return undefined;
      case 'account':
        return orders.accounts.giveNumber(command.account) === 0 ? 'tooManyAccounts' : undefined;
      default:
        return this.configure(command);
    }
  }

  private configure(command: Extract<Command, { kind: 'phase' | 'band' | 'risk' }>): Rejection | undefined {
    const { events } = this;
    const market = this.markets.get(command.symbol);
    if (market === undefined) return 'unknownSymbol';
    if (command.kind === 'risk') {
      this.risk.set(command.account, market.number, command);
      return undefined;
    }
    if (command.kind === 'band') {
      market.book.setBand(command.lowest, command.highest);
      events.market(market);
      return undefined;
    }
    const called: number[] = [];
    if (events.isHeard) market.book.eachCalled((slot) => called.push(slot));
    market.book.enterPhase(PHASES[command.phase]);
    this.fills.apply(market, command.timeMs);
    events.market(market);
    if (market.book.phase === CONTINUOUS) for (const slot of called) events.rested(market, slot);
    return undefined;
  }
}

/** Read while the command is applied, so that the trades match the copies of the orders even when later commands trade with them. */
function earlierTradesOf(...orders: readonly Order[]): { readonly earlierTrades?: readonly Trade[] } {
  const earlierTrades = orders.flatMap(({ id, market, filled }) => (filled === 0 ? [] : market.tradesOf(id)));
  return earlierTrades.length === 0 ? {} : { earlierTrades };
}
