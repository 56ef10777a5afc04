import { randomUUID } from 'node:crypto';
import { accessSync, constants, existsSync, linkSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { paddedValue } from '@sluice/contract';
import { CodedError, createdDirectories } from '@sluice/kit';
import { syncDirectoryBlocking } from '@sluice/kit/sync-directory';
import { trackFile } from '@sluice/kit/track-file';
import { type CounterConfig, type Definition, emptyRecord, type LedgerRecord, parseMark } from '../core/record.ts';
import { LedgerRefused } from '../core/regression-check.ts';
import { parseValue } from '../core/value.ts';
import { counterErrors } from '../errors.ts';
import { type Ledger, LedgerConflict } from './ledger.ts';

interface LedgerRow {
  id: string;
  version: number;
  format_version: number;
  epoch: string;
  holder: string;
  lease_ms: number;
  nonce: string;
}

interface MarkRow {
  name: string;
  high: string;
  rest: string | null;
}

const FILE_NAME = 'ledger.sqlite';

/** Makes a commit survive a power failure. On macOS, a plain fsync leaves the data in the drive's cache. */
export const DURABLE_COMMITS = 'PRAGMA synchronous = FULL; PRAGMA fullfsync = ON;';

const DETACHED = `${FILE_NAME} was deleted, moved or replaced while this process was using it. Stop the process, and then put the file back or run "sluice-counter advance <counter>=<number> --new-ledger"`;

const SCHEMA = `
  CREATE TABLE ledger (
    one INTEGER PRIMARY KEY CHECK (one = 1),
    id TEXT NOT NULL, version INTEGER NOT NULL, format_version INTEGER NOT NULL,
    epoch TEXT NOT NULL, holder TEXT NOT NULL, lease_ms INTEGER NOT NULL, nonce TEXT NOT NULL
  ) STRICT;
  CREATE TABLE mark (name TEXT PRIMARY KEY, high TEXT NOT NULL, rest TEXT) STRICT;
`;
/** Created on first use. */
const DEFINITION_SCHEMA = 'CREATE TABLE IF NOT EXISTS definition (name TEXT PRIMARY KEY, json TEXT NOT NULL) STRICT';

/**
 * Opens a ledger in a SQLite file, for one process at a time. The file stays locked while the process runs, and the
 * kernel releases the lock on exit, so a free lock proves that the previous process is gone. A write succeeds only
 * after fsync. An existing file that holds no ledger is rejected, because restarting at 1 would issue duplicate
 * numbers. Once the file has been deleted, moved or replaced, every read and write rejects with `LedgerRefused`.
 */
export function openFileLedger(
  folder: string,
  counters: readonly CounterConfig[],
  initial: LedgerRecord = emptyRecord(counters, 0),
): Ledger {
  const created = createdDirectories(folder, mkdirSync(folder, { recursive: true }));
  for (const directory of created) syncDirectoryBlocking(dirname(directory));
  accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK);
  const path = join(folder, FILE_NAME);
  try {
    if (!existsSync(path)) createLedger(path, initial);
    const database = openLedger(path);
    // Make the new file's directory entry durable too.
    syncDirectoryBlocking(folder);
    return ledgerIn(database, trackFile(resolve(path)));
  } catch (error) {
    throw openError(error, path);
  }
}

/** SQLite can keep using a file that is no longer at its path, but the next process would not see those writes. */
function ledgerIn(database: DatabaseSync, isInPlace: () => boolean): Ledger {
  // A file that returns stays refused, because another ledger may have issued numbers in its place.
  let wasDetached = false;
  const isDetached = (): boolean => {
    wasDetached ||= !isInPlace();
    return wasDetached;
  };
  const rejectIfDetached = (): void => {
    if (isDetached()) throw new LedgerRefused(DETACHED);
  };
  return {
    async read() {
      rejectIfDetached();
      return readSnapshot(database);
    },
    readFloor: async () => undefined,
    async write(record, over) {
      rejectIfDetached();
      const version = writeRecord(database, record, Number(over.version), over.id);
      rejectIfDetached();
      return version;
    },
    async close() {
      // On close, SQLite deletes its rollback journal by path, which may by now be that of another ledger.
      if (!isDetached()) database.close();
    },
  };
}

export function hasFileLedger(folder: string): boolean {
  return existsSync(join(folder, FILE_NAME));
}

/**
 * Creates the ledger under a temporary name and then links it into place, so that an interrupted start leaves no
 * partial ledger. A rename would overwrite a ledger that another process created in the meantime.
 */
function createLedger(path: string, record: LedgerRecord): void {
  const draft = `${path}.${randomUUID()}.new`;
  try {
    writeDraft(draft, record);
    linkSync(draft, path);
  } catch (error) {
    // If another process created the ledger first, use that one.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  } finally {
    rmSync(draft, { force: true });
  }
}

function writeDraft(path: string, record: LedgerRecord): void {
  using database = new DatabaseSync(path);
  database.exec(`${DURABLE_COMMITS} BEGIN EXCLUSIVE; ${SCHEMA}`);
  database.prepare('INSERT INTO ledger VALUES (1, ?, 0, ?, ?, ?, ?, ?)').run(randomUUID(), ...columnsOf(record));
  saveMarks(database, record);
  saveDefaultCounter(database, record.defaultCounter);
  database.exec('COMMIT');
}

