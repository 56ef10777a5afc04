import { randomUUID } from 'node:crypto';
import { on } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { archiveOf, targetOf } from '../location.ts';
import { HISTORY_FILE, JournalArchiver } from './journal-archiver.ts';
import type { BackupThreadData, ToBackupThread } from './thread.ts';

const { location, directory, logLevel } = workerData as BackupThreadData;
if (parentPort === null) throw new Error('the journal backups must run in a worker thread');
const log = createLogger('order-book-backup', logLevel);

/** A restored data directory lacks the file, and so starts its own history. */
async function historyUid(): Promise<string> {
  const path = join(directory, HISTORY_FILE);
  const stored = await readFile(path, 'utf8').catch((error) => (error.code === 'ENOENT' ? '' : Promise.reject(error)));
  if (stored.trim() !== '') return stored.trim();
  // Later, a missing directory means that a volume is not mounted. A failure here shows at the first listing.
  if (location.target.startsWith('/')) await mkdir(location.target).catch(() => undefined);
  const uid = randomUUID();
  await writeFile(path, uid, { flush: true });
  return uid;
}

async function open(): Promise<JournalArchiver> {
  const archive = archiveOf(targetOf(location), location, await historyUid());
  return JournalArchiver.open({ clock, log, archive, directory, retentionMs: location.retentionDays * 86_400_000 });
}

let newest: ToBackupThread | undefined;
let archiver: JournalArchiver | undefined;
let failure: string | undefined;
parentPort.on('message', (message: ToBackupThread) => {
  newest = message;
});
for await (const [applied] of on(parentPort, 'message') as AsyncIterable<[ToBackupThread]>) {
  // Messages accumulate while the backup target is slow.
  if (applied !== newest) continue;
  try {
    archiver ??= await open();
    await archiver.archive(applied);
    if (failure !== undefined) log.warn('the backups have resumed');
    failure = undefined;
  } catch (error) {
    if ((error as Error).message !== failure) log.error({ err: error }, 'the backups are failing; retrying');
    failure = (error as Error).message;
  }
  if (applied.isLast) process.exit(0);
}
