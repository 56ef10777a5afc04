import { posix } from 'node:path';
import { ANY_HISTORY, type OwnershipConflict } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { rangeOf } from '../range.ts';
import { claim, entryOf, isClaimed, newestEntry, type OwnershipRecord } from './record.ts';
import { lastOf, restorableRange, successionOf } from './succession.ts';

export interface FirstStart {
  /** The UID of the history that `spec.bootstrap` has restored. */
  readonly bootstrappedFrom?: string | undefined;
  /** The UID of the history that the user has chosen not to continue, or `ANY_HISTORY`. */
  readonly ignoredHistory?: string | undefined;
}

/** The order book must not accept commands until the user has decided what to do about `conflict`. */
export class ConflictError extends CodedError {
  readonly conflict: OwnershipConflict;

  constructor(conflict: OwnershipConflict, message: string) {
    super(errors.backupOwnership, `${message} The Ready condition says how to continue.`);
    this.conflict = conflict;
  }
}

/**
 * Claims `own` for an order book that has accepted no command yet. Rejects with a ConflictError if its name has a
 * history that it would not continue, because it would issue the IDs and pay out the funds of that history again.
 */
export async function admitFirstStart(own: Archive, { bootstrappedFrom, ignoredHistory }: FirstStart): Promise<void> {
  // This rejects an endpoint that is not a store, before its pages are taken for a record.
  await own.fence.holder();
  for (;;) {
    const record = await own.ownership.read();
    if (isClaimed(entryOf(record, own.path))) return;
    const newest = await newestHistory(own, record);
    const current = newest && lastOf(await successionOf(newest));
    const isContinued = current?.archive.history === bootstrappedFrom && current?.endsWith === undefined;
    const isIgnored = ignoredHistory === ANY_HISTORY || ignoredHistory === current?.archive.history;
    if (current !== undefined && current.archive.path !== own.path && !isContinued && !isIgnored) {
      const { archive } = current;
      const lastTime = (await restorableRange(archive))?.toTime;
      const conflict: OwnershipConflict = { type: 'EarlierHistory', folder: archive.path, lastTime };
      throw new ConflictError(conflict, `The name of this order book has another history, ${archive.description}.`);
    }
    const predecessor = isContinued ? current?.archive.path : undefined;
    // Decide again if another order book has changed the record meanwhile.
    await own.ownership.update((latest) =>
      JSON.stringify(latest) === JSON.stringify(record) ? claim(latest, own.path, predecessor) : latest,
    );
  }
}

/** Earlier releases write no record, so without one the time of the last backup decides. */
async function newestHistory(own: Archive, record: OwnershipRecord): Promise<Archive | undefined> {
  const entry = newestEntry(record);
  if (entry !== undefined) return own.sibling(posix.basename(entry.folder));
  let newest: { readonly archive: Archive; readonly time: string } | undefined;
  for (const uid of await own.siblings()) {
    const archive = own.sibling(uid);
    const contents = await archive.contents();
    // A history whose snapshots have expired still shows that commands were accepted under this name.
    const wasUsed = contents.end > 0 || (await archive.fence.holder()) !== undefined;
    const time = rangeOf(contents)?.toTime ?? (wasUsed ? '' : undefined);
    if (time !== undefined && (newest === undefined || time > newest.time)) newest = { archive, time };
  }
  return newest?.archive;
}
