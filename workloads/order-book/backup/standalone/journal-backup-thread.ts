import { on } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { CodedError } from '@sluice/kit';
import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { errors, hasCode } from '../../errors.ts';
import { archiveOf, targetOf } from '../location.ts';
import { problemOf } from '../service/lease-report.ts';
import { JournalArchiver } from './journal-archiver.ts';
import { historyUid, recordChecked, remedyFor, requireHistory, wasChecked } from './own-history.ts';
import type { BackupThreadData, FromBackupThread, ToBackupThread } from './thread.ts';

const { location, directory, logLevel, allowMissingBackups } = workerData as BackupThreadData;
if (parentPort === null) throw new Error('the journal backups must run in a worker thread');
const port = parentPort;
const log = createLogger('order-book-backup', logLevel);
const uid = await historyUid(directory, location.target, allowMissingBackups);
const send = (message: FromBackupThread): void => port.postMessage(message);

async function open(sequence: number): Promise<JournalArchiver> {
  const archive = archiveOf(targetOf(location), location, uid);
  if (!allowMissingBackups) await requireHistory(archive, directory);
  const retentionMs = location.retentionDays * 86_400_000;
  const opened = await JournalArchiver.open({ clock, log, archive, directory, retentionMs }, sequence);
  await recordChecked(directory, location);
  return opened;
}

let newest: ToBackupThread | undefined;
let archiver: JournalArchiver | undefined;
let failure: string | undefined;
port.on('message', (message: ToBackupThread) => {
  newest = message;
});
for await (const [applied] of on(port, 'message') as AsyncIterable<[ToBackupThread]>) {
  // Messages accumulate while the backup target is slow.
  if (applied !== newest) continue;
  try {
    archiver ??= await open(applied.sequence);
    if (applied.step !== 'check') await archiver.archive(applied, (archived) => send({ archived }));
    if (applied.step === 'last') await archiver.release();
    if (failure !== undefined) log.warn('the backups have resumed');
    failure = undefined;
  } catch (error) {
    const isOutdated = hasCode(error, errors.backupOwnership, errors.backupDiverged);
    if (isOutdated || !(await wasChecked(directory, location))) {
      const problem = problemOf(error as Error);
      const ahead = error instanceof CodedError ? error.members?.uid : undefined;
      const remedy = typeof ahead === 'string' ? ` ${remedyFor(location, ahead)}` : '';
      send({ refusal: { ...problem, message: problem.message + remedy } });
      break;
    }
    if ((error as Error).message !== failure) log.error({ err: error }, 'the backups are failing; retrying');
    failure = (error as Error).message;
  }
  if (applied.step === 'check') send({});
  if (applied.step === 'last') process.exit(0);
}
