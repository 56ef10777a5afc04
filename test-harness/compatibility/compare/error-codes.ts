import { type BreakingChange, compareEntries, missingFrom, show } from './breaking-change.ts';

export interface ErrorCode {
  /**
   * The HTTP statuses of the error code. There can be several, because two programs may define the same code. Empty for
   * a code that only a client produces.
   */
  readonly statuses: readonly number[];
  /** The number of the error in the binary protocol of the order book. */
  readonly binary?: number;
}

export type ErrorCodes = Readonly<Record<string, ErrorCode>>;

export function compareErrorCodes(before: ErrorCodes, after: ErrorCodes): BreakingChange[] {
  const change = (code: string, problem: string): BreakingChange => ({
    item: `error code ${code}`,
    problem,
    remedy: 'Restore it, because clients match on it. Use a new code for a new kind of failure.',
  });
  return compareEntries(
    before,
    after,
    (code) => change(code, 'was removed or renamed'),
    (code, old, current) => {
      const problems = missingFrom(old.statuses, current.statuses).map((lost) => `no longer has HTTP status ${lost}`);
      if (old.binary !== undefined && old.binary !== current.binary) {
        problems.push(`changed its binary protocol number from ${old.binary} to ${show(current.binary)}`);
      }
      return problems.map((problem) => change(code, problem));
    },
  );
}
