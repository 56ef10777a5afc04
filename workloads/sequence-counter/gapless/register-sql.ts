import { escapeLiteral } from 'pg';
import { withValues } from '../ledger/postgres-transaction.ts';
import { recordText } from '../ledger/record-json.ts';
import type { Layout } from './numbers-table.ts';
import {
  ANONYMOUS,
  type Changes,
  type NumberEntry,
  type NumberQuery,
  type NumberState,
  type Operation,
  type SeriesEntry,
} from './register.ts';
import { parseSeriesId, SEPARATOR, seriesId } from './series.ts';

/** Identifies a version of a ledger on one server. */
export interface Position {
  readonly id: string;
  readonly version: string;
  readonly origin: string;
}

export interface LedgerRow extends Position {
  readonly record: string;
  readonly now: Date;
}

/** A row of the table of numbers. The optional columns are absent from tables of earlier formats. */
export interface NumberRow {
  readonly counter: string;
  readonly number: string;
  readonly request: string;
  readonly state: NumberState;
  readonly note: string;
  readonly taken_at: Date;
  readonly part?: number;
  readonly text?: string | null;
  readonly step?: number | null;
  readonly epoch?: string | null;
}

export interface SeriesRow {
  readonly counter: string;
  readonly next: string;
  readonly retired: boolean;
}

/**
 * An SQL expression of the server's start time and the table's file. A failover or restart changes it, and so does a
 * restore that drops or truncates the table.
 */
const ORIGIN = "pg_postmaster_start_time() || ' ' || pg_relation_filenode(tableoid)";

/**
 * Makes a transaction use plain index lookups even before the server has statistics for the tables. It would expect a
 * large result, and spend more time on starting parallel workers or compiling the query than on running it.
 */
export const USE_INDEXES = `SELECT set_config('enable_seqscan', 'off', true),
  set_config('max_parallel_workers_per_gather', '0', true), set_config('jit', 'off', true)`;

/** Builds the statements for the ledger with the key `ledger` in `table`, and for its numbers and series. */
export class RegisterSql {
  readonly table: string;
  readonly numbers: string;
  readonly series: string;
  readonly ledger: string;
  private readonly isOwn: string;

  constructor(table: string, ledger: string) {
    this.table = table;
    this.numbers = `${table}_numbers`;
    this.series = `${table}_series`;
    this.ledger = ledger;
    this.isOwn = `ledger = ${escapeLiteral(ledger)}`;
  }

  lockLedger(): string {
    const columns = `id, version, record::text AS record, ${ORIGIN} AS origin, now()`;
    return `SELECT ${columns} FROM ${this.table} WHERE name = ${escapeLiteral(this.ledger)} FOR UPDATE`;
  }

  /** Makes every process read the ledger and the layout before its next write. */
  touchLedger(): string {
    return `UPDATE ${this.table} SET version = version + 1 WHERE name = ${escapeLiteral(this.ledger)}`;
  }

  /** Returns the statements that select `TransactionState.entries`. */
  selectEntries(operations: readonly Operation[]): string[] {
    const requests = this.anonymousRequests(operations);
    const byNumber: string[] = [];
    for (const operation of operations) {
      if (operation.kind === 'update') continue;
      if (operation.key !== undefined) requests.push(this.requestText(operation.subject, operation.key));
      if (operation.kind === 'settle')
        byNumber.push(`SELECT * FROM ${this.numbers} WHERE ${this.isRow(operation)} FOR UPDATE`);
    }
    return [`SELECT * FROM ${this.numbers} WHERE request = ANY(${arrayOf(requests)}) ORDER BY number`, ...byNumber];
  }

  selectSeries(ids: readonly string[]): string {
    return `SELECT counter, next, retired FROM ${this.series} WHERE ${this.isOwn} AND counter = ANY(${arrayOf(ids)})`;
  }

  /**
   * Returns the statement that writes `changes`, except for `updated`, and returns the new version. It has no effect if
   * the ledger is no longer at `position`, or if one of the `unread` operations retries an anonymous request.
   */
  write(changes: Changes, position: Position, layout: Layout, unread: readonly Operation[]): string {
    const { id, version, origin } = position;
    const isUnchanged = 'id = $2 AND version = $3';
    const update = `UPDATE ${this.table} SET version = version + 1, record = $5
      WHERE name = $1 AND ${isUnchanged} AND ${ORIGIN} = $4`;
    const conditions = [withValues(update, [this.ledger, id, version, origin, recordText(changes.record)])];
    const anonymous = this.anonymousRequests(unread);
    if (anonymous.length > 0) {
      conditions.push(`NOT EXISTS (SELECT FROM ${this.numbers} WHERE request = ANY(${arrayOf(anonymous)}))`);
    }
    const steps = [`written AS (${conditions.join(' AND ')} RETURNING version)`];
    if (changes.inserted.length > 0) steps.push(`numbers AS (${this.insertEntries(changes.inserted, layout)})`);
    if (changes.series.size > 0) steps.push(`series AS (${this.upsertSeries(changes.series)})`);
    return `WITH ${steps.join(', ')} SELECT version FROM written`;
  }

