import { escapeLiteral, type PoolClient, type QueryResult } from 'pg';
import type { KeyedRequest, NumberEntry, NumberState } from '../core/assignment.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import {
  codeOf,
  type PostgresStoreOptions,
  poolFor,
  UNDEFINED_TABLE,
  unlessMade,
  withClient,
} from './postgres-ledger.ts';
import { recordFrom, recordText } from './record-json.ts';
import type { Decision, NumberRegister, Seen } from './register.ts';
import { Sessions } from './sessions.ts';

export interface PostgresRegisterOptions extends PostgresStoreOptions {
  readonly counters: readonly CounterConfig[];
}

interface EntryRow {
  readonly number: string;
  readonly request: string;
  readonly state: NumberState;
  readonly note: string;
  readonly taken_at: Date;
}

interface LedgerRow {
  readonly id: string;
  readonly version: string;
  readonly record: string;
  readonly origin: string;
}

/** The ledger as this process left it. */
interface Left extends Pick<LedgerRow, 'id' | 'version' | 'origin'> {
  readonly record: LedgerRecord;
  /** Nobody else had written between this write and the one before. */
  readonly isAlone: boolean;
}

interface GivenRow {
  readonly request: string;
  readonly counter: string;
  readonly number: string;
}

const UNIQUE_VIOLATION = '23505';
/** When it started, and the table: another one, or one that was restored, has another origin. */
const ORIGIN = "pg_postmaster_start_time() || ' ' || tableoid";

/**
 * The ledger of `createPostgresStore` with a row for each number in `<table>_numbers`, which is made where it is missing. The row of the ledger is locked first, so
 * transactions come one after the other, whatever process they are of. A process that writes alone takes its own last word for the ledger, which saves it a look: its next
 * write then does nothing if that was wrong, or if a request was here before, for no request has a part twice.
 */
