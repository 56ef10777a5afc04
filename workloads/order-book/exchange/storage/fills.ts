import { AUCTION_TRADE } from '../../matching/auction.ts';
import { REPORT_WORDS, Reason, Reports, ReportType } from '../../matching/reports.ts';
import type { EntryResult } from '../entry-result.ts';
import type { EventPublisher } from '../event-publisher.ts';
import type { OrderFunds } from '../ledger/order-funds.ts';
import type { Market } from '../market.ts';
import { SIDE_BIT } from '../terms.ts';
import type { Trade } from '../trade.ts';
import type { OrderRegistry } from './order-registry.ts';
import { CANCELLED, FILLED, FILLED_STATUS, PRICE, QUANTITY, REJECTED, STATE, UPDATED } from './order-table.ts';

/** Updates order records and balances, and records trades, from the matching engine's reports. */
export class Fills {
  /** The buffer that all books write reports to. It never grows: if it fills up, it is drained in mid-command. */
  readonly reports = new Reports(1_024, () => this.overflow());
  /** The number of trades since the process started. */
  tally = 0;
  /** Collects the first `maxTrades` trades of the current command, if its caller needs them. */
  trades: Trade[] | undefined;
  maxTrades = 0;
  private market: Market | undefined;
  private timeMs = 0;
  private readonly orders: OrderRegistry;
  private readonly events: EventPublisher;
  private readonly result: EntryResult;
  private readonly funds: OrderFunds;

  constructor(orders: OrderRegistry, events: EventPublisher, result: EntryResult, funds: OrderFunds) {
    this.funds = funds;
    this.orders = orders;
    this.events = events;
    this.result = result;
  }

  /**
   * Sets the market and time for the engine's next reports. Call it before any operation on that market's book that can
   * match orders.
   */
  begin(market: Market, timeMs: number): void {
    this.market = market;
    this.timeMs = timeMs;
  }

  /**
   * Applies the matching engine reports that are still buffered after a call to the book has returned. Trades of the
   * current command's order are counted in the command's result.
   */
  apply(market: Market, timeMs: number): void {
    this.drain(market, timeMs);
    if (this.events.hasListeners) this.events.end(market);
  }

  /**
   * Returns the reason why an amendment was rejected and discards its only report. Returns 0 if it was not rejected.
   */
  takeRejection(): number {
    const head = this.reports.words[0] as number;
    if ((head & 255) !== ReportType.modifyRejected) return 0;
    this.reports.count = 0;
    return head >>> 16;
  }

  private overflow(): void {
    if (this.market === undefined) throw new Error('A book matched orders before Fills.begin was called.');
    this.drain(this.market, this.timeMs);
  }

  /** Applies and removes the buffered reports. It must not read the book, which may be in the middle of a match. */
  private drain(market: Market, timeMs: number): void {
    const { reports, orders, events } = this;
    const { hasListeners } = events;
    const { settlement } = market;
    for (let at = 0; at < reports.count * REPORT_WORDS; at += REPORT_WORDS) {
      const head = reports.words[at] as number;
      const type = head & 255;
      const slot = (reports.doubles[(at >> 1) + 2] as number) | 0;
      let other = 0;
      orders.table.doubles[(slot + UPDATED) >> 1] = timeMs;
      if (type === ReportType.trade || type === ReportType.prevented) {
        other = (reports.doubles[(at >> 1) + 3] as number) | 0;
        orders.table.doubles[(other + UPDATED) >> 1] = timeMs;
        if (type === ReportType.trade) this.trade(market, at, slot, other, timeMs);
        else this.prevent(market, reports.words[at + 2] as number, slot, other);
      } else if (type === ReportType.accepted) {
        if (settlement !== undefined) this.funds.accept(settlement, slot, this.linkedSlot(slot));
      } else if (type === ReportType.cancelled) {
        if (settlement !== undefined) this.funds.close(settlement, slot);
        orders.close(slot, CANCELLED, head >>> 16);
      } else if (type === ReportType.rejected) {
        orders.close(slot, REJECTED, head >>> 16);
      } else if (type === ReportType.modified) {
        this.amend(market, slot, reports.words[at + 1] as number, reports.words[at + 2] as number);
      }
      if (hasListeners) events.report(market, type, slot, other);
    }
    reports.countWork(reports.count);
    reports.count = 0;
  }