  updateEntry(entry: NumberEntry): string {
    const values = [this.requestText(entry.subject, entry.key), entry.state, entry.note];
    const assignments = withValues('request = $1, state = $2, note = $3', values);
    return `UPDATE ${this.numbers} SET ${assignments} WHERE ${this.isRow(entry)} AND state = 'Open'`;
  }

  listNumbers(query: NumberQuery, isFamily: boolean): string {
    const { counter, series, state, after, limit } = query;
    const conditions = [this.isOwn];
    if (isFamily && series === undefined) {
      const values = [counter + SEPARATOR, seriesId({ counter, series: after.series }), String(after.number)];
      conditions.push(withValues('starts_with(counter, $1) AND (counter, number) > ($2, $3)', values));
    } else conditions.push(withValues('counter = $1 AND number > $2', [seriesId(query), String(after.number)]));
    if (state !== undefined) conditions.push(`state = ${escapeLiteral(state)}`);
    return `SELECT * FROM ${this.numbers} WHERE ${conditions.join(' AND ')} ORDER BY counter, number LIMIT ${limit}`;
  }

  listSeries(counter: string, after: string, limit: number): string {
    const prefix = counter + SEPARATOR;
    const isListed = withValues('starts_with(counter, $1) AND counter > $2', [
      prefix,
      after === '' ? counter : prefix + after,
    ]);
    return `SELECT counter, next, retired FROM ${this.series} WHERE ${this.isOwn} AND ${isListed} ORDER BY counter LIMIT ${limit}`;
  }

  private insertEntries(entries: readonly NumberEntry[], { hasPart, hasResponse }: Layout): string {
    const columns = new Map<string, string>();
    const add = (name: string, type: string, select: (entry: NumberEntry) => string | undefined): void => {
      columns.set(name, arrayOf(entries.map(select), type));
    };
    add('counter', 'text', seriesId);
    add('number', 'bigint', ({ number }) => String(number));
    add('request', 'text', ({ subject, key }) => this.requestText(subject, key));
    add('state', 'text', ({ state }) => state);
    add('note', 'text', ({ note }) => note);
    if (hasPart) add('part', 'int', ({ part }) => String(part));
    if (hasResponse) {
      add('text', 'text', ({ response }) => response?.text);
      add('step', 'int', ({ response }) => response?.step.toString());
      add('epoch', 'numeric', ({ response }) => response?.epoch.toString());
    }
    return `INSERT INTO ${this.numbers} (ledger, ${[...columns.keys()]})
      SELECT ${escapeLiteral(this.ledger)}, entries.* FROM written, unnest(${[...columns.values()]}) AS entries`;
  }

  private upsertSeries(series: Changes['series']): string {
    const next = Array.from(series.values(), (state) => String(state.next));
    const retired = Array.from(series.values(), (state) => String(state.isRetired));
    const columns = [arrayOf([...series.keys()]), arrayOf(next, 'numeric'), arrayOf(retired, 'boolean')];
    return `INSERT INTO ${this.series} (ledger, counter, next, retired)
      SELECT ${escapeLiteral(this.ledger)}, states.* FROM written, unnest(${columns}) AS states
      ON CONFLICT (ledger, counter) DO UPDATE SET next = excluded.next, retired = excluded.retired`;
  }

  private isRow(row: Pick<NumberEntry, 'counter' | 'series' | 'number'>): string {
    return `${this.isOwn} AND counter = ${escapeLiteral(seriesId(row))} AND number = ${row.number}`;
  }

  /** Returns the requests of authenticated callers as they would have been stored without authentication. */
  private anonymousRequests(operations: readonly Operation[]): string[] {
    return operations.flatMap((operation) =>
      operation.kind === 'take' && operation.subject !== ANONYMOUS ? this.requestText(ANONYMOUS, operation.key) : [],
    );
  }

  /**
   * Encodes a request as one value, so that a single index finds it. JSON lets a subject contain any character,
   * including the null character that PostgreSQL cannot store.
   */
  private requestText(subject: string, key: string): string {
    return JSON.stringify([this.ledger, subject, key]);
  }
}

/** Returns an SQL array literal. An undefined value is NULL. */
function arrayOf(values: readonly (string | undefined)[], type = 'text'): string {
  const elements = values.map((value) => (value === undefined ? 'NULL' : `"${value.replace(/["\\]/g, '\\$&')}"`));
  return `${escapeLiteral(`{${elements}}`)}::${type}[]`;
}

export function entryOf(row: NumberRow): NumberEntry {
  const { state, note, part = 0, text = null, step = null, epoch = null } = row;
  const [, subject, key] = JSON.parse(row.request) as [string, string, string];
  const entry = {
    ...parseSeriesId(row.counter),
    number: BigInt(row.number),
    state,
    note,
    takenAt: row.taken_at,
    subject,
    key,
    part,
  };
  if (step === null || epoch === null) return entry;
  return { ...entry, response: { text: text ?? undefined, step: BigInt(step), epoch: BigInt(epoch) } };
}

export function seriesOf({ counter, next, retired }: SeriesRow): SeriesEntry {
  return { ...parseSeriesId(counter), next: BigInt(next), isRetired: retired };
}
