import { CodedError } from '@sluice/kit';
import { historyErrors } from '../errors.ts';
import { PARTITIONED } from './partitions.ts';
import type { Query } from './query.ts';

// The migration from format 1 replaces tables. PostgreSQL binds an object to a table and not to its name, so a user's
// view, trigger, policy or publication would stay with the earlier table and miss the later rows.

/** Rejects with SLUICE_HISTORY_DEPENDENT_OBJECTS if a user's object depends on a table that the migration replaces. */
export async function refuseDependents(query: Query): Promise<void> {
  const names = await dependentsOf(query, [...PARTITIONED, 'positions']);
  if (names.length === 0) return;
  const message = `The migration replaces the tables trades, fills, orders and positions, and these objects depend on them: ${names.join(', ')}. Nothing was changed. Drop the objects, and create them again after the migration.`;
  throw new CodedError(historyErrors.dependentObjects, message);
}

/** Describes the objects, such as "view reports.volume". It omits indexes, and what a partition has from its parent. */
async function dependentsOf(query: Query, tables: readonly string[]): Promise<string[]> {
  const rows = await query<{ name: string }>(
    `SELECT DISTINCT replace(pg_describe_object(classid, objid, 0), 'rule _RETURN on ', '') AS name
     FROM pg_depend AS own
     WHERE refclassid = 'pg_class'::regclass AND refobjid IN (${tables.map((table) => `to_regclass('history.${table}')`)})
       AND (classid = ANY('{pg_rewrite,pg_proc,pg_trigger,pg_policy,pg_publication_rel}'::regclass[])
         OR classid = 'pg_constraint'::regclass AND objid IN (SELECT oid FROM pg_constraint WHERE contype = 'f'))
       AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (own.classid, own.objid) AND deptype = 'P')
     ORDER BY 1`,
  );
  return rows.map(({ name }) => name);
}
