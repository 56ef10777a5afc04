import { escapeLiteral, type PoolClient, type QueryResult } from 'pg';
import type { KeyedRequest, NumberEntry, NumberState } from '../core/assignment.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import { createTableStatements, type FormatRow, formatOf, formatQuery } from './numbers-table.ts';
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

/** Which version of which ledger, on which server. */
type Place = Omit<LedgerRow, 'record'>;

/** The ledger as this process left it. */
interface Left extends Place {
  readonly record: LedgerRecord;
  /** Nobody else had written between this write and the one before. */
  readonly isAlone: boolean;
  /** The format version of the table of numbers. */
  readonly format: number;
}

interface GivenRow {
  readonly request: string;
  readonly counter: string;
  readonly number: string;
}

const UNIQUE_VIOLATION = '23505';
const UNDEFINED_COLUMN = '42703';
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

  /** Rejects with SLUICE_LEDGER_LATER_VERSION if a later release has migrated the table. */
  async function checkFormat(client: PoolClient): Promise<void> {
    formatOf(numbers, (await client.query<FormatRow>(formatQuery(numbers))).rows);
  }

  /** The first use makes the table; whoever made it before need not have given us the right to make any. */
  async function withTable<T>(body: (client: PoolClient) => Promise<T>): Promise<T> {
    try {
      return await run(body);
    } catch (error) {
      // A later format may lack a column that was queried together with the version.
      if (codeOf(error) === UNDEFINED_COLUMN) await run(checkFormat);
      if (codeOf(error) !== UNDEFINED_TABLE) throw error;
      await run((client) => unlessMade(client.query(createTableStatements(numbers))));
      return run(body);
    }
  }

  /** Locks the ledger, and reads it and what is written down for the requests. Several statements in one message, each of which sees what was committed before it. */
  async function read(
    client: PoolClient,
    requests: readonly KeyedRequest[],
  ): Promise<[Seen, (LedgerRow & Pick<Left, 'format'>)?]> {
    // By their index, also before the server has statistics of the table.
    const results = await client.query(`BEGIN ISOLATION LEVEL READ COMMITTED;
      SET LOCAL enable_seqscan = off;
      SELECT id, version, record::text AS record, ${ORIGIN} AS origin FROM ${table} WHERE name = ${ledger} FOR UPDATE;
      ${formatQuery(numbers)};
      SELECT request, counter, number FROM ${numbers} WHERE request = ANY(${escapeLiteral(arrayOf(requests.map(textOf)))}::text[]) ORDER BY number`);
    const [, , ledgers, formats, entries] = results as unknown as [
      never,
      never,
      QueryResult<LedgerRow>,
      QueryResult<FormatRow>,
      QueryResult<GivenRow>,
    ];
    const format = formatOf(numbers, formats.rows);
    const [row] = ledgers.rows;
    if (row === undefined) return [absent];
    const given = [...Map.groupBy(entries.rows, ({ request }) => request)].flatMap(([request, [first, ...more]]) => {
      if (first === undefined) return [];
      const { counter, number } = first;
      return { ...requestFrom(request), counter, first: BigInt(number), count: 1 + more.length };
    });
    return [
      { record: recordFrom(row.record), origin: row.origin, given },
      { ...row, format },
    ];
  }

  /** For `writeStatement`. */
  function valuesOf({ record, made }: Write, { id, version, origin }: Place): string[] {
    return [
      name,
      id,
      version,
      origin,
      recordText(record),
      // JSON has no line break of its own.
      made.map(textOf).join('\n'),
      arrayOf(made.map(({ counter }) => counter)),
      `{${made.map(({ first }) => first)}}`,
      `{${made.map(({ count }) => count)}}`,
      `{${made.map(({ counter }) => steps.get(counter))}}`,
    ];
  }

  async function look<T>(requests: readonly KeyedRequest[], decide: (seen: Seen) => Decision<T>): Promise<T> {
    const before = left;
    left = undefined;
    return withTable(async (client) => {
      const [seen, row] = await read(client, requests);
      const { result, write } = decide(seen);
      // In one message: the lock is held for no further round trip.
      const end =
        write && row
          ? `${inlined(writeStatement(table, numbers, row.format), valuesOf(write, row))}; COMMIT`
          : 'COMMIT';
      const [written] = [await client.query<Pick<LedgerRow, 'version'>>(end)].flat();
      const record = write?.record ?? seen.record;
      if (row === undefined || record === undefined) return result;
      const version = write === undefined ? row.version : written?.rows[0]?.version;
      if (version === undefined) throw new Error('the ledger changed while it was locked');
      left = { ...row, version, record, isAlone: row.version === before?.version };
      return result;
    });
  }

  /** One prepared statement, for `count` requests that should be new. Undefined: nothing was written, and somebody has to look. */
  async function goOn<T>(count: number, decide: (seen: Seen) => Decision<T>): Promise<Decision<T> | undefined> {
    // Format 1 has no constraint that would reject a repeated request.
    if (left?.isAlone !== true || left.format === 1) return undefined;
    const before = left;
    const { origin, record } = before;
    const decision = decide({ record, origin, given: [] });
    const { write } = decision;
    // Only numbers that are written down show whether their request is new.
    if (write === undefined || write.made.length < count) return undefined;
    left = undefined;
    try {
      const query = {
        name: 'give',
        text: writeStatement(table, numbers, before.format),
        values: valuesOf(write, before),
      };
      const { rows } = await run((client) => client.query<Pick<LedgerRow, 'version'>>(query));
      const [written] = rows;
      if (written !== undefined) left = { ...before, version: written.version, record: write.record };
      return written && decision;
    } catch (error) {
      // A request that was here before has its rows.
      if (codeOf(error) === UNIQUE_VIOLATION) return undefined;
      // A later release has migrated the table. The read that follows reports its version.
      if (codeOf(error) === UNDEFINED_COLUMN) return undefined;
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
        await checkFormat(client);
        const sql = `SELECT * FROM ${numbers} WHERE ledger = $1 AND counter = $2 AND number > $3 ORDER BY number LIMIT $4`;
        const { rows } = await client.query<EntryRow>(sql, [name, counter, String(after), limit]);
        return rows.map(entryOf);
      }),
    settle: ({ subject, counter, number, state, note }) =>
      withTable(async (client) => {
        await checkFormat(client);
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

/** An array as PostgreSQL reads it. */
function arrayOf(texts: readonly string[]): string {
  return `{${texts.map((text) => `"${text.replace(/["\\]/g, '\\$&')}"`)}}`;
}

