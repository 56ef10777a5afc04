import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { admitFirstStart, ConflictError } from '../ownership/first-start.ts';
import { isClaimed, newestEntry } from '../ownership/record.ts';

// Relates the data directory of a standalone order book to the ownership record of its backups.

/** The UID of the directory's backup history. */
const HISTORY_FILE = 'backup-uid';
/** From a restore until the first start: the UID of the history that the directory continues, and its last command. */
const ORIGIN_FILE = 'backup-origin';
/** The identity of HISTORY_FILE when the directory was last checked. A copy of the directory has another. */
const CHECKED_FILE = 'backup-checked';

/** A new or restored directory starts its own history. */
export async function historyUid(directory: string, target: string): Promise<string> {
  const stored = await readText(directory, HISTORY_FILE);
  if (stored !== '') return stored;
  // Later, a missing directory means that a volume is not mounted. A failure here shows at the first listing.
  if (target.startsWith('/')) await mkdir(target).catch(() => undefined);
  const uid = randomUUID();
  await writeFile(join(directory, HISTORY_FILE), uid, { flush: true });
  return uid;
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
  await admitFirstStart(own, { bootstrappedFrom: origin }).catch((error) => {
    throw error instanceof ConflictError ? outdated(own, directory, posix.basename(error.conflict.folder)) : error;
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

/** Whether this very directory has passed the checks before, so that it may start while the target is unavailable. */
export async function wasChecked(directory: string): Promise<boolean> {
  return (await readText(directory, CHECKED_FILE)) === (await identityOf(directory));
}

export async function recordChecked(directory: string): Promise<void> {
  await writeFile(join(directory, CHECKED_FILE), await identityOf(directory), { flush: true });
}

/** Returns the ways to go on with a directory that lacks commands of the history `uid`. */
export function remedyFor(uid: string): string {
  return `Start with the --data directory that wrote these backups, or restore them to a new one with "sluice-orderbook backups restore --uid ${uid}". For an unrelated order book, set another --backup-name.`;
}

function outdated(own: Archive, directory: string, uid: string): CodedError {
  const message = `The data in ${directory} lacks commands of ${own.sibling(uid).description}, so it would issue IDs and pay out funds again. ${remedyFor(uid)}`;
  return new CodedError(errors.backupOwnership, message);
}

async function identityOf(directory: string): Promise<string> {
  const { ino, ctimeNs } = await stat(join(directory, HISTORY_FILE), { bigint: true });
  return `${ino} ${ctimeNs}`;
}

async function readText(directory: string, name: string): Promise<string> {
  const text = await readFile(join(directory, name), 'utf8').catch((error) =>
    error.code === 'ENOENT' ? '' : Promise.reject(error),
  );
  return text.trim();
}