export function createPostgresRegister(options: PostgresRegisterOptions): NumberRegister {
  const { url, table, name, counters } = options;
  const numbers = `${table}_numbers`;
  const steps = new Map(counters.map((counter) => [counter.name, counter.step]));
  const ledger = escapeLiteral(name);
  const pools = new Sessions(url, poolFor, (pool) => void pool.end());
  let left: Left | undefined;

  const run = async <T>(body: (client: PoolClient) => Promise<T>): Promise<T> => withClient(await pools.get(), body);

  /** The first use makes the table; whoever made it before need not have given us the right to make any. */
  async function withTable<T>(body: (client: PoolClient) => Promise<T>): Promise<T> {
    try {
      return await run(body);
    } catch (error) {
      if (codeOf(error) !== UNDEFINED_TABLE) throw error;
      await run((client) => unlessMade(client.query(schema(numbers))));
      return run(body);
    }
  }

  /** Locks the ledger, and reads it and what is written down for the requests. Two statements in one message, each of which sees what was committed before it. */
  async function read(client: PoolClient, requests: readonly KeyedRequest[]): Promise<[Seen, LedgerRow?]> {
    // By their index, also before the server has statistics of the table.
    const results = await client.query(`BEGIN ISOLATION LEVEL READ COMMITTED;
      SET LOCAL enable_seqscan = off;
      SELECT id, version, record::text AS record, ${ORIGIN} AS origin FROM ${table} WHERE name = ${ledger} FOR UPDATE;
      SELECT request, counter, number FROM ${numbers} WHERE request = ANY(${arrayOf(requests.map(textOf))}::text[]) ORDER BY number`);
    const [, , ledgers, entries] = results as unknown as [never, never, QueryResult<LedgerRow>, QueryResult<GivenRow>];
    const [row] = ledgers.rows;
    if (row === undefined) return [absent];
    const given = [...Map.groupBy(entries.rows, ({ request }) => request)].flatMap(([request, [first, ...more]]) => {
      if (first === undefined) return [];
      const { counter, number } = first;
      return { ...requestFrom(request), counter, first: BigInt(number), count: 1 + more.length };
    });
    return [{ record: recordFrom(row.record), origin: row.origin, given }, row];
  }

  /** One statement: the ledger where `condition` holds, and with it the rows of the numbers. Gives the new version. */
  function writing({ record, made }: Write, condition: string): string {
    const requests = arrayOf(made.map(textOf));
    const names = arrayOf(made.map(({ counter }) => counter));
    const firsts = arrayOf(made.map(({ first }) => first));
    const counts = arrayOf(made.map(({ count }) => count));
    const gaps = arrayOf(made.map(({ counter }) => steps.get(counter)));
    return `WITH written AS (
        UPDATE ${table} SET version = version + 1, record = ${escapeLiteral(recordText(record))} WHERE name = ${ledger} AND ${condition} RETURNING version
      ), given AS (
        INSERT INTO ${numbers} (ledger, request, part, counter, number)
        SELECT ${ledger}, request, part, counter, first + part * step
        FROM written, unnest(${requests}::text[], ${names}::text[], ${firsts}::bigint[], ${counts}::int[], ${gaps}::bigint[])
          AS made (request, counter, first, count, step), generate_series(0, count - 1) AS part
      ) SELECT version FROM written`;
  }

  async function look<T>(requests: readonly KeyedRequest[], decide: (seen: Seen) => Decision<T>): Promise<T> {
    const before = left;
    left = undefined;
    return withTable(async (client) => {
      const [seen, row] = await read(client, requests);
      const { result, write } = decide(seen);
      const end = write === undefined ? 'COMMIT' : `${writing(write, 'true')}; COMMIT`;
      const [written] = [await client.query<Pick<LedgerRow, 'version'>>(end)].flat();
      const record = write?.record ?? seen.record;
      if (row === undefined || record === undefined) return result;
      const version = written?.rows[0]?.version ?? row.version;
      left = { ...row, version, record, isAlone: row.version === before?.version };
      return result;
    });
  }

  /** All in one message, for `count` requests that should be new. Undefined: nothing was written, and somebody has to look. */
  async function goOn<T>(count: number, decide: (seen: Seen) => Decision<T>): Promise<Decision<T> | undefined> {
    if (left?.isAlone !== true) return undefined;
    const before = left;
    const { id, version, origin, record } = before;
    const decision = decide({ record, origin, given: [] });
    const { write } = decision;
    // Only numbers that are written down show whether their request is new.
    if (write === undefined || write.made.length < count) return undefined;
    left = undefined;
    const isUnchanged = `id = '${id}' AND version = ${version} AND ${ORIGIN} = ${escapeLiteral(origin)}`;
    const sql = `BEGIN ISOLATION LEVEL READ COMMITTED; ${writing(write, isUnchanged)}; COMMIT`;
    try {
      const results = await run((client) => client.query(sql));
      const [, { rows }] = results as unknown as [never, QueryResult<Pick<LedgerRow, 'version'>>];
      const [written] = rows;
      if (written !== undefined) left = { ...before, version: written.version, record: write.record };
      return written && decision;
    } catch (error) {
      // A request that was here before has its rows.
      if (codeOf(error) === UNIQUE_VIOLATION) return undefined;
      throw error;
    }
  }

  /** A request as the table has it: one text, so that there is one index to find it by. */
  function textOf({ subject, key }: Pick<KeyedRequest, 'subject' | 'key'>): string {
    return JSON.stringify([name, subject, key]);
  }

  return {
    transact: async (requests, decide) => {
      try {
        return ((await goOn(requests.length, decide)) ?? { result: await look(requests, decide) }).result;
      } catch (error) {
        // The table of the ledger is not there either: it has not come here yet.
        if (codeOf(error) === UNDEFINED_TABLE) return decide(absent).result;
        throw error;
      }
    },
    list: (counter, after, limit) =>
      withTable(async (client) => {
        const sql = `SELECT * FROM ${numbers} WHERE ledger = $1 AND counter = $2 AND number > $3 ORDER BY number LIMIT $4`;
        const { rows } = await client.query<EntryRow>(sql, [name, counter, String(after), limit]);
        return rows.map(entryOf);
      }),
    settle: ({ subject, counter, number, state, note }) =>
      withTable(async (client) => {
        const which = [name, counter, String(number)];
        const where = 'ledger = $1 AND counter = $2 AND number = $3';
        const read = async (): Promise<NumberEntry | undefined> => {
          const { rows } = await client.query<EntryRow>(`SELECT * FROM ${numbers} WHERE ${where}`, which);
          return rows.map(entryOf)[0];
        };
        if ((await read())?.subject !== subject) return undefined;
        const update = `UPDATE ${numbers} SET state = $4, note = $5 WHERE ${where} AND state = 'Open'`;
        await client.query(update, [...which, state, note]);
        return read();
      }),
    close: async () => pools.close(),
  };
}

type Write = NonNullable<Decision<unknown>['write']>;

const absent: Seen = { record: undefined, origin: '', given: [] };

/** The literal of an array, without its type. */
function arrayOf(values: readonly unknown[]): string {
  return escapeLiteral(`{${values.map((value) => `"${String(value).replace(/["\\]/g, '\\$&')}"`)}}`);
}

function schema(numbers: string): string {
  return `CREATE TABLE IF NOT EXISTS ${numbers} (
    ledger text NOT NULL, counter text NOT NULL, number bigint NOT NULL,
    request text NOT NULL, part int NOT NULL, taken_at timestamptz NOT NULL DEFAULT now(),
    state text NOT NULL DEFAULT 'Open', note text NOT NULL DEFAULT '',
    PRIMARY KEY (ledger, counter, number), UNIQUE (request, part))`;
}

function entryOf({ number, taken_at: takenAt, request, state, note }: EntryRow): NumberEntry {
  return { number: BigInt(number), state, note, takenAt, ...requestFrom(request) };
}

/** As JSON a subject may have any character; PostgreSQL keeps no character 0. */
function requestFrom(text: string): Pick<KeyedRequest, 'subject' | 'key'> {
  const [, subject, key] = JSON.parse(text) as [string, string, string];
  return { subject, key };
}
