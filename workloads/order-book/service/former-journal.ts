import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { disk as realDisk } from '../log/journal/disk.ts';
import { segmentStarts } from '../log/journal/segment.ts';
import { Store, type StoreOptions } from '../log/store.ts';
import { replayIntoOutboxes } from '../publishing/publication.ts';

/** The file that the Raft sidecar writes into its directory at its first start. */
const RAFT_IDENTITY_FILE = 'member.json';

/**
 * Recovers the state from the journal of a book that ran without replication. Returns undefined if there is no journal.
 * The journal's trades and events are synced to the outboxes, because continuing from the returned state does not produce them again.
 */
export async function readFormerJournal(
  options: StoreOptions,
  publish: Parameters<typeof replayIntoOutboxes>[0] | undefined,
): Promise<Exchange | undefined> {
  if (!(await hasJournal(options))) return undefined;
  const store = await (publish === undefined
    ? Store.start(options)
    : replayIntoOutboxes(publish, (listeners) => Store.start({ ...options, listeners })));
  await store.close();
  return store.exchange;
}

/** Deletes the journal and its snapshots. Call it when the replicated log contains their state. */
export async function removeFormerJournal(directory: string): Promise<void> {
  const names = await realDisk.list(directory);
  const former = names.filter((name) => /^(journal|snapshot)[-.]/.test(name));
  for (const name of former) await rm(join(directory, name));
}

/** Rejects if a file journal would start empty on a volume whose data is in the Raft sidecar's directory beside it. */
export async function requireNoReplicatedLog(options: StoreOptions): Promise<void> {
  const { directory, disk = realDisk } = options;
  const logDirectory = join(dirname(directory), 'log');
  const names: readonly string[] = await disk.list(logDirectory).catch(() => []);
  if (!names.includes(RAFT_IDENTITY_FILE) || (await hasJournal(options))) return;
  throw new CodedError(
    errors.volumeReplicated,
    `The order book's data is in the replicated log in ${logDirectory}, and a file journal would start empty. Set spec.journal.type to Replicated to continue with that data.`,
  );
}

async function hasJournal({ directory, disk = realDisk }: StoreOptions): Promise<boolean> {
  return segmentStarts(await disk.list(directory).catch(() => [])).length > 0;
}
