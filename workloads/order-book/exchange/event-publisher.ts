import { CALL } from '../matching/book.ts';
import { ReportType } from '../matching/reports.ts';
import type { Asset } from './ledger/asset.ts';
import type { Transfer } from './ledger/commands.ts';
import type { ExchangeListener, OrderChange } from './listener.ts';
import type { Market } from './market.ts';
import type { OrderRegistry } from './storage/order-registry.ts';
import { OPEN, PRICE, STATE } from './storage/order-table.ts';
import { SIDE_BIT } from './terms.ts';
import type { Trade } from './trade.ts';

const CHANGES: ReadonlyMap<number, OrderChange> = new Map([
  [ReportType.accepted, 'accepted'],
  [ReportType.trade, 'traded'],
  [ReportType.cancelled, 'cancelled'],
  [ReportType.modified, 'replaced'],
  [ReportType.rejected, 'rejected'],
  [ReportType.triggered, 'triggered'],
  [ReportType.prevented, 'reduced'],
]);

/** Notifies the exchange's listeners of events. Hot paths check `hasListeners` and skip it when there are no listeners. */
export class EventPublisher {
  readonly listeners: ExchangeListener[] = [];
  private readonly orders: OrderRegistry;
  /** The slots of the orders that entered the book during the current command. */
  private readonly entered: number[] = [];

  constructor(orders: OrderRegistry) {
    this.orders = orders;
  }

  get hasListeners(): boolean {
    return this.listeners.length > 0;
  }

  /**
   * Notifies listeners of a matching engine report that has been applied. `other` is the slot of the second order if
   * the report involves two, and otherwise 0.
   */
  report(market: Market, type: number, slot: number, other: number): void {
    const change = CHANGES.get(type) ?? 'accepted';
    this.order(market, slot, change);
    if (other !== 0) this.order(market, other, change);
    if (change === 'accepted' || change === 'replaced' || change === 'triggered') this.entered.push(slot);
  }

  trade(market: Market, trade: Trade): void {
    for (const listener of this.listeners) listener.trade?.(market, trade);
  }

  /** Publishes the `rested` events after all reports of a command have been applied. */
  end(market: Market): void {
    if (market.book.phase !== CALL) for (const slot of this.entered) this.rested(market, slot);
    this.entered.length = 0;
  }

  /** Publishes that the order is resting in the book, unless it is closed or is an untriggered stop order. */
  rested(market: Market, slot: number): void {
    const isOpen = this.orders.table.statusOf(slot) === OPEN;
    if (isOpen && !market.book.isWaiting(slot)) this.order(market, slot, 'rested');
  }

  /** Publishes that the displayed quantity at the order's price level may have changed. */
  level(market: Market, slot: number): void {
    const { words } = this.orders.table;
    const price = words[slot + PRICE] as number;
    // A market order has no price level.
    if (price === 0) return;
    const side = ((words[slot + STATE] as number) & SIDE_BIT) === 0 ? 0 : 1;
    for (const listener of this.listeners) listener.level?.(market, side, price);
  }

  /** Publishes that the symbol was added, or that its phase or price band changed. */
  market(market: Market): void {
    for (const listener of this.listeners) listener.market?.(market);
  }

  balance(account: string, asset: Asset): void {
    for (const listener of this.listeners) listener.balance?.(account, asset);
  }

  transfer(transfer: Transfer): void {
    for (const listener of this.listeners) listener.transfer?.(transfer);
  }

  ledgerUpgraded(timeMs: number): void {
    for (const listener of this.listeners) listener.ledgerUpgraded?.(timeMs);
  }

  private order(market: Market, slot: number, change: OrderChange): void {
    for (const listener of this.listeners) {
      listener.orderAt?.(market, slot, change);
      if (listener.wantsOrder?.(market) !== false) listener.order?.(this.orders.view(slot), change);
    }
    if (change !== 'accepted' && change !== 'rejected') this.level(market, slot);
  }
}
