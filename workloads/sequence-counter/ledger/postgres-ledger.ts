import { randomUUID } from 'node:crypto';
import { CodedError } from '@sluice/kit';
import { Pool, type PoolClient, type QueryResultRow } from 'pg';
import { type CounterConfig, emptyRecord } from '../core/record.ts';
import { counterErrors } from '../errors.ts';
import { type Ledger, LedgerConflict, type OutsideStore } from './ledger.ts';
import { recordFrom, recordText } from './record-json.ts';
import { Sessions } from './sessions.ts';

export interface PostgresStoreOptions {
  /** `postgres://user:password@host/database`. Asked before each call: a new password counts at once. */
  readonly url: () => Promise<string>;
  /** Lower-case letters, digits and "_". Made where it is missing. */
  readonly table: string;
  /** Which ledger of the table. */
  readonly name: string;
}

const TIMEOUT_MS = 5_000;
export const UNDEFINED_TABLE = '42P01';
/** Another process has made the same table, which is a type too, at the same moment. */
const MADE_MEANWHILE = ['42P07', '42710', '23505'];

interface Row {
  readonly id: string;
  readonly version: string;
  readonly record: string;
}

/**
 * A ledger in a row of PostgreSQL, for any number of processes. A write counts when the server has it on its disk; with synchronous standbys, on
 * theirs too.
 */
export function createPostgresStore({ url, table, name }: PostgresStoreOptions): OutsideStore {
  const pools = new Sessions(url, poolFor, (pool) => void pool.end());
  /** The version that the last write makes, unless that is known to count. */
  let doubted: string | undefined;

  async function query<R extends QueryResultRow>(sql: string, values: readonly unknown[] = []) {
    return withClient(await pools.get(), (client) => client.query<R>(sql, [...values]));
  }

  /**
   * Whoever reads its own write takes the block for won. But a primary shows a commit as soon as its wait for the standby was ended, also when
   * that standby has taken over without it. A commit behind it succeeds only when the standby has both.
   */
  async function confirm({ version }: Row, client: PoolClient): Promise<void> {
    if (version === doubted) await client.query(`UPDATE ${table} SET version = version WHERE name = $1`, [name]);
  }

  async function insert(record: string): Promise<boolean> {
    const sql = `INSERT INTO ${table} VALUES ($1, $2, 0, $3) ON CONFLICT DO NOTHING`;
    return (await query(sql, [name, randomUUID(), record])).rowCount === 1;
  }

  return {
    async read() {
      try {
        const sql = `SELECT id, version, record::text AS record FROM ${table} WHERE name = $1`;
        const row = await withClient(await pools.get(), async (client) => {
          const [found] = (await client.query<Row>(sql, [name])).rows;
          if (found !== undefined) await confirm(found, client);
          return found;
        });
        if (row?.version === doubted) doubted = undefined;
        return row === undefined ? undefined : { id: row.id, version: row.version, record: recordFrom(row.record) };
      } catch (error) {
        if (codeOf(error) === UNDEFINED_TABLE) return undefined;
        throw error;
      }
    },
    async make(record) {
      const text = recordText(record);
      // Whoever made the table need not have given us the right to make tables.
      const isMade = await insert(text).catch(async (error: unknown) => {
        if (codeOf(error) !== UNDEFINED_TABLE) throw error;
        const columns = 'name text PRIMARY KEY, id uuid NOT NULL, version bigint NOT NULL, record jsonb NOT NULL';
        await unlessMade(query(`CREATE TABLE ${table} (${columns})`));
        return insert(text);
      });
      if (!isMade) throw new LedgerConflict(`there is a ledger named ${name} already`);
    },
    async write(record, over) {
      const sql = `UPDATE ${table} SET version = version + 1, record = $4
        WHERE name = $1 AND id = $2 AND version = $3 RETURNING version`;
      doubted = String(BigInt(over.version) + 1n);
      const { rows } = await query<Pick<Row, 'version'>>(sql, [name, over.id, over.version, recordText(record)]);
      const [row] = rows;
      if (row === undefined) throw new LedgerConflict(`the ledger is no longer at version ${over.version}`);
      if (row.version === doubted) doubted = undefined;
      return row.version;
    },
    close: async () => pools.close(),
  };
}

