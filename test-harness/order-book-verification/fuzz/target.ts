import type { Random } from '@sluice/runtime/clock';

/** One parser under test. */
export interface Target {
  readonly name: 'rest' | 'binary';
  /** Initial inputs: a valid one of each kind, and some invalid ones. */
  readonly seeds: readonly Uint8Array[];
  /**
   * Dictionary of tokens that the parser recognizes. They are inserted whole, because random mutation would not produce
   * them.
   */
  readonly words: readonly Uint8Array[];
  /**
   * Returns a copy with one field or value changed, which random byte mutation would need thousands of attempts to
   * achieve.
   */
  change(input: Uint8Array, random: Random): Uint8Array;
  /** Passes the input to the parser. Throws a Finding if the parser violates an invariant. */
  execute(input: Uint8Array): Promise<void>;
}

/** The parser violated an invariant. */
export class Finding extends Error {
  override readonly name = 'Finding';
}

/** Throws a Finding unless `actual` is `expected`. */
export function same(actual: unknown, expected: unknown, what: string): void {
  if (!Object.is(actual, expected)) throw new Finding(`${what}: expected ${String(expected)}, got ${String(actual)}`);
}
