import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Exchange } from '../exchange/exchange.ts';
import { disk as realDisk } from '../log/journal/disk.ts';
import { segmentStarts } from '../log/journal/segment.ts';
import { Store, type StoreOptions } from '../log/store.ts';
import { replayIntoOutboxes } from '../publishing/publication.ts';

/**
 * Recovers the state from the journal of a book that ran without replication. Returns undefined if there is no journal.
 * The journal's trades and events are synced to the outboxes, because continuing from the returned state does not produce them again.
 */
export async function readFormerJournal(
  options: StoreOptions,
  publish: Parameters<typeof replayIntoOutboxes>[0] | undefined,
): Promise<Exchange | undefined> {
  const { directory, disk = realDisk } = options;
  const names = await disk.list(directory).catch(() => []);
  if (segmentStarts(names).length === 0) return undefined;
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
