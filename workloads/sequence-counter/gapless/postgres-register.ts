import type { Logger } from '@sluice/runtime/telemetry';
import type { QueryResult, QueryResultRow } from 'pg';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import type { PostgresStoreOptions } from '../ledger/postgres-ledger.ts';
import { PostgresPool } from '../ledger/postgres-pool.ts';
import {
  codeOf,
  execute,
  inTransaction,
  type Transaction,
  UNDEFINED_TABLE,
  unlessCreated,
} from '../ledger/postgres-transaction.ts';
import { recordFrom } from '../ledger/record-json.ts';
import {
  addResponseStatement,
  createSeriesStatement,
  createTableStatements,
  type FormatRow,
  formatQuery,
  type Layout,
  layoutOf,
} from './numbers-table.ts';
import type { Decision, NumberRegister, Operation, TransactionState } from './register.ts';
import {
  entryOf,
  type LedgerRow,
  type NumberRow,
  type Position,
  RegisterSql,
  type SeriesRow,
  seriesOf,
  USE_INDEXES,
} from './register-sql.ts';
import { seriesId } from './series.ts';

export interface PostgresRegisterOptions extends Omit<PostgresStoreOptions, 'name'> {
  /** The key of the ledger, or a function that returns it if it can change. */
  readonly name: string | (() => string);
  readonly counters: readonly CounterConfig[];
  readonly log?: Logger | undefined;
}

/** The ledger after the last transaction of this process. */
interface CachedLedger extends Position {
  readonly record: LedgerRecord;
  /** Whether no other process wrote between this process's last two transactions. */
  readonly isSoleWriter: boolean;
  readonly layout: Layout;
  readonly now: Date;
}

type Decide<T> = (state: TransactionState) => Decision<T>;

const UNIQUE_VIOLATION = '23505';
const UNDEFINED_COLUMN = '42703';
/** A failed upgrade of the table of numbers is tried again after this many ms, by the database's clock. */
const UPGRADE_RETRY_MS = 60_000;

const absent: TransactionState = {
  record: undefined,
  origin: '',
  now: new Date(0),
  storesResponses: false,
  entries: [],
  series: new Map(),
};

/**
 * Creates the PostgreSQL store of a `Gapless` counter: the ledger of `createPostgresStore`, plus the tables
 * `<table>_numbers` and, for families, `<table>_series`. They are created if they do not exist.
 *
 * A transaction first locks the ledger row, which serializes all processes, and takes two round trips. A process that
 * is the only writer skips the read and needs one. Its write has no effect if the ledger has changed or a request is a
 * retry.
 */