function openLedger(path: string): DatabaseSync {
  if (statSync(path).size === 0)
    throw new Error(
      'it is empty. Restore it from a backup, or delete it and run "sluice-counter advance <counter>=<number> --new-ledger"',
    );
  const database = new DatabaseSync(path);
  try {
    database.exec(`PRAGMA locking_mode = EXCLUSIVE; ${DURABLE_COMMITS} BEGIN EXCLUSIVE; COMMIT;`);
    checkPages(database);
    const found = readSnapshot(database);
    if (found === undefined) throw new Error('it contains no ledger record');
    if (found.record.marks.size === 0) throw new Error('its high-water marks are missing');
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/** Checks the whole file, because SQLite reads truncated data as zeros and examines a page only when it needs it. */
function checkPages(database: DatabaseSync): void {
  const [first] = database.prepare('PRAGMA integrity_check(1)').all();
  const finding = String(first?.integrity_check);
  if (finding !== 'ok') throw new Error(`it is damaged: ${finding}`);
}

function readSnapshot(database: DatabaseSync) {
  const row = database.prepare('SELECT * FROM ledger').get() as unknown as LedgerRow | undefined;
  if (row === undefined) return undefined;
  const marks = database.prepare('SELECT * FROM mark').all() as unknown as MarkRow[];
  const definitions = readDefinitions(database);
  const defaultCounter = readDefaultCounter(database);
  const record: LedgerRecord = {
    formatVersion: row.format_version,
    epoch: parseValue(row.epoch),
    holder: row.holder,
    leaseMs: row.lease_ms,
    nonce: row.nonce,
    marks: new Map(marks.map(({ name, high, rest }) => [name, parseMark(high, rest ?? undefined)])),
    ...(definitions !== undefined && { definitions }),
    ...(defaultCounter !== undefined && { defaultCounter }),
  };
  return { record, version: String(row.version), id: row.id };
}

function readDefinitions(database: DatabaseSync): Definition[] | undefined {
  if (database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'definition'").get() === undefined) return undefined;
  const rows = database.prepare('SELECT json FROM definition').all();
  return rows.map(({ json }) => JSON.parse(String(json)) as Definition);
}

function saveDefinitions(database: DatabaseSync, { definitions }: LedgerRecord): void {
  if (definitions === undefined) return;
  database.exec(DEFINITION_SCHEMA);
  const save = database.prepare(
    'INSERT INTO definition VALUES (?, ?) ON CONFLICT DO UPDATE SET json = excluded.json WHERE json <> excluded.json',
  );
  for (const definition of definitions) save.run(definition.name, JSON.stringify(definition));
}

/** The table is optional, so that the previous release can still use the file. */
export function readDefaultCounter(database: DatabaseSync): string | undefined {
  const table = database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'default_counter'").get();
  return table && database.prepare('SELECT name FROM default_counter').get()?.name?.toString();
}

export function saveDefaultCounter(database: DatabaseSync, name: string | undefined): void {
  if (name === undefined || readDefaultCounter(database) !== undefined) return;
  database.exec('CREATE TABLE default_counter (name TEXT NOT NULL) STRICT');
  database.prepare('INSERT INTO default_counter VALUES (?)').run(name);
}

function writeRecord(database: DatabaseSync, record: LedgerRecord, version: number, id: string): string {
  database.exec('BEGIN EXCLUSIVE');
  try {
    const { changes } = database
      .prepare(
        `UPDATE ledger SET version = version + 1, format_version = ?, epoch = ?, holder = ?, lease_ms = ?, nonce = ?
         WHERE version = ? AND id = ?`,
      )
      .run(...columnsOf(record), version, id);
    if (changes !== 1) throw new LedgerConflict(`the ledger is no longer at version ${version}`);
    saveMarks(database, record);
    saveDefinitions(database, record);
    saveDefaultCounter(database, record.defaultCounter);
    database.exec('COMMIT');
  } catch (error) {
    if (database.isTransaction) database.exec('ROLLBACK');
    throw error;
  }
  return String(version + 1);
}

function columnsOf({ formatVersion, epoch, holder, leaseMs, nonce }: LedgerRecord) {
  return [formatVersion, paddedValue(epoch), holder, leaseMs, nonce] as const;
}

function saveMarks(database: DatabaseSync, { marks }: LedgerRecord): void {
  const save = database.prepare('INSERT OR REPLACE INTO mark VALUES (?, ?, ?)');
  for (const [name, { high, rest }] of marks) {
    save.run(name, paddedValue(high), rest === undefined ? null : paddedValue(rest));
  }
}

function openError(error: unknown, path: string): unknown {
  const { errcode } = error as { errcode?: number };
  if (errcode === 5) {
    const message = `${path} is in use by another sluice-counter process. Stop that process, or set --data to a different directory.`;
    return new CodedError(counterErrors.ledgerInUse, message);
  }
  const message = error instanceof Error ? error.message : String(error);
  return new CodedError(counterErrors.ledgerUnreadable, `${path} cannot be used as a ledger: ${message}.`, {
    cause: error,
  });
}
