import type { Position } from '@sluice/order-book/streams';
import type { Restore } from './schema.ts';

// A restore in place takes a new sequence number, and undoes the commands between its target and itself. A later
// restore can go back to an earlier timeline, which makes undone commands valid again.

/** Returns the restores that the newest timeline descends from, oldest first. `restores` must be in ascending order. */
export function ancestryOf(restores: readonly Restore[]): Restore[] {
  const ancestry: Restore[] = [];
  for (const restore of restores.toReversed())
    if (restore.sequence <= (ancestry[0]?.toSequence ?? Number.POSITIVE_INFINITY)) ancestry.unshift(restore);
  return ancestry;
}

/** Returns the position from which the newest timeline continues after `position`. */
export function skipUndone(ancestry: readonly Restore[], position: Position): Position {
  return ancestry.reduce(
    (at, { sequence, toSequence }) =>
      at.sequence >= toSequence && at.sequence < sequence ? { sequence, index: 0 } : at,
    position,
  );
}

/** Adds `restore`, and returns the last command that is valid both before and after it. */
export function withRestore(known: readonly Restore[], restore: Restore): { restores: Restore[]; fork: number } {
  const restores = [...known, restore].sort((a, b) => a.sequence - b.sequence);
  const [before, after] = [ancestryOf(known), ancestryOf(restores)];
  const changed = [...before, ...after].filter((one) => before.includes(one) !== after.includes(one));
  return { restores, fork: Math.min(...changed.map(({ toSequence }) => toSequence)) };
}
