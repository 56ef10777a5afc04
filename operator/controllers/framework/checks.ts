/** The reason and the message of a condition. They are output, and no decision reads them. */
export interface Explanation {
  readonly reason: string;
  readonly message: string;
}

/** Runs `checks` in order until one applies, and returns its result. */
export function firstResult<Args extends unknown[], Result>(
  checks: readonly ((...args: NoInfer<Args>) => Result | undefined)[],
  ...args: Args
): Result | undefined {
  for (const check of checks) {
    const result = check(...args);
    if (result !== undefined) return result;
  }
  return undefined;
}
