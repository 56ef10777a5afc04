import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { CodedError } from '@sluice/kit';
import { laterVersion } from '@sluice/order-book/api';
import { PostgresPool } from '@sluice/sequence-counter/postgres';
import { escapeIdentifier, type QueryConfig, TypeOverrides, types } from 'pg';
import { from as copyFrom } from 'pg-copy-streams';
import { historyErrors } from '../errors.ts';
import { copyText } from './copy-text.ts';
import { refuseDependents } from './dependents.ts';
import { createMissingIndexes, MIGRATIONS } from './migrations.ts';
import { ensureReplicaIdentity } from './partitions.ts';
import type { Query } from './query.ts';
import { FORMAT, type Rows, type State } from './schema.ts';

export interface Writer extends Query {
  /** Loads rows with COPY. They must all have the same columns. */
  copy<Table extends keyof Rows>(table: Table, rows: readonly Rows[Table][]): Promise<void>;
}

/** This process stores the symbols of shard `index`, from 0 to `count - 1`. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

export interface DatabaseOptions {
  readonly url: () => Promise<string>;
  readonly schema: string;
  readonly timeoutMs: number;
  readonly shard?: Shard | undefined;
}

const CONNECTIONS = 8;
/** The server enforces the query timeout. The client waits this much longer before it gives up on an unresponsive server. */
const CLIENT_MARGIN_MS = 5_000;
/** Ends the transaction of a process that hangs, so that its lock does not stop the other writers. */
const IDLE_TRANSACTION_MS = 30_000;
/** The timeout of a migration or a rewind, whose statements can read whole tables. */
export const MAINTENANCE_MS = 86_400_000;

/** The PostgreSQL schema of one order book. It keeps no session state, so it works through a pooler in transaction mode. */
export class Database {
  private readonly pool: PostgresPool;
  private readonly schema: string;
  private readonly timeoutMs: number;
  private readonly shard: Shard;

  constructor({ url, schema, timeoutMs, shard = { index: 0, count: 1 } }: DatabaseOptions) {
    // The order book keeps all IDs and times below 2^53.
    const parsers = new TypeOverrides();
    parsers.setTypeParser(types.builtins.INT8, Number);
    const options = {
      max: CONNECTIONS,
      application_name: 'sluice-history',
      types: parsers,
    };
    this.pool = new PostgresPool(url, options);
    this.schema = escapeIdentifier(schema);
    this.timeoutMs = timeoutMs;
    this.shard = shard;
  }

  /** Rejects with SLUICE_HISTORY_UNAVAILABLE. The cause has the details, which clients must not see. */
  readonly query: Query = (statement, ...values) => this.transaction((query) => query(statement, ...values));

  /** Starts a transaction whose queries all see the same rows. */
  read(): Promise<Query & AsyncDisposable> {
    return this.begin('REPEATABLE READ READ ONLY', this.timeoutMs);
  }

  /**
   * Creates the schema and its tables, or migrates them to the current format. Resolves to whether they are new. Rejects
   * with SLUICE_HISTORY_DEPENDENT_OBJECTS.
   */
  async create(): Promise<boolean> {
    const formatBefore = await this.changeSchema(async (query) => {
      const [found] = await query<{ schema: string | null; state: string | null }>(
        "SELECT to_regnamespace($1) AS schema, to_regclass($1 || '.state') AS state",
        this.schema,
      );
      // IF NOT EXISTS would need the CREATE privilege on the database even if an administrator has created the schema.
      if (found?.schema === null) await query(`CREATE SCHEMA ${this.schema}`);
      const [{ format = 0 } = {}] = found?.state === null ? [] : await query<State>('TABLE history.state');
      if (format > FORMAT) return format;
      if (format === 1) await refuseDependents(query);
      for (const migration of MIGRATIONS.slice(format)) await query(migration);
      if (format < FORMAT) await query('UPDATE history.state SET format = $1', FORMAT);
      await ensureReplicaIdentity(query);
      if (format === 0) await createMissingIndexes(query);
      return format;
    });
    if (formatBefore > 0 && formatBefore <= FORMAT) await this.changeSchema(createMissingIndexes);
    return formatBefore === 0;
  }

  /** Returns the state of this process's shard. */
  async state(): Promise<State> {
    return this.own(await this.query<State>('SELECT * FROM history.state WHERE shard IN (0, $1)', this.shard.index));
  }

  /** Runs `body` in a transaction that excludes all other writers of this shard, in any process. */
  update<T>(body: (writer: Writer, state: State) => Promise<T>): Promise<T> {
    return this.transaction(async (writer) => {
      const rows = await writer<State>('SELECT * FROM history.state WHERE shard = $1 FOR UPDATE', this.shard.index);
      return body(writer, this.own(rows.length > 0 ? rows : await writer<State>('TABLE history.state')));
    });
  }

