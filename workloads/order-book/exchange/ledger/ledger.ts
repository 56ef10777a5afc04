import type { Rejection } from '../../rejections.ts';
import type { Accounts } from '../accounts.ts';
import type { EventPublisher } from '../event-publisher.ts';
import type { Market } from '../market.ts';
import { Asset, amountOf, amountOfSteps, type Increment, MAX_ASSETS } from './asset.ts';
import { Balances, type BalancesImage } from './balances.ts';
import type { Transfer, TransferCommand } from './commands.ts';
import { charge, Fees } from './fees.ts';
import { FIRST_MAX_SUPPLY, fitsFirstVersion } from './first-version.ts';
import type { Minimums } from './minimums.ts';
import type { TransferOutcome } from './transfer-ids.ts';
import { Transfers } from './transfers.ts';

const MAX_ACCOUNTS = 100_000;
/** The maximum total of one asset, in its smallest unit. */
export const MAX_SUPPLY = 2n ** 128n - 1n;

/** Among the IDs of an account's undone withdrawals, it stands for those that the restore could not identify. */
export const UNKNOWN_IDS = '';

/**
 * Returns the entries of `undoneWithdrawals` that reserve the ID of a withdrawal, and permit it with its own asset and
 * amount. An ID has no spaces, and an entry that is only an ID permits any terms. Snapshots store the entries.
 */
export function undoneEntries({ id, asset, amount }: Transfer): { reserved: string; permitted: string } {
  return { reserved: `${id} `, permitted: `${id} ${amount} ${asset}` };
}

export interface Balance {
  readonly asset: Asset;
  readonly available: bigint;
  /** The amount that open orders hold. */
  readonly held: bigint;
}

/** The result of a transfer that has taken effect, now or in an earlier command. */
export interface Transferred {
  readonly transfer: Transfer;
  readonly repeated: boolean;
  readonly balance: Balance;
}

/** The assets, balances, fees and transfers of an exchange. `OrderFunds` applies the effects of orders to it. */
export class BalanceLedger {
  readonly assets = new Map<string, Asset>();
  readonly balances = new Balances();
  readonly fees = new Fees();
  readonly transfers = new Transfers();
  /** The indexes of the accounts that can have a balance. They are never released. */
  readonly funded = new Set<number>();
  /** The `undoneEntries` of each account's undone withdrawals. Until it is unblocked, it can make no others. */
  readonly undoneWithdrawals = new Map<string, Set<string>>();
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

  /** Whether the rules of version 2 apply. See first-version.ts. */
  get isUpgraded(): boolean {
    return this.transfers.ids !== undefined;
  }

  upgrade(timeMs: number): void {
    if (this.isUpgraded) return;
    this.transfers.upgrade();
    this.events.ledgerUpgraded(timeMs);
  }

  available(account: number, asset: Asset): bigint {
    return this.balances.available.get(this.balances.find(account, asset.number));
  }

  balanceOf(account: string, asset: Asset): Balance {
    return balanceAt(this.balances, this.balances.find(this.accounts.find(account), asset.number), asset);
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
    const { tick, lot } = market;
    const fits =
      this.isUpgraded || (fitsFirstVersion(base.decimals, lot) && fitsFirstVersion(quote.decimals, tick, lot));
    if (market.settlement !== undefined || !fits) return 'balancesChanged';
    market.settlement = {
      base,
      quote,
      baseUnit: this.addIncrement(base, amountOfSteps(lot)),
      quoteUnit: this.addIncrement(quote, amountOfSteps(tick, lot)),
    };
    return undefined;
  }

  setMinimums(market: Market, minimums: Minimums): Rejection | undefined {
    if (!this.isUpgraded) return 'balancesChanged';
    market.minimums = minimums;
    return undefined;
  }

  /** Applies a transfer, unless its ID already has an outcome or may have had one. */
  transfer(command: TransferCommand): Transferred | Rejection {
    const { id, type, account, amount, createdMs } = command;
    const asset = this.assets.get(command.asset);
    if (asset === undefined) return 'unknownAsset';
    if (createdMs === undefined) this.transfers.undated++;
    const known = this.transfers.find(id);
    if (known === undefined && this.transfers.ids?.mayHaveForgotten(createdMs)) return 'transferTooOld';
    if (known !== undefined && !known.hasTerms(command)) return 'duplicateTransferId';
    const transfer = { id, timeMs: known?.timeMs ?? command.timeMs, type, account, asset: asset.name, amount };
    const outcome = known?.outcome ?? this.transferNew(transfer, asset, command);
    if (outcome !== 'applied') return outcome;
    return { transfer, repeated: known !== undefined, balance: this.balanceOf(account, asset) };
  }

