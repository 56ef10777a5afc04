/** `ready` is refilled to at most half of the exact range of a double, which leaves room for released funds. */
const REFILL_STEPS = 2n ** 52n;

/**
 * The available amount of each balance. Every order checks and changes one, and BigInt arithmetic would cost a quarter of
 * the throughput. A part of each amount is therefore kept as a double that counts the `step`s of its asset. How an
 * amount is split affects only the speed.
 */
export class AvailableAmounts {
  /** An amount is `ready` × `steps` + `rest`, and neither part is negative. */
  private ready: number[] = [0];
  private steps: bigint[] = [0n];
  private rest: bigint[] = [0n];

  addRow(step: bigint): void {
    this.ready.push(0);
    this.steps.push(step);
    this.rest.push(0n);
  }

  get(row: number): bigint {
    return BigInt(this.ready[row] as number) * (this.steps[row] as bigint) + (this.rest[row] as bigint);
  }

  /** Call it for every balance whenever the `step` of its asset changes. */
  set(row: number, amount: bigint, step: bigint): void {
    const count = amount / step;
    const ready = count < REFILL_STEPS ? count : REFILL_STEPS;
    this.ready[row] = Number(ready);
    this.steps[row] = step;
    this.rest[row] = amount - ready * step;
  }

  /** Adds a positive amount. */
  credit(row: number, amount: bigint): void {
    this.rest[row] = (this.rest[row] as bigint) + amount;
  }

  /** Returns true if `count` steps are certainly available. */
  isReady(row: number, count: number): boolean {
    return count <= (this.ready[row] as number);
  }

  /** Adds a signed number of steps if that needs no BigInt, and returns whether it did. */
  tryAdd(row: number, count: number): boolean {
    const sum = (this.ready[row] as number) + count;
    if (sum < 0 || sum > Number.MAX_SAFE_INTEGER) return false;
    this.ready[row] = sum;
    return true;
  }

  copy(): AvailableAmounts {
    const copy = new AvailableAmounts();
    copy.ready = this.ready.slice();
    copy.steps = this.steps.slice();
    copy.rest = this.rest.slice();
    return copy;
  }
}
