import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DEFAULT_FENCE_TIMEOUT_SECONDS, type RecoveryResult } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { type Clock, systemClock, until } from '@sluice/runtime/clock';
import { errors } from '../errors.ts';
import { laterVersion } from '../later-version.ts';
import { bootstrapMarkerFile } from '../log/bootstrap-marker.ts';
import { disk, isDiskFull } from '../log/journal/disk.ts';
import { segmentName } from '../log/journal/segment.ts';
import { SnapshotStore } from '../log/journal/snapshot-store.ts';
import { encodeExchange } from '../log/snapshot.ts';
import type { Archive } from './archive.ts';
import { protectedRestore, type RestoreRequest } from './protected-restore.ts';
import { isoOf } from './range.ts';
import type { Restored } from './restore.ts';

export const RECOVERY_FORMAT = 1;

/**
 * The record of a completed restore. It is stored next to the data directory, where the order book does not modify it.
 */
interface RecoveryRecord {
  readonly formatVersion: number;
  readonly recoveryId: string;
  readonly result: RecoveryResult;
}

const recordPath = (directory: string): string => `${directory}.recovery.json`;
/** The report is kept on the volume, because the pod and its logs are replaced soon after a restore. */
const reportPath = (directory: string): string => `${directory}.restore.txt`;

/**
 * Creates a data directory that holds the result of `protectedRestore`, and stores its report for `readReport`. With
 * `recoveryId`, it also records the result for `earlierRecovery`. A failure leaves no files behind, and a killed process
 * leaves no data directory.
 */
export function recover(
  archive: Archive,
  directory: string,
  request: RestoreRequest,
  recoveryId?: string,
): Promise<RecoveryResult> {
  const kind = request.replaced === undefined ? 'Bootstrap' : 'InPlace';
  const restoreState = (): Promise<Restored> => protectedRestore(archive, { nowMs: systemClock.now(), ...request });
  return recoverWith(restoreState, archive, directory, recoveryId, recoveryId === undefined ? undefined : kind);
}

/** Like `recover`, with the state that `restoreState` resolves to. `InPlace` then deletes the member's earlier data. */
export async function recoverWith(
  restoreState: () => Promise<Restored>,
  archive: Archive,
  directory: string,
  recoveryId?: string,
  kind?: 'Bootstrap' | 'InPlace',
): Promise<RecoveryResult> {
  const temporary = `${directory}.part`;
  const marker = bootstrapMarkerFile(directory);
  const cleanUp = async (): Promise<void> => {
    for (const path of [temporary, recordPath(directory), reportPath(directory)])
      await rm(path, { recursive: true, force: true });
    // Only a restore in a pod has an ID. Elsewhere, the marker's folder belongs to the user.
    if (recoveryId !== undefined) await rm(marker, { force: true });
  };
  await cleanUp().catch((error) => Promise.reject(unusable(directory, error)));
  const restored = await restoreState();
  const result = resultOf(archive, restored);
  const { sequence } = restored.exchange;
  const content = encodeExchange(restored.exchange);
  const stage = async (): Promise<void> => {
    await mkdir(temporary, { recursive: true });
    await new SnapshotStore(disk, temporary).save({ sequence, content });
    // Create an empty journal segment that starts after the restored snapshot.
    await writeDurably(join(temporary, segmentName(sequence + 1)), '');
  };
  try {
    if (kind === 'InPlace') await replaceMemberData(directory, stage);
    else await stage();
    if (restored.report !== undefined)
      await writeDurably(reportPath(directory), restored.report.map((line) => `${line}\n`).join(''));
    // Write the recovery record before renaming the data directory, so that restored data never exists without it.
    if (recoveryId !== undefined) {
      const record: RecoveryRecord = { formatVersion: RECOVERY_FORMAT, recoveryId, result };
      await writeDurably(recordPath(directory), JSON.stringify(record));
    }
    if (kind === 'Bootstrap') {
      await mkdir(dirname(marker), { recursive: true, mode: 0o700 });
      await writeDurably(marker, 'true');
    }
    await rename(temporary, directory);
  } catch (error) {
    await cleanUp().catch(() => undefined);
    throw unusable(directory, error as Error);
  }
  await disk.syncDirectory(dirname(directory));
  return result;
}