  /** Runs `body` in a transaction that excludes the writers of all shards. It may take long. */
  updateAll<T>(body: (writer: Writer, states: readonly State[]) => Promise<T>): Promise<T> {
    return this.transaction(async (writer) => {
      const states = await writer<State>('SELECT * FROM history.state ORDER BY shard FOR UPDATE');
      checkFormat(states);
      return body(writer, states);
    }, MAINTENANCE_MS);
  }

  close(): void {
    this.pool.close();
  }

  private changeSchema<T>(body: (query: Query) => Promise<T>): Promise<T> {
    return this.transaction(async (query) => {
      await query('SELECT pg_advisory_xact_lock(hashtext($1))', this.schema);
      return body(query);
    }, MAINTENANCE_MS);
  }

  private own(states: readonly State[]): State {
    const { index, count } = this.shard;
    const { shards } = checkFormat(states);
    const state = states.find(({ shard }) => shard === index);
    if (state !== undefined && shards === count) return state;
    const message = `This process is shard ${index}/${count}, but the history has ${shards}. Correct --shard, or run "sluice-history reshard --shards ${count}".`;
    throw new CodedError(historyErrors.shards, message);
  }

  private async transaction<T>(body: (writer: Writer) => Promise<T>, timeoutMs = this.timeoutMs): Promise<T> {
    await using writer = await this.begin('READ COMMITTED', timeoutMs);
    const result = await body(writer);
    await writer('COMMIT');
    return result;
  }

  /** Disposing of the transaction rolls it back, unless it was committed. */
  private async begin(mode: string, serverTimeoutMs: number): Promise<Writer & AsyncDisposable> {
    const [client] = await this.pool.connect().catch(throwUnavailable);
    const timeoutMs = serverTimeoutMs + CLIENT_MARGIN_MS;
    let outcome: 'open' | 'committed' | 'failed' = 'open';
    const fail = (cause: unknown): never => {
      outcome = 'failed';
      return throwUnavailable(cause);
    };
    const query: Query = async (statement, ...values) => {
      const text = statement.replaceAll('history.', () => `${this.schema}.`);
      const config = { text, values: [...values], query_timeout: timeoutMs } as QueryConfig;
      const { rows } = await client.query(config).catch(fail);
      if (statement === 'COMMIT') outcome = 'committed';
      return rows;
    };
    const copy: Writer['copy'] = async (table, rows) => {
      const [first] = rows;
      if (first === undefined) return;
      const columns = Object.keys(first) as (keyof typeof first & string)[];
      const sink = client.query(copyFrom(`COPY ${this.schema}.${table} (${columns}) FROM STDIN`));
      const text = Readable.from(copyText(columns, rows), { highWaterMark: 1 });
      await pipeline(text, sink, { signal: AbortSignal.timeout(timeoutMs) }).catch(fail);
    };
    // A lost connection rejects the query and also emits an event, which would end the process without a listener.
    const ignore = (): void => undefined;
    client.on('error', ignore);
    const end = async (): Promise<void> => {
      if (outcome === 'open') await query('ROLLBACK').catch(ignore);
      // Closing the connection after a failure rolls back its transaction.
      client.release(outcome === 'failed');
      client.off('error', ignore);
    };
    // A backend that waits for a lock does not notice that its client has left, and a pooler keeps no session settings.
    // A new partition has no statistics yet, so a bitmap scan would sort all of an account's rows for each page.
    await query(`BEGIN ISOLATION LEVEL ${mode}; SET LOCAL statement_timeout = ${serverTimeoutMs};
      SET LOCAL idle_in_transaction_session_timeout = ${IDLE_TRANSACTION_MS};
      SET LOCAL jit = off; SET LOCAL enable_bitmapscan = off`).catch((error) =>
      end().then(() => Promise.reject(error)),
    );
    return Object.assign(query, { copy, [Symbol.asyncDispose]: end });
  }
}

/** Returns the first row of the table `state`, unless the tables have another format. */
export function checkFormat<Row extends Pick<State, 'format'>>([state]: readonly Row[]): Row {
  if (state !== undefined && state.format > FORMAT) throw laterVersion(`a trade history of format ${state.format}`);
  if (state?.format === FORMAT) return state;
  const message = `The tables have not been migrated to format ${FORMAT} yet. Run "sluice-history ingest" of this release.`;
  throw new CodedError(historyErrors.unavailable, message);
}

/** Writes changes to the state, which the transaction must have locked. */
export async function saveState(query: Query, { shard }: State, changes: Partial<State>): Promise<void> {
  const columns = Object.keys(changes);
  await query(
    `UPDATE history.state SET (${columns}) = (SELECT ${columns} FROM jsonb_populate_record(NULL::history.state, $1))
     WHERE shard = $2`,
    JSON.stringify(changes),
    shard,
  );
}

function throwUnavailable(cause: unknown): never {
  throw new CodedError(historyErrors.unavailable, 'A request to the history database failed. Try again later.', {
    cause,
  });
}
