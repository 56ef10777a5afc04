import type { Query } from '../store/query.ts';
import { ARCHIVED_SUMS, type Entry, RETAINED_ENTRIES } from './entries.ts';

/** A balance according to the order book. The account is escaped as by `storedAccount`. */
export type BookBalance = Readonly<Record<'account' | 'asset' | 'available' | 'held', string>>;

/** An entry whose balance is not the previous balance plus its amount. */
export interface BrokenEntry extends Pick<Entry, 'command' | 'row_id' | 'type' | 'transfer_id' | 'amount'> {
  /** By how much the reported balance changed. */
  readonly change: string;
}

/** A balance that the history does not fully explain. */
export interface Finding {
  readonly account: string;
  readonly asset: string;
  /** Decimal strings without trailing zeros. */
  readonly in_book: string;
  readonly in_history: string;
  /** False if the balance only changed in commands that the history is known to lack. */
  readonly differs: boolean;
  readonly broken: readonly BrokenEntry[] | null;
}

/** The ranges of commands whose entries are missing. Opening balances replace everything before them. */
const MISSING = `SELECT first, last FROM (
    SELECT first, last FROM history.gaps WHERE kind = 'commands'
    UNION ALL SELECT 1, max(entries_after) FROM history.state) AS ranges
  WHERE last >= coalesce((SELECT min(command) FROM history.transfers WHERE transfer_id IS NULL), 1)`;

const COLUMNS = 'account, asset, command, row_id, part, type, transfer_id, amount, balance';

/**
 * Adds up the entries of every balance up to command `sequence`, and compares the sums with `balances`. It also checks
 * each entry against the balance before it, which locates a changed or missing row. Across missing commands, the sum
 * continues from the next reported balance.
 */
export function findDifferences(query: Query, sequence: number, balances: readonly BookBalance[]): Promise<Finding[]> {
  return query(
    `WITH missing AS MATERIALIZED (${MISSING}),
     entries AS (
       SELECT ${COLUMNS} FROM (${RETAINED_ENTRIES.join(' UNION ALL ')}) AS retained WHERE command <= $1
       UNION ALL SELECT account, asset, 0, 0, 0, 'archived', NULL, amount, amount FROM (${ARCHIVED_SUMS}) AS sums),
     steps AS (
       SELECT *, balance - coalesce(lag(balance) OVER own, 0) AS change, coalesce(lag(command) OVER own, 0) AS previous
       FROM entries WINDOW own AS (PARTITION BY account, asset ORDER BY command, row_id, part)),
     judged AS (
       SELECT *, CASE WHEN change = amount THEN 'right'
         WHEN EXISTS (SELECT FROM missing WHERE first <= command AND last >= previous) THEN 'bridged'
         ELSE 'broken' END AS verdict FROM steps),
     rebuilt AS (
       SELECT account, asset, sum(CASE verdict WHEN 'bridged' THEN change ELSE amount END) AS total,
         max(command) AS command, bool_or(verdict = 'bridged') AS is_bridged,
         json_agg(json_build_object('command', command, 'row_id', row_id, 'type', type, 'transfer_id', transfer_id,
           'amount', trim_scale(amount)::text, 'change', trim_scale(change)::text)) FILTER (WHERE verdict = 'broken') AS broken
       FROM judged GROUP BY 1, 2),
     compared AS (
       SELECT account, asset, coalesce(command, 0) AS command, is_bridged, broken,
         trim_scale(coalesce(available + held, 0)) AS in_book, trim_scale(coalesce(total, 0)) AS in_history
       FROM rebuilt FULL JOIN json_to_recordset($2) AS book (account text, asset text, available numeric, held numeric)
         USING (account, asset))
     SELECT account, asset, in_book, in_history, broken, broken IS NOT NULL
       OR (in_book <> in_history AND NOT EXISTS (SELECT FROM missing WHERE first <= $1 AND last >= command)) AS differs
     FROM compared WHERE in_book <> in_history OR is_bridged OR broken IS NOT NULL
     ORDER BY account COLLATE "C", asset COLLATE "C"`,
    sequence,
    JSON.stringify(balances),
  );
}
