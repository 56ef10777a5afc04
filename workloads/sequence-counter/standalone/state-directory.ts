import { createHash, randomUUID } from 'node:crypto';
import { accessSync, constants, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { paddedValue } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { syncDirectoryBlocking } from '@sluice/kit/sync-directory';
import { parseValue } from '../core/value.ts';
import { counterErrors } from '../errors.ts';
import { DURABLE_COMMITS, readDefaultCounter, saveDefaultCounter } from '../ledger/file-ledger.ts';
import type { Numbers } from './safety-stop.ts';

/** A copy of the high-water marks outside the ledger, which reveals a restore that happened while no process was running. */
export interface MarkCopy {
  /** Returns the stored high-water marks of a ledger. Throws SLUICE_STATE_UNUSABLE if they exist but cannot be read. */
  load(ledgerId: string): Numbers;
  /** Raises the stored marks, and never lowers one. Throws SLUICE_STATE_UNUSABLE if it cannot. */
  save(ledgerId: string, highs: Numbers, defaultCounter?: string): void;
}

/**
 * The ID of the ledger that was last used at each location: the absolute path of a `--data` folder, or a database. A
 * failed write throws SLUICE_STATE_UNUSABLE.
 */
interface LocationIndex {
  /** Returns undefined if no ledger was recorded. Throws SLUICE_STATE_UNUSABLE if the record cannot be read. */
  ledgerAt(location: string): string | undefined;
  /** Returns the default counter that was saved with the marks of a ledger. */
  defaultCounterOf(ledgerId: string): string | undefined;
  saveLedgerAt(location: string, ledgerId: string): void;
  /** Whether the last start in the folder had `--new-ledger` although the ledger existed. */
  hasLeftoverFlag(folder: string): boolean;
  saveLeftoverFlag(folder: string, isLeftover: boolean): void;
}

export type StateDirectory = MarkCopy & LocationIndex;

/** The format version of a state file, stored as SQLite's `user_version`. */
export const STATE_FORMAT = 1;

/**
 * How long to wait for a state file's lock. Processes on one machine share the file, and each holds the lock for one
 * commit.
 */
const LOCK_TIMEOUT_MS = 2_000;

const noCopy: StateDirectory = {
  load: () => new Map(),
  save: () => undefined,
  ledgerAt: () => undefined,
  defaultCounterOf: () => undefined,
  saveLedgerAt: () => undefined,
  hasLeftoverFlag: () => false,
  saveLeftoverFlag: () => undefined,
};

/**
 * Opens the directory that `--state-dir` names, or none for `--no-state-dir`. Throws SLUICE_STATE_UNUSABLE if it is not
 * writable. Without either flag, uses the user's state directory.
 */
export function openStateDirectory(flag: string | false | undefined, env: NodeJS.ProcessEnv): StateDirectory {
  if (flag === false) return noCopy;
  try {
    const directory = flag ?? defaultDirectory(env);
    mkdirSync(directory, { recursive: true });
    accessSync(directory, constants.R_OK | constants.W_OK | constants.X_OK);
    return { ...copyIn(directory), ...indexIn(directory) };
  } catch (cause) {
    throw unusable(cause);
  }
}

function unusable(cause: unknown): CodedError {
  const message = `The state directory cannot be used: ${(cause as Error).message}. Without it, a restored or deleted ledger would repeat numbers. Set --state-dir to a writable directory, or accept that with --no-state-dir.`;
  return new CodedError(counterErrors.stateUnusable, message, { cause });
}

/** Windows has USERPROFILE instead of HOME. */
function defaultDirectory({ XDG_STATE_HOME = '', USERPROFILE = '', HOME = USERPROFILE }: NodeJS.ProcessEnv): string {
  if (isAbsolute(XDG_STATE_HOME)) return join(XDG_STATE_HOME, 'sluice-counter');
  if (isAbsolute(HOME)) return join(HOME, '.local/state/sluice-counter');
  throw new Error('neither XDG_STATE_HOME nor HOME is set');
}

/** Files are named after the ledger's ID, which a backup keeps even if it is restored to another server or path. */
function copyIn(directory: string): MarkCopy & Pick<LocationIndex, 'defaultCounterOf'> {
  const pathOf = (ledgerId: string): string => join(directory, `${encodeURIComponent(ledgerId)}.sqlite`);
  return {
    load(ledgerId) {
      const path = pathOf(ledgerId);
      try {
        return existsSync(path) ? withDatabase(path, readMarks) : new Map();
      } catch (cause) {
        const message = `Cannot read ${path}: ${(cause as Error).message}. Delete the file if you are sure that the ledger was not restored from a backup.`;
        throw new CodedError(counterErrors.stateUnusable, message, { cause });
      }
    },
    save(ledgerId, highs, defaultCounter) {
      try {
        withDatabase(pathOf(ledgerId), (database) => raiseMarks(database, highs, defaultCounter));
      } catch (cause) {
        throw unusable(cause);
      }
    },
    defaultCounterOf: (ledgerId) => withDatabase(pathOf(ledgerId), readDefaultCounter),
  };
}

/**
 * The files of a location are named after its SHA-256 hash. One contains only the ledger's UUID, and an empty one marks
 * a leftover `--new-ledger`.
 */
function indexIn(directory: string): Omit<LocationIndex, 'defaultCounterOf'> {
  const pathOf = (location: string, extension: 'ledger-id' | 'new-ledger'): string =>
    join(directory, `${createHash('sha256').update(location).digest('hex')}.${extension}`);
  return {
    ledgerAt(location) {
      const path = pathOf(location, 'ledger-id');
      if (!existsSync(path)) return undefined;
      try {
        const ledgerId = readFileSync(path, 'utf8').trim();
        if (!/^[\da-f-]{36}$/.test(ledgerId)) throw new Error('it contains no ledger ID');
        return ledgerId;
      } catch (cause) {
        const message = `Cannot read ${path}: ${(cause as Error).message}. Delete the file if you are sure that the ledger in ${location} was not deleted or replaced.`;
        throw new CodedError(counterErrors.stateUnusable, message, { cause });
      }
    },
    saveLedgerAt(location, ledgerId) {
      const path = pathOf(location, 'ledger-id');
      // Processes that share a database can start at the same time.
      const draft = `${path}.${randomUUID()}.new`;
      try {
        writeFileSync(draft, `${ledgerId}\n`, { flush: true });
        renameSync(draft, path);
        syncDirectoryBlocking(directory);
      } catch (cause) {
        throw unusable(cause);
      }
    },
    hasLeftoverFlag: (folder) => existsSync(pathOf(folder, 'new-ledger')),
    saveLeftoverFlag(folder, isLeftover) {
      const path = pathOf(folder, 'new-ledger');
      try {
        if (isLeftover) writeFileSync(path, '', { flush: true });
        else rmSync(path, { force: true });
      } catch (cause) {
        throw unusable(cause);
      }
    },
  };
}

function withDatabase<T>(path: string, body: (database: DatabaseSync) => T): T {
  using database = new DatabaseSync(path, { timeout: LOCK_TIMEOUT_MS });
  return body(database);
}

/** Returns the format version of a state file, or 0 before its first commit. Throws if the version is too new. */
function formatOf(database: DatabaseSync): number {
  const format = Number(database.prepare('PRAGMA user_version').get()?.user_version);
  if (format <= STATE_FORMAT) return format;
  throw new Error(`it has format version ${format}, but this release supports versions up to ${STATE_FORMAT}`);
}

function readMarks(database: DatabaseSync): Numbers {
  if (formatOf(database) === 0) return new Map();
  const rows = database.prepare('SELECT name, high FROM mark').all();
  return new Map(rows.map(({ name, high }) => [String(name), parseValue(String(high))]));
}

function raiseMarks(database: DatabaseSync, highs: Numbers, defaultCounter: string | undefined): void {
  database.exec(`${DURABLE_COMMITS} BEGIN IMMEDIATE`);
  if (formatOf(database) === 0) {
    database.exec(
      `CREATE TABLE mark (name TEXT PRIMARY KEY, high TEXT NOT NULL) STRICT; PRAGMA user_version = ${STATE_FORMAT}`,
    );
  }
  // The values are zero-padded, so SQLite's `max` of two text values returns the larger number.
  const raise = database.prepare(
    'INSERT INTO mark VALUES (?, ?) ON CONFLICT DO UPDATE SET high = max(high, excluded.high)',
  );
  for (const [name, high] of highs) raise.run(name, paddedValue(high));
  saveDefaultCounter(database, defaultCounter);
  database.exec('COMMIT');
}