export function createPostgresRegister(options: PostgresRegisterOptions): NumberRegister {
  const { url, table, name, counters, log } = options;
  const currentSql = (): RegisterSql => new RegisterSql(table, typeof name === 'string' ? name : name());
  const { numbers, series } = currentSql();
  const families = new Set(counters.filter((counter) => counter.series !== undefined).map((counter) => counter.name));
  const tables = families.size > 0 ? [table, numbers, series] : [table, numbers];
  const pool = new PostgresPool(url);
  let cached: CachedLedger | undefined;
  let upgradeFailedAt: Date | undefined;

  async function query<Row extends QueryResultRow>(statement: string): Promise<Row[]> {
    return (await execute<Row>(pool, tables, statement)).rows;
  }

  /** Rejects with SLUICE_LEDGER_LATER_VERSION if a later release has migrated the table. */
  async function checkFormat(): Promise<void> {
    layoutOf(numbers, await query<FormatRow>(formatQuery(numbers)));
  }

  /**
   * Runs `body`, and creates the missing tables and retries only if `body` fails for that reason. They are not created
   * in advance, because the role may lack the privilege to create tables.
   */
  async function withTables<T>(body: () => Promise<T>): Promise<T> {
    try {
      return await body();
    } catch (error) {
      // A missing column may mean that the table has a later format. The failed query also read the format version, so
      // check the version separately.
      if (codeOf(error) === UNDEFINED_COLUMN) await checkFormat();
      if (codeOf(error) !== UNDEFINED_TABLE) throw error;
      await createUnlessExists(numbers, createTableStatements(numbers));
      if (families.size > 0) await createUnlessExists(series, createSeriesStatement(series));
      return body();
    }
  }

  async function createUnlessExists(tableName: string, statement: string): Promise<void> {
    const found = await query(`SELECT WHERE to_regclass('${tableName}') IS NOT NULL`);
    if (found.length === 0) await unlessCreated(query(statement));
  }

  /** Adds the columns of format 3. Without them, a retry derives its response from the current format. */
  async function upgradeTable(sql: RegisterSql, { layout, now }: CachedLedger): Promise<void> {
    if (layout.hasResponse) {
      if (upgradeFailedAt !== undefined)
        log?.info({ recovered: 'table upgrade' }, `Table ${numbers} stores responses.`);
      upgradeFailedAt = undefined;
      return;
    }
    if (upgradeFailedAt !== undefined && now.getTime() - upgradeFailedAt.getTime() < UPGRADE_RETRY_MS) return;
    const statement = addResponseStatement(numbers);
    cached = undefined;
    try {
      // Lock the ledger before the table of numbers, as every writer does, and do not queue behind a long query.
      await inTransaction(pool, tables, ({ commit }) =>
        commit("SET LOCAL lock_timeout = '500ms'", sql.touchLedger(), statement),
      );
    } catch (error) {
      upgradeFailedAt = now;
      const message = `Cannot upgrade table ${numbers}, so a retry after a change of format gets a different text. As the owner of the table, run: ${statement}`;
      log?.warn({ err: error, failing: 'table upgrade' }, message);
    }
  }

  /** Locks the ledger and reads the state. `row` is absent if there is no ledger. */
  async function read(
    sql: RegisterSql,
    transaction: Transaction,
    operations: readonly Operation[],
  ): Promise<{ state: TransactionState; layout: Layout; row?: LedgerRow }> {
    const selectSeries = families.size > 0 ? sql.selectSeries(seriesIdsOf(operations)) : 'SELECT WHERE false';
    const statements = [
      USE_INDEXES,
      sql.lockLedger(),
      formatQuery(numbers),
      selectSeries,
      ...sql.selectEntries(operations),
    ];
    const [, ledgers, formats, states, ...entries] = (await transaction.run(...statements)) as [
      QueryResult,
      QueryResult<LedgerRow>,
      QueryResult<FormatRow>,
      QueryResult<SeriesRow>,
      ...QueryResult<NumberRow>[],
    ];
    const layout = layoutOf(numbers, formats.rows);
    const [row] = ledgers.rows;
    if (row === undefined) return { state: absent, layout };
    const state = {
      record: recordFrom(row.record),
      origin: row.origin,
      now: row.now,
      storesResponses: layout.hasResponse,
      entries: entries.flatMap(({ rows }) => rows.map(entryOf)),
      series: new Map(states.rows.map((one) => [one.counter, seriesOf(one)])),
    };
    return { state, layout, row };
  }

  async function readAndWrite<T>(sql: RegisterSql, operations: readonly Operation[], decide: Decide<T>): Promise<T> {
    const before = cached;
    cached = undefined;
    const body = async (transaction: Transaction): Promise<{ result: T; after?: CachedLedger }> => {
      const { state, layout, row } = await read(sql, transaction, operations);
      const known = new Set(seriesIdsOf(operations));
      const { result, changes } = await decideWithSeries(sql, transaction, state, known, decide);
      const updates = changes?.updated.map((entry) => sql.updateEntry(entry)) ?? [];
      const statements = changes && row ? [sql.write(changes, row, layout, []), ...updates] : [];
      const [written] = await transaction.commit(...statements);
      const record = changes?.record ?? state.record;
      if (row === undefined || record === undefined) return { result };
      const version: string | undefined = changes === undefined ? row.version : written?.rows[0]?.version;
      if (version === undefined) throw new Error('The ledger changed while it was locked.');
      return { result, after: { ...row, version, record, layout, isSoleWriter: row.version === before?.version } };
    };
    const { result, after } = await withTables(() => inTransaction(pool, tables, body));
    cached = after;
    if (after !== undefined) await upgradeTable(sql, after);
    return result;
  }

  /**
   * Writes based on the cached ledger without reading it, assuming that all operations request new numbers. Resolves
   * to undefined if nothing was written, in which case the caller must read the ledger first.
   */
  async function writeWithoutRead<T>(
    sql: RegisterSql,
    operations: readonly Operation[],
    decide: Decide<T>,
  ): Promise<Decision<T> | undefined> {
    // Format 1 has no constraint that would reject a repeated request.
    if (cached?.isSoleWriter !== true || !cached.layout.hasPart) return undefined;
    const takes = operations.filter((operation) => operation.kind === 'take' && operation.series === undefined);
    if (takes.length === 0 || takes.length < operations.length) return undefined;
    const before = cached;
    const { origin, record, now, layout } = before;
    const decision = decide({ ...absent, record, origin, now, storesResponses: layout.hasResponse });
    const { changes } = decision;
    // Without a read, only inserting a request's numbers reveals whether it is a retry. Fall back to a read unless
    // every request has numbers to insert.
    if (changes?.inserted.filter(({ part }) => part === 0).length !== operations.length) return undefined;
    cached = undefined;
    try {
      const statement = sql.write(changes, before, layout, operations);
      const [, written] = await inTransaction(pool, tables, ({ commit }) => commit(USE_INDEXES, statement));
      const version: string | undefined = written?.rows[0]?.version;
      if (version === undefined) return undefined;
      cached = { ...before, version, record: changes.record };
      return decision;
    } catch (error) {
      // A unique violation means that a request is a retry whose numbers are already in the table.
      if (codeOf(error) === UNIQUE_VIOLATION) return undefined;
      // A missing column means that a later release has migrated the table. The next read reports its format version.
      if (codeOf(error) === UNDEFINED_COLUMN) return undefined;
      throw error;
    }
  }

  function list<Row extends QueryResultRow>(statement: string): Promise<Row[]> {
    return withTables(async () => {
      await checkFormat();
      return query<Row>(statement);
    });
  }

  return {
    transact: async (operations, decide) => {
      const sql = currentSql();
      try {
        const decision = await writeWithoutRead(sql, operations, decide);
        return decision === undefined ? await readAndWrite(sql, operations, decide) : decision.result;
      } catch (error) {
        // The ledger table does not exist either, so the ledger has not been migrated to this store yet.
        if (codeOf(error) === UNDEFINED_TABLE) return decide(absent).result;
        throw error;
      }
    },
    listNumbers: async (page) =>
      (await list<NumberRow>(currentSql().listNumbers(page, families.has(page.counter)))).map(entryOf),
    listSeries: async (counter, after, limit) =>
      (await list<SeriesRow>(currentSql().listSeries(counter, after, limit))).map(seriesOf),
    close: async () => pool.close(),
  };
}

function seriesIdsOf(operations: readonly Operation[]): string[] {
  return operations.filter(({ series }) => series !== undefined).map(seriesId);
}

/** Repeats the decision until `state` has every series that it depends on. `known` are the IDs that were looked up. */
async function decideWithSeries<T>(
  sql: RegisterSql,
  transaction: Transaction,
  state: TransactionState,
  known: ReadonlySet<string>,
  decide: Decide<T>,
): Promise<Decision<T>> {
  const decision = decide(state);
  const unknown = [...(decision.changes?.assumedNew ?? [])].filter((id) => !known.has(id));
  if (unknown.length === 0) return decision;
  const [{ rows }] = (await transaction.run(sql.selectSeries(unknown))) as [QueryResult<SeriesRow>];
  if (rows.length === 0) return decision;
  const series = new Map([...state.series, ...rows.map((row) => [row.counter, seriesOf(row)] as const)]);
  return decideWithSeries(sql, transaction, { ...state, series }, new Set([...known, ...unknown]), decide);
}
