import { CodedError } from '@sluice/kit';
import { counterErrors } from '../errors.ts';

/**
 * The format version of the table of gapless numbers.
 *
 * 1. No `part` column. Nothing in the table prevents a request from getting numbers twice, so a writer must look first.
 * 2. Has `part` and `UNIQUE (request, part)`, which allows a write without a preceding read.
 * 3. Has the nullable columns `text`, `step` and `epoch`, which hold the rest of the response. They are added to a table
 *    of either earlier version, and earlier releases keep working with it. Families have a table of series beside it.
 *
 * A version is identified by its columns. The table comment holds the oldest version that a release must support to use
 * the table. The role that creates a table may set the comment, and every role may read it.
 *
 * A release that migrates a table incompatibly must set the comment and increment `version` in every row of the ledger
 * table in the same transaction. Running replicas then read the comment before their next write.
 */
export const NUMBERS_TABLE_FORMAT = 3;
const OLDEST_COMPATIBLE_FORMAT = 2;

const RESPONSE_COLUMNS = ['text text', 'step int', 'epoch numeric'];
const COMMENT_PREFIX = 'sluice.dev/format-version=';

/** The result of `formatQuery`. */
export interface FormatRow {
  readonly comment: string | null;
  readonly has_part: boolean;
  readonly has_response: boolean;
}

/** The optional columns that a table of numbers has. */
export interface Layout {
  readonly hasPart: boolean;
  readonly hasResponse: boolean;
}

/**
 * Returns the SQL that creates the table and records its format version in the table comment. Both statements run in
 * one transaction, so the comment is not set on a table that another process has just created.
 */
export function createTableStatements(table: string): string {
  return `CREATE TABLE ${table} (
    ledger text NOT NULL, counter text NOT NULL, number bigint NOT NULL,
    request text NOT NULL, part int NOT NULL, taken_at timestamptz NOT NULL DEFAULT now(),
    state text NOT NULL DEFAULT 'Open', note text NOT NULL DEFAULT '', ${RESPONSE_COLUMNS.join(', ')},
    PRIMARY KEY (ledger, counter, number), UNIQUE (request, part));
    COMMENT ON TABLE ${table} IS '${COMMENT_PREFIX}${OLDEST_COMPATIBLE_FORMAT}'`;
}

/** Returns the SQL that upgrades a table to version 3. It changes only the catalog, however large the table is. */
export function addResponseStatement(table: string): string {
  return `ALTER TABLE ${table} ${RESPONSE_COLUMNS.map((column) => `ADD IF NOT EXISTS ${column}`).join(', ')}`;
}

/** Returns the SQL that creates the table of series. Its `counter` column matches that of the table of numbers. */
export function createSeriesStatement(table: string): string {
  return `CREATE TABLE ${table} (
    ledger text NOT NULL, counter text NOT NULL, next numeric NOT NULL, retired boolean NOT NULL,
    PRIMARY KEY (ledger, counter)) WITH (fillfactor = 70)`;
}

/** Returns one FormatRow, or fails with `undefined_table`. */
export function formatQuery(table: string): string {
  const oid = `'${table}'::regclass`;
  return `SELECT
    (SELECT description FROM pg_description WHERE objoid = ${oid} AND classoid = 'pg_class'::regclass AND objsubid = 0) AS comment,
    EXISTS (SELECT FROM pg_attribute WHERE attrelid = ${oid} AND attname = 'part') AS has_part,
    EXISTS (SELECT FROM pg_attribute WHERE attrelid = ${oid} AND attname = 'epoch') AS has_response`;
}

/** Returns the layout of `table`. Throws SLUICE_LEDGER_LATER_VERSION if this release does not support its format. */
export function layoutOf(table: string, [row]: readonly FormatRow[]): Layout {
  const declared = Number.parseInt(row?.comment?.split(COMMENT_PREFIX)[1] ?? '0', 10);
  if (declared > NUMBERS_TABLE_FORMAT) {
    const message = `Table ${table} has format version ${declared}, but this release supports versions up to ${NUMBERS_TABLE_FORMAT}. Run the release that migrated the table, or a later one.`;
    throw new CodedError(counterErrors.laterVersion, message);
  }
  return { hasPart: row?.has_part === true, hasResponse: row?.has_response === true };
}
