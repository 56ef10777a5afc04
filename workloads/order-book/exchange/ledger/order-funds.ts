import { BUY } from '../../matching/book.ts';
import { MAX_PRICE } from '../../matching/ladder.ts';
import type { Rejection } from '../../rejections.ts';
import type { Market } from '../market.ts';
import { avoidedOwner, type Placement } from '../placement.ts';
import type { OrderRegistry } from '../storage/order-registry.ts';
import { ACCOUNT, FILLED, OPEN, PRICE, QUANTITY, STATE } from '../storage/order-table.ts';
import { MARKET_BIT, SIDE_BIT } from '../terms.ts';
import { amountOf, type Increment, type Settlement } from './asset.ts';
import type { BalanceLedger } from './ledger.ts';

/** In place of a partner: the partner has traded, so the order holds nothing and is about to be canceled. */
const RELEASED = -1;

/**
 * Returns the highest price that a buy order pays, at which it holds funds. For a stop-market order, this is 10% above
 * the stop price. For a market order it is 0, because the order pays from the available balance within its command.
 */
export function holdPrice(price: number, stopPrice: number): number {
  return price !== 0 ? price : Math.min(MAX_PRICE, stopPrice + Math.ceil(stopPrice / 10));
}

/**
 * The fee of one order's side of a trade, and the total balances after each of its three steps. The balances are valid
 * only in a listener's `orderAt`.
 */
export class SettledFill {
  fee = 0n;
  paidBalance = 0n;
  receivedBalance = 0n;
  /** Valid only if there is a fee. */
  feeAccountBalance = 0n;
}

/**
 * Holds funds for open orders and settles their trades. A sell order holds its open quantity, and a buy order its open
 * value at `holdPrice`. Two linked orders together hold the larger of their amounts, because only one can trade. Holds
 * are derived from the open orders, so snapshots do not store them.
 */
export class OrderFunds {
  /** The two sides of the last settled trade. The maker's is settled first. */
  readonly maker = new SettledFill();
  readonly taker = new SettledFill();
  private readonly ledger: BalanceLedger;
  private readonly orders: OrderRegistry;
  /** Maps the slot of each linked order to that of its partner. */
  private readonly partners = new Map<number, number>();

  constructor(ledger: BalanceLedger, orders: OrderRegistry) {
    this.ledger = ledger;
    this.orders = orders;
  }

  /**
   * Checks that the account can pay for the order. For a market or stop-market buy, it sets `placement.worstPrice`, so
   * that the order cannot spend more.
   */
  rejectionOf(market: Market, placement: Placement): Rejection | undefined {
    const { settlement } = market;
    if (settlement === undefined) return this.ledger.isOn ? 'unknownSymbol' : undefined;
    return this.admits(market, settlement, placement) ? undefined : 'insufficientFunds';
  }

  private admits(market: Market, settlement: Settlement, placement: Placement): boolean {
    const { account, terms, price, stopPrice, quantity, linkedTo } = placement;
    const isSell = (terms & SIDE_BIT) !== 0;
    const increment = isSell ? settlement.baseUnit : settlement.quoteUnit;
    if (!isSell && (terms & MARKET_BIT) !== 0) {
      if (stopPrice === 0) {
        const funds = this.ledger.available(account, increment.asset) / increment.amount;
        return admitsMarketBuy(market, spendable(funds), placement);
      }
      placement.worstPrice = holdPrice(0, stopPrice);
    }
    const ticks = isSell ? 1 : holdPrice(price, stopPrice);
    if (this.ledger.covers(account, increment, ticks, quantity)) return true;
    // The book rejects a partner on the other side, or one that is already linked.
    const partner = linkedTo === 0 ? 0 : this.orders.table.find(linkedTo);
    if (partner === 0 || this.orders.table.statusOf(partner) !== OPEN) return false;
    const lacking = amountOf(increment, ticks, quantity) - this.ledger.available(account, increment.asset);
    // With a partner on the other side, this decides only the kind of rejection. Old journals compare numbers of units.
    return (
      lacking * this.paidIn(settlement, partner).asset.unit <= this.heldBy(settlement, partner) * increment.asset.unit
    );
  }

  /** Whether the account can pay for the order at `slot` with a new price and open quantity. */
  admitsAmendment(settlement: Settlement, slot: number, price: number, open: number): boolean {
    const account = this.accountOf(slot);
    const increment = this.paidIn(settlement, slot);
    const ticks = this.isSell(slot) ? 1 : price;
    if (this.ledger.covers(account, increment, ticks, open)) return true;
    const lacking = amountOf(increment, ticks, open) - this.ledger.available(account, increment.asset);
    const partner = this.partnerOf(slot);
    return lacking <= this.heldBy(settlement, slot) || (partner !== 0 && lacking <= this.heldBy(settlement, partner));
  }

  /** Holds the funds of an order that the book has accepted. `partner` is the slot of its linked order, or 0. */
  accept(settlement: Settlement, slot: number, partner: number): void {
    if (partner !== 0) this.partners.set(slot, partner).set(partner, slot);
    this.hold(settlement, slot, 1);
  }

  /** Releases the funds of an order that is about to be closed. */
  close(settlement: Settlement, slot: number): void {
    this.hold(settlement, slot, -1);
    const partner = this.partnerOf(slot);
    if (partner === 0) return;
    this.partners.delete(slot);
    this.partners.delete(partner);
  }