/** Writes the ledger if it still is where it was, and with it the rows of the numbers. Gives the new version. */
function writeStatement(table: string, numbers: string, format: number): string {
  const part = format === 1 ? '' : 'part, ';
  const isUnchanged = 'id = $2 AND version = $3';
  return `WITH written AS (
      UPDATE ${table} SET version = version + 1, record = $5
      WHERE name = $1 AND ${isUnchanged} AND ${ORIGIN} = $4 RETURNING version
    ), given AS (
      INSERT INTO ${numbers} (ledger, request, ${part}counter, number)
      SELECT $1, request, ${part}counter, first + part * step
      FROM written, unnest(string_to_array($6, chr(10)), $7::text[], $8::bigint[], $9::int[], $10::bigint[])
        AS made (request, counter, first, count, step), generate_series(0, count - 1) AS part
    ) SELECT version FROM written`;
}

/** A statement with its values in its text, as it has to be where others travel with it. */
function inlined(statement: string, values: readonly string[]): string {
  return statement.replace(/\$(\d+)/g, (_, place) => escapeLiteral(values[place - 1] ?? ''));
}

function entryOf({ number, taken_at: takenAt, request, state, note }: EntryRow): NumberEntry {
  return { number: BigInt(number), state, note, takenAt, ...requestFrom(request) };
}

/** As JSON a subject may have any character; PostgreSQL keeps no character 0. */
function requestFrom(text: string): Pick<KeyedRequest, 'subject' | 'key'> {
  const [, subject, key] = JSON.parse(text) as [string, string, string];
  return { subject, key };
}
