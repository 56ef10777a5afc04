import type { Command } from '../../command.ts';
import type { Order } from '../../order.ts';
import type { Trade } from '../../trade.ts';

// A model of the rules in docs/order-book/balances.md. It shares no code with the ledger. Amounts are in 10^-18.

export interface ModelSymbol {
  readonly base: string;
  readonly quote: string;
  /** The base amount of one lot, and the quote amount of one lot at one tick. */
  readonly lot: bigint;
  readonly tickLot: bigint;
}

/** The terms of an order that determine what it holds. */
export interface Commitment {
  readonly side: number;
  readonly price: number;
  readonly stopPrice: number;
  readonly open: number;
}

export class LedgerModel {
  /** The total balance, available and held, by `<account>/<asset>`. */
  owned = new Map<string, bigint>();
  /** Deposits minus withdrawals, by asset. */
  supply = new Map<string, bigint>();
  feeAccount = '';
  isUpgraded = false;
  remaindersCharged = 0;
  /** The smallest transfer, by asset. */
  private units = new Map<string, bigint>();
  /** Since the upgrade, the exact fees in millionths and the fees that were paid, by `<account>/<asset>`. */
  private accrued = new Map<string, bigint>();
  private paid = new Map<string, bigint>();
  private rates = new Map<string, { readonly maker: number; readonly taker: number } | undefined>();
  private transfers = new Map<string, { readonly terms: string; readonly rejection: string | undefined }>();
  private readonly symbols: Readonly<Record<string, ModelSymbol>>;

  constructor(symbols: Readonly<Record<string, ModelSymbol>>) {
    this.symbols = symbols;
  }

  copy(): LedgerModel {
    return Object.assign(new LedgerModel(this.symbols), structuredClone({ ...this }));
  }

  configure(command: Command): void {
    if ('feeAccount' in command) this.feeAccount = command.feeAccount;
    if (command.kind === 'upgradeLedger') this.isUpgraded = true;
    if (command.kind === 'asset') this.units.set(command.name, 10n ** BigInt(18 - command.decimals));
    if (command.kind === 'fees') this.rates.set(`${command.account}/${command.symbol}`, command.rates);
  }

  /** Applies a transfer, and returns the rejection that it must get. `held` is what the account's orders hold. */
  transfer(
    { id, type, account, asset, amount, isFinal }: Extract<Command, { kind: 'transfer' }>,
    held: bigint,
  ): string | undefined {
    const terms = [type, account, asset, amount].join();
    const known = this.transfers.get(id);
    if (known !== undefined) return known.terms === terms ? known.rejection : 'duplicateTransferId';
    const unit = this.units.get(asset);
    if (unit === undefined) return 'unknownAsset';
    const change = (type === 'deposit' ? amount : -amount) * unit;
    let rejection: string | undefined;
    if (this.ownedBy(account, asset) - held + change < 0n) rejection = 'insufficientFunds';
    if ((this.supply.get(asset) ?? 0n) + change >= unit << (this.isUpgraded ? 128n : 53n)) rejection = 'supplyTooLarge';
    if (rejection === undefined || isFinal) this.transfers.set(id, { terms, rejection });
    if (rejection !== undefined) return rejection;
    add(this.supply, asset, change);
    add(this.owned, `${account}/${asset}`, change);
    return undefined;
  }

  /** Applies one order's side of a trade, and returns its fee. */
  fill({ id, account, side, market }: Order, { price, quantity, makerId, takerSide }: Trade): bigint {
    const symbol = market.config.name;
    const { base, quote, lot, tickLot } = this.symbols[symbol] as ModelSymbol;
    const goods = [base, BigInt(quantity) * lot] as const;
    const money = [quote, BigInt(price) * BigInt(quantity) * tickLot] as const;
    const [[paidAsset, paid], [asset, received]] = side === 0 ? [money, goods] : [goods, money];
    const rates = [`${account}/${symbol}`, `${account}/`, `/${symbol}`].map((key) => this.rates.get(key)).find(Boolean);
    const rate = (id === makerId || takerSide === 2 ? rates?.maker : rates?.taker) ?? 0;
    const fee = rate === 0 ? 0n : this.fee(account, asset, received, BigInt(rate));
    add(this.owned, `${account}/${paidAsset}`, -paid);
    add(this.owned, `${account}/${asset}`, received - fee);
    add(this.owned, `${this.feeAccount}/${asset}`, fee);
    return fee;
  }

  private fee(account: string, asset: string, received: bigint, rate: bigint): bigint {
    const unit = this.units.get(asset) as bigint;
    const roundDown = (millionths: bigint): bigint => (millionths / (1_000_000n * unit)) * unit;
    if (!this.isUpgraded) return roundDown(received * rate);
    const key = `${account}/${asset}`;
    add(this.accrued, key, received * rate);
    const due = roundDown((this.accrued.get(key) as bigint) - (this.paid.get(key) ?? 0n) * 1_000_000n);
    const fee = due < received ? due : received;
    add(this.paid, key, fee);
    if (fee * 1_000_000n > received * rate) this.remaindersCharged++;
    return fee;
  }

  ownedBy(account: string, asset: string): bigint {
    return this.owned.get(`${account}/${asset}`) ?? 0n;
  }

  /** Returns the asset and amount that an order holds by itself. */
  holdOf(symbol: string, { side, price, stopPrice, open }: Commitment): [asset: string, amount: bigint] {
    const { base, quote, lot, tickLot } = this.symbols[symbol] as ModelSymbol;
    if (side === 1) return [base, BigInt(open) * lot];
    const highest = price === 0 ? (BigInt(stopPrice) * 11n + 9n) / 10n : BigInt(price);
    return [quote, highest * BigInt(open) * tickLot];
  }

  /** Returns what the open orders of one account hold, by asset. Linked orders hold the larger of their amounts. */
  held(orders: readonly Order[]): Map<string, bigint> {
    const groups = Map.groupBy(orders, ({ id, market }) => Math.min(id, market.partnerOf(id) || id));
    const held = new Map<string, bigint>();
    for (const group of groups.values()) {
      const holds = group.map(({ market, side, price, quantity, filled, extra }) =>
        this.holdOf(market.config.name, { side, price, stopPrice: extra?.stopPrice ?? 0, open: quantity - filled }),
      );
      add(held, ...holds.reduce((larger, hold) => (hold[1] > larger[1] ? hold : larger)));
    }
    return held;
  }
}

function add(amounts: Map<string, bigint>, key: string, change: bigint): void {
  amounts.set(key, (amounts.get(key) ?? 0n) + change);
}
