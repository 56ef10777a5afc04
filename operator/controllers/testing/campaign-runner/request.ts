import type { KindName } from '@sluice/api';

/** The value of KIND that selects the simulation of an order book at two sites. */
export const LIFECYCLE = 'Lifecycle';

/** An error in the arguments, which the user can fix. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface Request {
  readonly runs: number;
  /** The first seed. */
  readonly first: number;
  readonly seed: number | undefined;
  /** The kinds whose scenarios run. Empty for the lifecycle simulation. */
  readonly wanted: readonly KindName[];
}

const DEFAULT_RUNS = 300;

/**
 * Reads RUNS, FIRST, SEED and KIND from the environment. Empty values count as unset, because Make passes unset
 * variables as empty.
 */
export function readRequest(env: Readonly<Record<string, string | undefined>>, known: readonly KindName[]): Request {
  const { KIND: kind = '' } = env;
  const wanted = known.filter((name) => kind === '' || name.toLowerCase() === kind.toLowerCase());
  if (wanted.length === 0 && kind.toLowerCase() !== LIFECYCLE.toLowerCase())
    throw new UsageError(`KIND=${kind} is not one of: ${[...known, LIFECYCLE].join(', ')}`);
  return {
    runs: wholeNumber(env, 'RUNS') ?? DEFAULT_RUNS,
    first: wholeNumber(env, 'FIRST') ?? 0,
    seed: wholeNumber(env, 'SEED'),
    wanted,
  };
}

function wholeNumber(env: Readonly<Record<string, string | undefined>>, name: string): number | undefined {
  const { [name]: text = '' } = env;
  if (text === '') return undefined;
  if (!/^\d{1,9}$/.test(text)) throw new UsageError(`${name}=${text} is not a whole number`);
  return Number(text);
}