  /** Whether `ticks` × `lots` increments are available. */
  covers(account: number, increment: Increment, ticks: number, lots: number): boolean {
    const { available } = this.balances;
    const row = this.balances.find(account, increment.asset.number);
    // Most orders are covered by the part of the balance that needs no BigInt.
    if (available.isReady(row, ticks * lots * increment.steps)) return true;
    return amountOf(increment, ticks, lots) <= available.get(row);
  }

  /** Holds `ticks` × `lots` increments, or releases them if the product is negative. */
  hold(account: number, increment: Increment, ticks: number, lots: number): void {
    const { asset, steps } = increment;
    const row = this.balances.open(account, asset);
    if (this.balances.available.tryAdd(row, -ticks * lots * steps)) this.announce(account, asset);
    else this.holdAmount(account, asset, amountOf(increment, ticks, lots));
  }

  /** Holds an amount, or releases a negative one. */
  holdAmount(account: number, asset: Asset, amount: bigint): void {
    const { available } = this.balances;
    const row = this.balances.open(account, asset);
    available.set(row, available.get(row) - amount, asset.step);
    this.announce(account, asset);
  }

  /** Adds to the available balance, and returns the new total balance. */
  credit(account: number, asset: Asset, amount: bigint): bigint {
    const { available, total } = this.balances;
    const row = this.balances.open(account, asset);
    available.credit(row, amount);
    total[row] = (total[row] as bigint) + amount;
    this.announce(account, asset);
    return total[row];
  }

  /** Takes an amount from the held funds, and returns the new total balance. */
  payHeld(account: number, asset: Asset, amount: bigint): bigint {
    const { total } = this.balances;
    const row = this.balances.open(account, asset);
    total[row] = (total[row] as bigint) - amount;
    this.announce(account, asset);
    return total[row];
  }

  /** Returns the fee for an amount that the account receives. Version 1 waives the part that is too small to charge. */
  takeFee(account: number, asset: Asset, rate: number, received: bigint): bigint {
    if (rate === 0) return 0n;
    const { unpaidFees } = this.balances;
    const row = this.balances.open(account, asset);
    const { fee, unpaid } = charge(rate, received, asset, unpaidFees[row] as bigint);
    if (this.isUpgraded) unpaidFees[row] = unpaid;
    return fee;
  }

  private addIncrement(asset: Asset, amount: bigint): Increment {
    const { step } = asset;
    const increment = asset.addIncrement(amount);
    if (asset.step !== step) this.balances.adoptStep(asset);
    return increment;
  }

  private announce(account: number, asset: Asset): void {
    if (this.events.hasListeners) this.events.balance(this.accounts.name(account), asset);
  }

  private transferNew(transfer: Transfer, asset: Asset, { createdMs, isFinal }: TransferCommand): TransferOutcome {
    const change = (transfer.type === 'deposit' ? transfer.amount : -transfer.amount) * asset.unit;
    const undone = change < 0n ? this.undoneWithdrawals.get(transfer.account) : undefined;
    const { reserved, permitted } = undoneEntries(transfer);
    const isNewPayout = undone !== undefined && !undone.has(permitted) && !undone.has(transfer.id);
    // The ID must stay available for the withdrawal that was undone.
    if (isNewPayout && undone.has(reserved)) return 'accountBlocked';
    const mayBeUndone = isNewPayout && undone.has(UNKNOWN_IDS);
    // Only its sender can tell that it repeats an unidentified withdrawal, so a rejection must not use up the ID.
    if (mayBeUndone && isFinal) return 'accountBlocked';
    const isBlocked = isNewPayout && !mayBeUndone;
    const outcome = isBlocked ? 'accountBlocked' : this.outcomeOf(this.accounts.find(transfer.account), asset, change);
    if (outcome !== 'applied') {
      if (isFinal) this.transfers.ids?.add(transfer, outcome, createdMs);
      return outcome;
    }
    asset.total += change;
    const account = this.fund(transfer.account);
    if (change > 0n) this.credit(account, asset, change);
    else this.withdraw(account, asset, -change);
    this.transfers.addApplied(transfer, createdMs);
    this.events.transfer(transfer);
    return outcome;
  }

  private withdraw(account: number, asset: Asset, amount: bigint): void {
    this.holdAmount(account, asset, amount);
    this.payHeld(account, asset, amount);
  }

  private outcomeOf(account: number, asset: Asset, change: bigint): TransferOutcome {
    if (this.available(account, asset) + change < 0n) return 'insufficientFunds';
    if (asset.total + change > (this.isUpgraded ? MAX_SUPPLY : FIRST_MAX_SUPPLY) * asset.unit) return 'supplyTooLarge';
    return this.funded.size >= MAX_ACCOUNTS && !this.funded.has(account) ? 'tooManyFundedAccounts' : 'applied';
  }
}

export function balanceAt(balances: BalancesImage, row: number, asset: Asset): Balance {
  const available = balances.available.get(row);
  return { asset, available, held: (balances.total[row] as bigint) - available };
}
