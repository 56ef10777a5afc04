/** A difference between the snapshot and the source tree that can break an existing user. */
export interface BreakingChange {
  /** Names the affected item, such as `metric workqueue_depth`. `--accept` takes this name. */
  readonly item: string;
  readonly problem: string;
  /** What to do to stay compatible. */
  readonly remedy: string;
}

/**
 * Whether users supply a value (`input`) or receive it (`output`). It is a compatible change for an input to accept
 * more values, and for an output to gain members.
 */
export type Direction = 'input' | 'output';

/** The elements of `before` that `after` lacks. */
export function missingFrom<T>(before: readonly T[] = [], after: readonly T[] = []): T[] {
  return before.filter((element) => !after.includes(element));
}

/** Reports each removed entry of a record and passes each remaining entry to `compare`. New entries are ignored. */
export function compareEntries<T>(
  before: Readonly<Record<string, T>>,
  after: Readonly<Record<string, T>>,
  removed: (key: string) => BreakingChange,
  compare: (key: string, before: T, after: T) => readonly BreakingChange[],
): BreakingChange[] {
  return Object.entries(before).flatMap(([key, entry]) =>
    Object.hasOwn(after, key) ? compare(key, entry, after[key] as T) : [removed(key)],
  );
}

/** Formats a value for a message. */
export function show(value: unknown): string {
  return value === undefined ? 'none' : JSON.stringify(value);
}
