import { type Asset, MAX_ASSETS } from './asset.ts';
import { AvailableAmounts } from './available-amounts.ts';

/** The heap memory of one balance: six array elements, three BigInts and its share of the index. */
export const BALANCE_BYTES = 192;

/** The columns of the balances at one point in time. */
export type BalancesImage = Pick<Balances, 'keys' | 'available' | 'total' | 'unpaidFees'>;

export const accountOfKey = (key: number): number => Math.floor(key / MAX_ASSETS);
export const assetOfKey = (key: number): number => key % MAX_ASSETS;

/**
 * A table with one row for each account and asset that it has owned. Row 0 is empty, and stands for all other pairs. It
 * has its own hash index, because a Map costs several times as much per order.
 */
export class Balances {
  readonly keys: number[] = [0];
  readonly available = new AvailableAmounts();
  /** The available amount plus the amount that open orders hold. */
  readonly total: bigint[] = [0n];
  /** The fees that the account owes and that were too small to charge. See `charge`. */
  readonly unpaidFees: bigint[] = [0n];
  private index = new Int32Array(1_024);

  /** Returns the row for an account index and an asset number, or 0. */
  find(account: number, asset: number): number {
    return this.index[this.probe(account, asset)] as number;
  }

  /** Like `find`, but adds a missing row. */
  open(account: number, asset: Asset): number {
    return this.find(account, asset.number) || this.insert(account, asset);
  }

  /** Splits the available amounts of an asset again after its step has changed. */
  adoptStep({ number, step }: Asset): void {
    const { keys, available } = this;
    for (let row = 1; row < keys.length; row++) {
      if (assetOfKey(keys[row] as number) === number) available.set(row, available.get(row), step);
    }
  }

  image(): BalancesImage {
    const { keys, available, total, unpaidFees } = this;
    return { keys: keys.slice(), available: available.copy(), total: total.slice(), unpaidFees: unpaidFees.slice() };
  }

  /** Returns the position of the row in the index, or the empty position at which it belongs. */
  private probe(account: number, asset: number): number {
    const { index, keys } = this;
    const key = account * MAX_ASSETS + asset;
    const mask = index.length - 1;
    const hash = Math.imul(account, 0x9e3779b1) + Math.imul(asset, 0x85ebca6b);
    let at = (hash ^ (hash >>> 15)) & mask;
    while (index[at] !== 0 && keys[index[at] as number] !== key) at = (at + 1) & mask;
    return at;
  }

  private insert(account: number, { number: asset, step }: Asset): number {
    const row = this.keys.length;
    if (2 * row > this.index.length) this.grow();
    this.index[this.probe(account, asset)] = row;
    this.keys.push(account * MAX_ASSETS + asset);
    this.available.addRow(step);
    this.total.push(0n);
    this.unpaidFees.push(0n);
    return row;
  }

  private grow(): void {
    this.index = new Int32Array(2 * this.index.length);
    for (const [row, key] of this.keys.entries()) this.index[this.probe(accountOfKey(key), assetOfKey(key))] = row;
  }
}
