import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { CodedError } from '@sluice/kit';
import { errors, hasCode } from '../../errors.ts';
import { disk } from '../../log/journal/disk.ts';
import type { Archive } from '../archive.ts';
import { admitFirstStart } from '../ownership/first-start.ts';
import { entryOf, isClaimed, newestEntry } from '../ownership/record.ts';
import type { StandaloneLocation } from './flags.ts';

// Relates the data directory of a standalone order book to the ownership record of its backups.

/** The UID of the directory's backup history. */
const HISTORY_FILE = 'backup-uid';
/** From a restore until the first start: the UID of the history that the directory continues, and its last command. */
const ORIGIN_FILE = 'backup-origin';
/** The identity of HISTORY_FILE, and the target, when the directory was last checked. A copy has another identity. */
const CHECKED_FILE = 'backup-checked';
/** Exists until the history is first claimed, and after the user has ended the backups. */
const OPTIONAL_FILE = 'backup-optional';
const ENDED = 'ended';
/** A running order book advances its backups at least every 30 seconds. */
const SILENT_MS = 60_000;

/** A new or restored directory starts its own history. */
export async function historyUid(directory: string, target: string, allowMissing: boolean): Promise<string> {
  // Otherwise, a missing directory means that a volume is not mounted. A failure here shows at the first listing.
  if (target.startsWith('/') && (allowMissing || !isBackedUp(directory))) await mkdir(target).catch(() => undefined);
  const stored = await readText(directory, HISTORY_FILE);
  if (stored !== '') return stored;
  await writeFile(join(directory, OPTIONAL_FILE), '', { flush: true });
  const uid = randomUUID();
  await writeFile(join(directory, HISTORY_FILE), uid, { flush: true });
  return uid;
}

/** Rejects with SLUICE_BACKUP_OWNERSHIP if the directory was backed up or restored, unless the user ends its backups. */
export async function admitWithoutBackups(directory: string, allowMissing: boolean): Promise<void> {
  const isRestored = existsSync(join(directory, ORIGIN_FILE)) && (await readText(directory, OPTIONAL_FILE)) !== ENDED;
  if (!isBackedUp(directory) && !isRestored) return;
  if (!allowMissing) throw backupsMissing(directory, '--backup-target is not set', 'end its backups');
  await writeFile(join(directory, OPTIONAL_FILE), ENDED, { flush: true });
}

/** Rejects with SLUICE_BACKUP_OWNERSHIP if the directory has been backed up, but not to the target of `own`. */
export async function requireHistory(own: Archive, directory: string): Promise<void> {
  if (!isBackedUp(directory)) return;
  const { snapshots } = await own.contents().catch((error) => {
    // A missing directory can be a volume that is not mounted, or a new target.
    if (error.cause?.code !== 'ENOENT') throw error;
    const message = `${error.message} To move the backups to a new directory, start once with --allow-missing-backups.`;
    throw new CodedError(errors.backupUnavailable, message, { cause: error });
  });
  if (snapshots.length > 0) return;
  if (isClaimed(entryOf(await own.ownership.read(), own.path))) return;
  throw backupsMissing(directory, `there is no ${own.description}`, 'back it up there from now on');
}

/** Rejects with SLUICE_BACKUP_SECRET if a missing key would turn off the encryption of `history`. */
export async function requireKey(history: Archive): Promise<void> {
  if ((await history.keys()).current !== undefined) return;
  const newest = (await history.contents()).snapshots.at(-1);
  if (newest === undefined) return;
  await history.readSnapshot(newest).catch((error) => {
    if (hasCode(error, errors.backupUnavailable)) throw error;
    if (!hasCode(error, errors.backupSecret)) return;
    const message = `The backups of ${history.description} are encrypted, but new ones would not be. Set --backup-secrets to the directory with their encryption-key. To end encryption, rename that file to previous-encryption-key-1.`;
    throw new CodedError(errors.backupSecret, message, { cause: error });
  });
}

export function recordOrigin(directory: string, history: string, end: number): Promise<void> {
  return writeFile(join(directory, ORIGIN_FILE), `${history} ${end}`, { flush: true });
}

/** Claims `own`, unless it is claimed already. Rejects with SLUICE_BACKUP_OWNERSHIP if another history is the current one. */
export async function claimHistory(own: Archive, directory: string): Promise<void> {
  const [origin, end] = (await readText(directory, ORIGIN_FILE)).split(' ');
  const requireOriginEnded = async (): Promise<void> => {
    if (origin && (await own.sibling(origin).contents()).end > Number(end)) throw outdated(own, directory, origin);
  };
  await requireOriginEnded();
  if (origin) await requireKey(own.sibling(origin));
  await admitFirstStart(own, { bootstrappedFrom: origin }).catch((error) => {
    throw error.conflict === undefined ? error : outdated(own, directory, posix.basename(error.conflict.folder));
  });
  // The former writer may have acknowledged a withdrawal just before it could see the claim.
  await requireOriginEnded();
  await rm(join(directory, ORIGIN_FILE), { force: true });
  await checkClaim(own, directory);
}

