import type { Rejection } from '../../rejections.ts';
import type { Accounts } from '../accounts.ts';
import type { EventPublisher } from '../event-publisher.ts';
import type { Market } from '../market.ts';
import { Asset, MAX_ASSETS, MAX_SUPPLY, unitOf } from './asset.ts';
import { Balances } from './balances.ts';
import type { Transfer } from './commands.ts';
import { Fees } from './fees.ts';

const MAX_ACCOUNTS = 100_000;
/** The number of transfers whose IDs are remembered. */
export const TRANSFERS_KEPT = 100_000;

export interface Balance {
  readonly asset: Asset;
  readonly available: number;
  /** The amount that open orders hold. */
  readonly held: number;
}

/** The result of a transfer that has taken effect, now or in an earlier command. */
export interface Transferred {
  readonly transfer: Transfer;
  readonly repeated: boolean;
  readonly balance: Balance;
}

/** The assets, balances, fees and recent transfers of an exchange. `OrderFunds` applies the effects of orders to it. */
export class Ledger {
  readonly assets = new Map<string, Asset>();
  readonly balances = new Balances();
  readonly fees = new Fees();
  /** The most recent transfers by ID, oldest first. */
  readonly transfers = new Map<string, Transfer>();
  /** The indexes of the accounts that can have a balance. They are never released. */
  readonly funded = new Set<number>();
  /** The index of the account that receives fees, or 0 if balances are disabled. */
  feeAccount = 0;
  private readonly accounts: Accounts;
  private readonly events: EventPublisher;

  constructor(accounts: Accounts, events: EventPublisher) {
    this.accounts = accounts;
    this.events = events;
  }

  get isOn(): boolean {
    return this.feeAccount !== 0;
  }

  balanceOf(account: string, asset: Asset): Balance {
    const index = this.accounts.find(account);
    const { balances } = this;
    return { asset, available: balances.available(index, asset.number), held: balances.held(index, asset.number) };
  }

  /** Returns the account's balance in every asset. */
  balancesOf(account: string): Balance[] {
    return Array.from(this.assets.values(), (asset) => this.balanceOf(account, asset));
  }

  /** Returns the index of the account, and keeps it for as long as the exchange exists. */
  fund(name: string): number {
    const index = this.accounts.add(name);
    if (!this.funded.has(index)) this.accounts.hold(index);
    this.funded.add(index);
    return index;
  }

  addAsset(name: string, decimals: number): Rejection | undefined {
    if (!this.isOn || this.assets.has(name) || this.assets.size === MAX_ASSETS) return 'balancesChanged';
    this.assets.set(name, new Asset(name, decimals, this.assets.size));
    return undefined;
  }

  settleIn(market: Market, baseName: string, quoteName: string): Rejection | undefined {
    const [base, quote] = [this.assets.get(baseName), this.assets.get(quoteName)];
    if (base === undefined || quote === undefined) return 'unknownAsset';
    const [baseUnit, quoteUnit] = [unitOf(base.decimals, market.lot), unitOf(quote.decimals, market.tick, market.lot)];
    if (market.settlement !== undefined || baseUnit === undefined || quoteUnit === undefined) return 'balancesChanged';
    market.settlement = { base, quote, baseUnit, quoteUnit };
    return undefined;
  }

  /** Applies a transfer, unless an equal one with its ID has been applied. A rejected transfer leaves its ID unused. */
  transfer({ id, timeMs, type, account, asset: name, amount }: Transfer): Transferred | Rejection {
    const asset = this.assets.get(name);
    if (asset === undefined) return 'unknownAsset';
    const known = this.transfers.get(id);
    const transfer = known ?? { id, timeMs, type, account, asset: name, amount };
    if (transfer.type !== type || transfer.account !== account || transfer.asset !== name || transfer.amount !== amount)
      return 'duplicateTransferId';
    const rejection = known === undefined ? this.transferNew(transfer, asset) : undefined;
    return rejection ?? { transfer, repeated: known !== undefined, balance: this.balanceOf(account, asset) };
  }

  /** Adds signed amounts to both parts of a balance. */
  change(account: number, asset: Asset, available: number, held: number): void {
    this.balances.add(account, asset.number, available, held);
    if (this.events.hasListeners) this.events.balance(this.accounts.name(account), asset);
  }

  private transferNew(transfer: Transfer, asset: Asset): Rejection | undefined {
    const { funded, transfers } = this;
    const { id, type, account, amount } = transfer;
    const change = type === 'deposit' ? amount : -amount;
    if (this.balanceOf(account, asset).available + change < 0) return 'insufficientFunds';
    if (change > MAX_SUPPLY - asset.total) return 'supplyTooLarge';
    if (funded.size >= MAX_ACCOUNTS && !funded.has(this.accounts.find(account))) return 'tooManyFundedAccounts';
    asset.total += change;
    this.change(this.fund(account), asset, change, 0);
    transfers.set(id, transfer);
    if (transfers.size > TRANSFERS_KEPT) transfers.delete(transfers.keys().next().value as string);
    this.events.transfer(transfer);
    return undefined;
  }
}
