import { randomUUID } from 'node:crypto';
import { CodedError } from '@sluice/kit';
import type { QueryResultRow } from 'pg';
import { type CounterConfig, emptyRecord, type LedgerRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { counterErrors } from '../errors.ts';
import { type ExternalLedgerStore, type Ledger, LedgerConflict } from './ledger.ts';
import { PostgresPool } from './postgres-pool.ts';
import { codeOf, execute, UNDEFINED_TABLE, unlessCreated, withValues } from './postgres-transaction.ts';
import { recordFrom, recordText } from './record-json.ts';

export interface PostgresStoreOptions {
  /** Returns `postgres://user:password@host/database`. Called before each operation, so a new password applies at once. */
  readonly url: () => Promise<string>;
  /** The name of the ledger table, in lowercase letters, digits and "_". The table is created if it does not exist. */
  readonly table: string;
  /** The name of the ledger's row. */
  readonly name: string;
}

interface Row {
  readonly id: string;
  readonly version: string;
  readonly record: string;
}

/**
 * A ledger in a PostgreSQL row, for any number of processes. A write succeeds once the server and its synchronous standbys
 * have flushed it to disk.
 */
export function createPostgresStore({ url, table, name }: PostgresStoreOptions): ExternalLedgerStore {
  const pool = new PostgresPool(url);
  /**
   * The ledger version that this process's last write produces, or undefined once that write is known to be durable.
   */
  let unconfirmedVersion: string | undefined;

  function query<R extends QueryResultRow>(sql: string, values: readonly string[] = []) {
    return execute<R>(pool, [table, `${table}_numbers`], withValues(sql, values));
  }

  /**
   * Confirms that this process's last write is durable, by committing a no-op update of the row. This is needed because
   * a process that reads back its own write issues numbers from the block that the write reserved. A PostgreSQL primary
   * makes a commit visible as soon as its wait for the standby is interrupted, even if that standby was promoted
   * without the commit. A later commit succeeds only if the standby has both commits.
   */
  async function confirm({ id, version, record }: Row): Promise<void> {
    if (version !== unconfirmedVersion) return;
    // The update may reach a different server than the read did, so it also checks that the row contains the write.
    const sql = `UPDATE ${table} SET version = version WHERE name = $1 AND id = $2 AND version = $3 AND record = $4`;
    const { rowCount } = await query(sql, [name, id, version, record]);
    if (rowCount !== 1) throw new LedgerConflict(`The ledger is no longer at version ${version}.`);
    if (version === unconfirmedVersion) unconfirmedVersion = undefined;
  }

  async function read(): Promise<LedgerSnapshot | undefined> {
    try {
      const sql = `SELECT id, version, record::text AS record FROM ${table} WHERE name = $1`;
      const [row] = (await query<Row>(sql, [name])).rows;
      if (row === undefined) return undefined;
      await confirm(row);
      return { id: row.id, version: row.version, record: recordFrom(row.record) };
    } catch (error) {
      if (error instanceof LedgerConflict) return read();
      if (codeOf(error) === UNDEFINED_TABLE) return undefined;
      throw error;
    }
  }

  async function insert(record: string): Promise<boolean> {
    const sql = `INSERT INTO ${table} VALUES ($1, $2, 0, $3) ON CONFLICT DO NOTHING`;
    return (await query(sql, [name, randomUUID(), record])).rowCount === 1;
  }

  return {
    read,
    async make(record) {
      const text = recordText(record);
      // Try the INSERT before creating the table, because the role may lack the privilege to create tables.
      const isCreated = await insert(text).catch(async (error: unknown) => {
        if (codeOf(error) !== UNDEFINED_TABLE) throw error;
        const columns = 'name text PRIMARY KEY, id uuid NOT NULL, version bigint NOT NULL, record jsonb NOT NULL';
        await unlessCreated(query(`CREATE TABLE ${table} (${columns})`));
        return insert(text);
      });
      if (!isCreated) throw new LedgerConflict(`A ledger named ${name} already exists.`);
    },
    async write(record, over) {
      // Compare the nonce too. After a database restore, other writes can reach the same version number again, but they
      // never have the same nonce.
      const sql = `UPDATE ${table} SET version = version + 1, record = $4
        WHERE name = $1 AND id = $2 AND version = $3 AND record->>'nonce' = $5 RETURNING version`;
      unconfirmedVersion = String(BigInt(over.version) + 1n);
      const values = [name, over.id, over.version, recordText(record), over.record.nonce];
      const [row] = (await query<Pick<Row, 'version'>>(sql, values)).rows;
      if (row === undefined) throw new LedgerConflict(`The ledger is no longer at version ${over.version}.`);
      if (row.version === unconfirmedVersion) unconfirmedVersion = undefined;
      return row.version;
    },
    close: async () => pool.close(),
  };
}

export const STANDALONE_TABLE = 'sluice_ledger';

export interface PostgresLedgerOptions {
  readonly url: string;
  readonly name: string;
  readonly counters: readonly CounterConfig[];
  /**
   * Whether to create the ledger. If false, it must already exist, because recreating a lost ledger would issue
   * duplicate numbers.
   */
  readonly isNew: boolean;
  /** The content of a new ledger. By default, every counter is at its start. */
  readonly initial?: LedgerRecord;
  /** Called before a missing ledger is created. It can throw a CodedError to prevent that. */
  readonly beforeCreate?: () => void;
}

/**
 * Opens the ledger of standalone processes. Rejects with SLUICE_LEDGER_UNREADABLE if the database is unavailable, or if the
 * ledger's existence contradicts `isNew`.
 */
export async function openPostgresLedger(options: PostgresLedgerOptions): Promise<Ledger> {
  const { url, name, counters, isNew, initial = emptyRecord(counters, 0) } = options;
  const store = createPostgresStore({ url: async () => url, table: STANDALONE_TABLE, name });
  const { signal } = new AbortController();
  try {
    if ((await store.read(signal)) === undefined) {
      if (!isNew) throw missingLedgerError(name);
      options.beforeCreate?.();
    }
    if (isNew) await store.make(initial, signal);
  } catch (error) {
    await store.close();
    if (error instanceof CodedError) throw error;
    throw error instanceof LedgerConflict ? alreadyExistsError(name) : unusableDatabase(error as Error);
  }
  return { ...store, readFloor: async () => undefined };
}

function alreadyExistsError(name: string): CodedError {
  const message = `A ledger named ${name} already exists. Omit --new-ledger to use it.`;
  return new CodedError(counterErrors.ledgerUnreadable, message);
}

function missingLedgerError(name: string): CodedError {
  const message = `There is no ledger named ${name} in this database. Start once with --new-ledger if there never was one. If it was lost, recreate it with "sluice-counter advance --new-ledger".`;
  return new CodedError(counterErrors.ledgerUnreadable, message);
}

export function unusableDatabase(cause: Error): CodedError {
  const reason = (cause.message || codeOf(cause)).replace(/\.$/, '');
  return new CodedError(counterErrors.ledgerUnreadable, `The database cannot be used: ${reason}.`, { cause });
}