/** Deletes a member's data after `stage` has stored the new state, or before, if the volume has no room for both. */
async function replaceMemberData(directory: string, stage: () => Promise<void>): Promise<void> {
  const isStaged = await stage().then(
    () => true,
    (error) => (isDiskFull(error) ? false : Promise.reject(error)),
  );
  for (const path of [...dataPaths(directory), dirname(bootstrapMarkerFile(directory))])
    await rm(path, { recursive: true, force: true });
  await disk.syncDirectory(dirname(directory));
  if (!isStaged) await stage();
}

/** Returns the report of the restore that created `directory`. It is empty after a restore to the newest state. */
export function readReport(directory: string): Promise<string> {
  return readFile(reportPath(directory), 'utf8').catch((error) =>
    error.code === 'ENOENT' ? '' : Promise.reject(error),
  );
}

export function resultOf(
  archive: Archive,
  { exchange, sequence = exchange.sequence, history = archive.history, timeMs }: Restored,
): RecoveryResult {
  return { uid: history, sequence, time: isoOf(timeMs) };
}

/** Returns the directories in which a member stores data: the journal's and, next to it, the replicated log's. */
export const dataPaths = (directory: string): string[] => [directory, join(dirname(directory), 'log')];

/**
 * Returns the result of the restore that produced the data on this volume, or undefined if the volume has no data.
 * Rejects with SLUICE_BACKUP_VOLUME_IN_USE if the data has any other origin and the restore is not in place, or with
 * SLUICE_LATER_VERSION.
 */
export async function earlierRecovery(
  directory: string,
  recoveryId: string,
  isInPlace = false,
): Promise<RecoveryResult | undefined> {
  const entriesOf = (path: string): Promise<string[]> =>
    readdir(path).catch((error) => (error.code === 'ENOENT' ? [] : Promise.reject(unusable(path, error))));
  if ((await Promise.all(dataPaths(directory).map(entriesOf))).flat().length === 0) return undefined;
  const record = await readFile(recordPath(directory), 'utf8')
    .then((text) => JSON.parse(text) as RecoveryRecord | null)
    .catch((error) => (error.code === 'ENOENT' || error instanceof SyntaxError ? null : Promise.reject(error)));
  if (record !== null && record.formatVersion > RECOVERY_FORMAT)
    throw laterVersion(`a recovery record in format ${record.formatVersion}`);
  if (record?.recoveryId === recoveryId) return record.result;
  if (isInPlace) return undefined;
  throw volumeInUse(directory);
}

export function volumeInUse(directory: string): CodedError {
  const message = `The volume at ${dirname(directory)} already holds an order book that this restore did not create. Nothing was changed. To continue from its data, delete the OrderBook and apply it without spec.bootstrap. Otherwise restore under another name, or delete the PersistentVolumeClaim if its data is no longer needed.`;
  return new CodedError(errors.backupVolumeInUse, message);
}

async function writeDurably(path: string, content: string): Promise<void> {
  await writeFile(path, content, { flush: true });
  await disk.syncDirectory(dirname(path));
}

function unusable(directory: string, error: NodeJS.ErrnoException): CodedError {
  const message = `Cannot restore to ${directory} (${error.code ?? error.message}). Check that the volume is writable and large enough.`;
  return new CodedError(errors.directoryUnusable, message, { cause: error });
}

/** Rejects unless the writer of `source` stops, because a restore that replaces it would lack its later commands. */
export async function requireStop(source: Archive, clock: Clock): Promise<void> {
  const limitMs = 1_000 * DEFAULT_FENCE_TIMEOUT_SECONDS;
  const hasStopped = async (): Promise<boolean> => clock.now() - (await source.lastBackupMs()) >= limitMs;
  if (!source.isShared || (await until(clock, { limitMs, everyMs: 3_000 }, hasStopped))) return;
  const message = `${source.description} is still being written. Stop its order book, or give this one another name or backup target.`;
  throw new CodedError(errors.backupOwnership, message);
}