  /** Holds or releases an order's funds. Release them before its price or quantity changes, and hold them afterward. */
  hold(settlement: Settlement, slot: number, sign: 1 | -1): void {
    const partner = this.partnerOf(slot);
    const increment = this.paidIn(settlement, slot);
    if (partner === 0) {
      const ticks = this.heldPerLot(slot);
      if (ticks !== 0) this.ledger.hold(this.accountOf(slot), increment, ticks, sign * this.openLots(slot));
    } else if (partner !== RELEASED) {
      const beyondPartner = this.heldBy(settlement, slot) - this.heldBy(settlement, partner);
      if (beyondPartner > 0n)
        this.ledger.holdAmount(this.accountOf(slot), increment.asset, BigInt(sign) * beyondPartner);
    }
  }

  /**
   * Settles a trade before the orders record it. Each side pays its fee from what it receives. An auction has no taker,
   * so both sides pay their maker rate.
   */
  settle(market: Market, maker: number, taker: number, price: number, lots: number, isAuction: boolean): void {
    const settlement = market.settlement as Settlement;
    const { ledger, orders } = this;
    const makerRates = ledger.fees.of(orders.accounts.name(this.accountOf(maker)), market.number);
    const takerRates = ledger.fees.of(orders.accounts.name(this.accountOf(taker)), market.number);
    this.settleOrder(settlement, maker, price, lots, makerRates.maker, this.maker);
    this.settleOrder(settlement, taker, price, lots, isAuction ? takerRates.maker : takerRates.taker, this.taker);
  }

  private settleOrder(
    settlement: Settlement,
    slot: number,
    price: number,
    lots: number,
    rate: number,
    fill: SettledFill,
  ): void {
    const { ledger } = this;
    const account = this.accountOf(slot);
    const isSell = this.isSell(slot);
    this.releasePartner(settlement, slot);
    const paid = this.paidIn(settlement, slot);
    const paidTicks = isSell ? 1 : price;
    const received = isSell ? settlement.quoteUnit : settlement.baseUnit;
    const receivedTicks = isSell ? price : 1;
    const { asset } = received;
    // A buy order has held its limit price, or nothing if it is a market order.
    if (!isSell) ledger.hold(account, paid, price - this.heldPerLot(slot), lots);
    const amount = amountOf(received, receivedTicks, lots);
    fill.paidBalance = ledger.payHeld(account, paid.asset, amountOf(paid, paidTicks, lots));
    fill.fee = ledger.takeFee(account, asset, rate, amount);
    fill.receivedBalance = ledger.credit(account, asset, amount - fill.fee);
    if (fill.fee > 0n) fill.feeAccountBalance = ledger.credit(ledger.feeAccount, asset, fill.fee);
  }

  /** The book reports a trade before the cancellation that it causes, and the trade may need the partner's funds. */
  private releasePartner(settlement: Settlement, slot: number): void {
    const partner = this.partnerOf(slot);
    if (partner === 0) return;
    this.close(settlement, partner);
    this.partners.set(partner, RELEASED);
  }

  private partnerOf(slot: number): number {
    return this.partners.size === 0 ? 0 : (this.partners.get(slot) ?? 0);
  }

  /** Returns what the order would hold if it were not linked. */
  private heldBy(settlement: Settlement, slot: number): bigint {
    return amountOf(this.paidIn(settlement, slot), this.heldPerLot(slot), this.openLots(slot));
  }

  private paidIn({ baseUnit, quoteUnit }: Settlement, slot: number): Increment {
    return this.isSell(slot) ? baseUnit : quoteUnit;
  }

  private openLots(slot: number): number {
    const { words } = this.orders.table;
    return (words[slot + QUANTITY] as number) - (words[slot + FILLED] as number);
  }

  /** Returns the number of increments that the order holds for each open lot. */
  private heldPerLot(slot: number): number {
    if (this.isSell(slot)) return 1;
    return this.orders.table.words[slot + PRICE] || holdPrice(0, this.orders.extraOf(slot).stopPrice);
  }

  private isSell(slot: number): boolean {
    return ((this.orders.table.words[slot + STATE] as number) & SIDE_BIT) !== 0;
  }

  private accountOf(slot: number): number {
    return this.orders.table.words[slot + ACCOUNT] as number;
  }
}

/** Converts funds in ticks × lots to a double. Above 2^53, it leaves a margin for the rounding errors of a sweep. */
function spendable(funds: bigint): number {
  const rounded = Number(funds);
  return Math.min(rounded, Math.max(Number.MAX_SAFE_INTEGER, rounded * (1 - 2 ** -36)));
}

/**
 * Whether `funds`, in ticks × lots, pay for a market buy at the current asks. Any quantity beyond those must be
 * affordable at the last of their prices, and may trade at up to the price that the remaining funds allow.
 */
function admitsMarketBuy({ book }: Market, funds: number, placement: Placement): boolean {
  const { quantity } = placement;
  const request = { side: BUY, maxLots: quantity, maxValue: Infinity, avoided: avoidedOwner(placement) } as const;
  const { lots, value, lastPrice } = book.sweep(request);
  if (lots === quantity) return value <= funds;
  placement.worstPrice = Math.min(MAX_PRICE, Math.floor((funds - value) / (quantity - lots)));
  return placement.worstPrice >= Math.max(lastPrice, book.band.lowest);
}