/** Resolves to false if the target has lost the claim. Rejects with SLUICE_BACKUP_OWNERSHIP if a restore has taken over. */
export async function checkClaim(own: Archive, directory: string): Promise<boolean> {
  const entry = newestEntry(await own.ownership.read());
  if (entry === undefined || !isClaimed(entry)) return false;
  if (entry.folder !== own.path) throw outdated(own, directory, posix.basename(entry.folder));
  return true;
}

/**
 * Records which copy of the data directory writes the history. Rejects with SLUICE_BACKUP_OWNERSHIP if another one does.
 * A copy that starts takes over from one that has shut down or has become silent.
 */
export async function holdHistory(own: Archive, directory: string, step: 'start' | 'run' | 'stop', nowMs: number) {
  const { ino, birthtimeNs } = await stat(directory, { bigint: true });
  const id = `${ino}-${birthtimeNs}`;
  const { copy: seen } = entryOf(await own.ownership.read(), own.path);
  if (seen?.id === id && step === 'run') return;
  let isFree = seen === undefined || seen.id === id;
  if (!isFree && step === 'start') {
    const backedUpMs = await own.lastBackupMs();
    isFree = seen?.startedMs === undefined || nowMs - Math.max(seen.startedMs, backedUpMs) > SILENT_MS;
  }
  const copy = step === 'stop' ? { id } : { id, startedMs: nowMs };
  const stored = await own.fence.update((entry) => (isFree && isDeepStrictEqual(entry.copy, seen) ? { copy } : {}));
  if (stored.copy?.id === id) return;
  const message = `Another copy of the data in ${directory} is writing ${own.description}, so both would issue the same IDs. Use that copy, or stop it first. If it has crashed, start again in a minute.`;
  throw new CodedError(errors.backupOwnership, message);
}

/** Whether this very directory has passed the checks before, so that it may start while the target is unavailable. */
export async function wasChecked(directory: string, location: StandaloneLocation): Promise<boolean> {
  return (await readText(directory, CHECKED_FILE)) === (await identityOf(directory, location));
}

export async function recordChecked(directory: string, location: StandaloneLocation): Promise<void> {
  await writeFile(join(directory, CHECKED_FILE), await identityOf(directory, location), { flush: true });
  await rm(join(directory, OPTIONAL_FILE), { force: true });
  await disk.syncDirectory(directory);
}

/** Returns the ways to go on with a directory that lacks commands of the history `uid`. */
export function remedyFor(
  { target, endpoint, region, secrets, namespace, book }: StandaloneLocation,
  uid: string,
): string {
  const flags = Object.entries({ target, endpoint, region, secrets, namespace, book, uid })
    .filter(([, value]) => value)
    .map(([name, value]) => `--${name} ${value}`);
  return `Start with the --data directory that wrote these backups, or restore them with "sluice-orderbook backups restore ${flags.join(' ')} --data <new directory>". For an unrelated order book, set another --backup-name.`;
}

function outdated(own: Archive, directory: string, uid: string): CodedError {
  const message = `The data in ${directory} lacks commands of ${own.sibling(uid).description}, so it would issue IDs and pay out funds again.`;
  return new CodedError(errors.backupOwnership, message, { members: { uid } });
}

function isBackedUp(directory: string): boolean {
  return existsSync(join(directory, HISTORY_FILE)) && !existsSync(join(directory, OPTIONAL_FILE));
}

function backupsMissing(directory: string, problem: string, alternative: string): CodedError {
  const message = `The data in ${directory} has been backed up, but ${problem}. Without its backups, an older copy or a later restore could issue IDs and pay out funds again. Set --backup-target and --backup-name to those backups. If this is the newest data and you want to ${alternative}, start once with --allow-missing-backups.`;
  return new CodedError(errors.backupOwnership, message);
}

async function identityOf(directory: string, { target, endpoint, book }: StandaloneLocation): Promise<string> {
  const { ino, ctimeNs } = await stat(join(directory, HISTORY_FILE), { bigint: true });
  return JSON.stringify([`${ino} ${ctimeNs}`, target, endpoint, book]);
}

async function readText(directory: string, name: string): Promise<string> {
  const text = await readFile(join(directory, name), 'utf8').catch((error) =>
    error.code === 'ENOENT' ? '' : Promise.reject(error),
  );
  return text.trim();
}
