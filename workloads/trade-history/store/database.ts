import { CodedError } from '@sluice/kit';
import type { Logger } from '@sluice/runtime/telemetry';
import { escapeIdentifier, TypeOverrides, types } from 'pg';
import { laterVersion } from '../../order-book/later-version.ts';
import { PostgresPool } from '../../sequence-counter/ledger/postgres-pool.ts';
import { historyErrors } from '../errors.ts';
import { FORMAT, type State, TABLES } from './schema.ts';

/** Runs a statement, in which the qualifier `history.` stands for the configured schema. */
export type Query = <Row = never>(statement: string, ...values: readonly unknown[]) => Promise<Row[]>;

export interface DatabaseOptions {
  readonly url: () => Promise<string>;
  readonly schema: string;
  readonly log: Logger;
  readonly timeoutMs: number;
}

const CONNECTIONS = 8;
/** The server enforces the query timeout. The client waits this much longer before it gives up on an unresponsive server. */
const CLIENT_MARGIN_MS = 5_000;
/** Ends the transaction of a process that hangs, so that its lock does not stop the other writers. */
const IDLE_TRANSACTION_MS = 30_000;

/** The PostgreSQL schema of one order book. It keeps no session state, so it works through a pooler in transaction mode. */
export class Database {
  private readonly pool: PostgresPool;
  private readonly schema: string;
  private readonly begin: string;

  constructor({ url, schema, log, timeoutMs }: DatabaseOptions) {
    // The order book keeps all IDs and times below 2^53.
    const parsers = new TypeOverrides();
    parsers.setTypeParser(types.builtins.INT8, Number);
    const options = {
      max: CONNECTIONS,
      query_timeout: timeoutMs + CLIENT_MARGIN_MS,
      application_name: 'sluice-history',
      types: parsers,
    };
    this.pool = new PostgresPool(url, log, options);
    this.schema = escapeIdentifier(schema);
    // A backend that waits for a lock does not notice that its client has left. A pooler keeps no session settings, so
    // every statement runs in a transaction that sets the timeouts.
    this.begin = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = ${timeoutMs};
      SET LOCAL idle_in_transaction_session_timeout = ${IDLE_TRANSACTION_MS}`;
  }

  /** Rejects with SLUICE_HISTORY_UNAVAILABLE. The cause has the details, which clients must not see. */
  readonly query: Query = (statement, ...values) => this.transaction((query) => query(statement, ...values));

  /** Creates the schema and its tables unless they exist. */
  create(): Promise<void> {
    return this.transaction(async (query) => {
      await query('SELECT pg_advisory_xact_lock(hashtext($1))', this.schema);
      const [found] = await query<{ schema: string | null; state: string | null }>(
        "SELECT to_regnamespace($1) AS schema, to_regclass($1 || '.state') AS state",
        this.schema,
      );
      // IF NOT EXISTS would need the CREATE privilege on the database even if an administrator has created the schema.
      if (found?.schema === null) await query(`CREATE SCHEMA ${this.schema}`);
      if (found?.state === null) await query(TABLES);
    });
  }

  async state(): Promise<State> {
    return checked(await this.query<State>('SELECT * FROM history.state'));
  }

  /** Runs `body` in a transaction that excludes all other calls of `update`, in any process. */
  update<T>(body: (query: Query, state: State) => Promise<T>): Promise<T> {
    return this.transaction(async (query) =>
      body(query, checked(await query<State>('SELECT * FROM history.state FOR UPDATE'))),
    );
  }

  close(): void {
    this.pool.close();
  }

  private transaction<T>(body: (query: Query) => Promise<T>): Promise<T> {
    return this.withConnection(async (query) => {
      await query(this.begin);
      const result = await body(query);
      await query('COMMIT');
      return result;
    });
  }

  private async withConnection<T>(body: (query: Query) => Promise<T>): Promise<T> {
    const [client] = await this.pool.connect().catch(throwUnavailable);
    const query: Query = async (statement, ...values) => {
      const text = statement.replaceAll('history.', () => `${this.schema}.`);
      return (await client.query(text, [...values]).catch(throwUnavailable)).rows;
    };
    // A lost connection rejects the query and also emits an event, which would end the process without a listener.
    const ignore = (): void => undefined;
    client.on('error', ignore);
    let hasFailed = true;
    try {
      const result = await body(query);
      hasFailed = false;
      return result;
    } finally {
      // Closing the connection after a failure rolls back its transaction.
      client.release(hasFailed);
      client.off('error', ignore);
    }
  }
}

function checked([state]: readonly State[]): State {
  if (state === undefined) return throwUnavailable(new Error('the table "state" is empty'));
  if (state.format > FORMAT) throw laterVersion(`a trade history of format ${state.format}`);
  return state;
}

function throwUnavailable(cause: unknown): never {
  throw new CodedError(historyErrors.unavailable, 'A request to the history database failed. Try again later.', {
    cause,
  });
}

const ROWS_PER_STATEMENT = 5_000;

/** Splits rows into JSON arrays of bounded size, for `json_populate_recordset`. */
export function* jsonBatches(rows: readonly object[]): Generator<string> {
  for (let at = 0; at < rows.length; at += ROWS_PER_STATEMENT)
    yield JSON.stringify(rows.slice(at, at + ROWS_PER_STATEMENT));
}

/** Inserts rows whose keys are the column names. `table` and `onConflict` must be constants. */
export async function insert(query: Query, table: string, rows: readonly object[], onConflict = ''): Promise<void> {
  const statement = `INSERT INTO history.${table} SELECT * FROM json_populate_recordset(NULL::history.${table}, $1) ${onConflict}`;
  for (const batch of jsonBatches(rows)) await query(statement, batch);
}