/**
 * Runs `body` on a connection of the pool, which is not used again after an error. Rejects also when the wait of a commit for its synchronous
 * standby was cancelled: the server then reports success, and says in a warning only that nobody else may have the transaction.
 */
export async function withClient<T>(pool: Pool, body: (client: PoolClient) => Promise<T>): Promise<T> {
  const client = await pool.connect();
  let isUnreplicated = false;
  const onNotice = ({ routine }: { readonly routine: string | undefined }): void => {
    isUnreplicated ||= routine === 'SyncRepWaitForLSN';
  };
  // A connection that ends tells it twice: to the query under way, and to whoever listens, or else it ends the process.
  client.on('error', ignore).on('notice', onNotice);
  try {
    const result = await body(client);
    if (isUnreplicated) throw new Error('the synchronous standby has not confirmed the commit');
    client.release();
    return result;
  } catch (error) {
    // With its connection the server ends a transaction that is open.
    client.release(true);
    throw error;
  } finally {
    client.off('error', ignore).off('notice', onNotice);
  }
}

function ignore(): void {}

/** The end of a CREATE TABLE, which "IF NOT EXISTS" does not save from one that runs beside it. */
export async function unlessMade(creation: Promise<unknown>): Promise<void> {
  await creation.catch((error: unknown) => {
    if (!MADE_MEANWHILE.includes(codeOf(error))) throw error;
  });
}

/** Commits count when they are on the disk. A process that stands still in a transaction loses it, and does not keep others waiting. */
export function poolFor(url: string): Pool {
  const pool = new Pool({
    connectionString: url,
    max: 2,
    connectionTimeoutMillis: TIMEOUT_MS,
    query_timeout: TIMEOUT_MS,
    application_name: 'sluice-counter',
    options: [
      '-c synchronous_commit=on -c client_min_messages=warning -c idle_in_transaction_session_timeout=2000',
      // Under a stricter default, a write that waited for another one would fail, as one whose outcome is unknown.
      '-c default_transaction_isolation=read\\ committed',
    ].join(' '),
  });
  // An idle connection that ends is opened again by the next call.
  pool.on('error', () => undefined);
  return pool;
}

/** The SQLSTATE of an error; '' when it is none of the server's. */
export function codeOf(error: unknown): string {
  return (error as { code?: string }).code ?? '';
}

export interface PostgresLedgerOptions {
  readonly url: string;
  readonly name: string;
  readonly counters: readonly CounterConfig[];
  /** Make it. Otherwise it has to be there: one that is gone and made again would hand numbers out twice. */
  readonly isNew: boolean;
}

/**
 * The ledger of processes without a cluster. Rejects with SLUICE_LEDGER_UNREADABLE when there is none, or one is there that shall be made.
 */
export async function openPostgresLedger({ url, name, counters, isNew }: PostgresLedgerOptions): Promise<Ledger> {
  const store = createPostgresStore({ url: async () => url, table: 'sluice_ledger', name });
  const { signal } = new AbortController();
  try {
    if (isNew) await store.make(emptyRecord(counters, 0), signal);
    else if ((await store.read(signal)) === undefined) throw missing(name);
  } catch (error) {
    await store.close();
    if (error instanceof CodedError) throw error;
    throw error instanceof LedgerConflict ? present(name) : unusable(error as Error);
  }
  return { ...store, readFloor: async () => undefined };
}

function present(name: string): CodedError {
  const sentence = `There is a ledger named ${name} already: start without --new-ledger to go on with it.`;
  return new CodedError(counterErrors.ledgerUnreadable, sentence);
}

function missing(name: string): CodedError {
  const sentence = `There is no ledger named ${name} in this database: start once with --new-ledger if there never was one.`;
  return new CodedError(counterErrors.ledgerUnreadable, sentence);
}

function unusable(cause: Error): CodedError {
  return new CodedError(counterErrors.ledgerUnreadable, `The database cannot be used: ${cause.message}.`, { cause });
}