  private linkedSlot(slot: number): number {
    const { linkedTo } = this.orders.extraOf(slot);
    return linkedTo === 0 ? 0 : this.orders.table.find(linkedTo);
  }

  /** Adds an order to its account's open notional value and held funds, or subtracts it. */
  private count({ settlement }: Market, slot: number, sign: 1 | -1): void {
    this.orders.notional.count(slot, sign);
    if (settlement !== undefined) this.funds.hold(settlement, slot, sign);
  }

  private amend(market: Market, slot: number, price: number, open: number): void {
    const { orders, events } = this;
    const { words } = orders.table;
    if (events.hasListeners) events.level(market, slot);
    orders.table.keepPlaced(slot);
    if (price !== words[slot + PRICE]) orders.table.keepTraded(slot);
    this.count(market, slot, -1);
    words[slot + PRICE] = price;
    words[slot + QUANTITY] = open + (words[slot + FILLED] as number);
    this.count(market, slot, 1);
    orders.countPortions(slot);
  }

  private trade(market: Market, at: number, maker: number, taker: number, timeMs: number): void {
    const { result, funds } = this;
    const { words } = this.reports;
    const makerId = this.orders.idOf(maker);
    const takerId = this.orders.idOf(taker);
    const price = words[at + 1] as number;
    const quantity = words[at + 2] as number;
    const isAuction = (((words[at] as number) >> 8) & 255) !== 0;
    const takerSide = isAuction ? AUCTION_TRADE : (this.orders.table.words[taker + STATE] as number) & SIDE_BIT;
    const isSettled = market.settlement !== undefined;
    if (isSettled) funds.settle(market, maker, taker, price, quantity, isAuction);
    this.fill(maker, price, quantity);
    this.fill(taker, price, quantity);
    market.addTrade(price, quantity, makerId, takerId, takerSide, timeMs);
    if (isSettled) market.setFees(market.tradeSequence, funds.maker.fee, funds.taker.fee);
    this.tally++;
    if (maker === result.slot || taker === result.slot) {
      result.trades++;
      result.lastPrice = price;
    }
    const isListed = this.trades !== undefined && this.trades.length < this.maxTrades;
    if (!isListed && !this.events.hasListeners) return;
    const { tradeSequence: sequence } = market;
    const makerFee = funds.maker.fee;
    const takerFee = funds.taker.fee;
    const trade = isSettled
      ? { sequence, price, quantity, makerId, takerId, takerSide, timeMs, makerFee, takerFee }
      : { sequence, price, quantity, makerId, takerId, takerSide, timeMs };
    if (isListed) this.trades?.push(trade);
    this.events.trade(market, trade);
  }

  private fill(slot: number, price: number, quantity: number): void {
    const { table, notional } = this.orders;
    const { words } = table;
    notional.count(slot, -1);
    table.fill(slot, price, quantity);
    notional.count(slot, 1);
    if (words[slot + FILLED] === words[slot + QUANTITY]) this.orders.close(slot, FILLED_STATUS, Reason.none);
  }

  /** Reduces both orders of a prevented self-trade by `quantity`. */
  private prevent(market: Market, quantity: number, slot: number, other: number): void {
    this.shrink(market, slot, quantity);
    this.shrink(market, other, quantity);
  }

  private shrink(market: Market, slot: number, by: number): void {
    const { words } = this.orders.table;
    this.orders.table.keepPlaced(slot);
    const quantity = (words[slot + QUANTITY] as number) - by;
    this.count(market, slot, -1);
    words[slot + QUANTITY] = quantity;
    this.count(market, slot, 1);
    if (words[slot + FILLED] !== quantity) return;
    if (market.settlement !== undefined) this.funds.close(market.settlement, slot);
    this.orders.close(slot, CANCELLED, Reason.selfTrade);
  }
}
