import { errors, hasCode } from '../errors.ts';
import type { Archive } from './archive.ts';
import { type ReplacedState, summarize } from './replaced-state.ts';
import { type RestoreOptions, restore } from './restore.ts';

export interface NewestReadable {
  /** Undefined if no snapshot is readable. */
  readonly state: ReplacedState | undefined;
  /** The reason why the newest state cannot be restored, or undefined if `state` is that state. */
  readonly problem: Error | undefined;
}

/**
 * Returns the newest state of a history that can be restored despite damaged or missing objects, missing encryption keys
 * and commands that fail to replay. Rejects with SLUICE_BACKUP_UNAVAILABLE, because a retry may then read more.
 */
export async function newestReadable(archive: Archive): Promise<NewestReadable> {
  const snapshots = [...(await archive.contents()).snapshots];
  let options: RestoreOptions = {};
  let problem: Error | undefined;
  for (;;) {
    let reached = Number.POSITIVE_INFINITY;
    const onReached = (sequence: number): void => {
      reached = sequence;
    };
    try {
      return { state: summarize((await restore(archive, { ...options, onReached })).exchange), problem };
    } catch (error) {
      if (hasCode(error, errors.backupUnavailable)) throw error;
      problem ??= error as Error;
    }
    if (reached < (options.toSequence ?? Number.POSITIVE_INFINITY)) {
      // The failure may have interrupted a command, so replay again and stop before it.
      options = { ...options, toSequence: reached };
      continue;
    }
    const unreadable = snapshots.pop();
    if (unreadable === undefined) return { state: undefined, problem };
    options = { beginBefore: unreadable.sequence };
  }
}
