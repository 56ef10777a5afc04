import { IS_CLOSED } from '../store/orders.ts';
import { addPartitions, PARTITIONED, type Partition } from '../store/partitions.ts';
import type { Query } from '../store/query.ts';
import { readStatus } from '../store/status.ts';

/** Dropping a partition waits for the queries on its table, and new ones wait behind it. */
const LOCK_TIMEOUT_MS = 2_000;

/**
 * Drops the oldest partitions if they end before `beforeMs` and all their rows are archived. The caller must have locked
 * all shards. Resolves to whether they were dropped.
 */
export async function dropOldestPartitions(query: Query, beforeMs: number): Promise<boolean> {
  const [oldest] = await query<Partition>('SELECT * FROM history.partitions ORDER BY end_ms LIMIT 1');
  if (oldest === undefined || oldest.end_ms > beforeMs) return false;
  const { end_ms, suffix } = oldest;
  const { archived } = await readStatus(query);
  for (const table of PARTITIONED) {
    const statement = `SELECT FROM history.${table}_${suffix} WHERE id > $1 AND ${table === 'orders' ? IS_CLOSED : true} LIMIT 1`;
    if ((await query(statement, archived[table]?.last ?? 0)).length > 0) return false;
  }
  // The orders that were open at the end of the week move to the next one.
  const stillOpen = `time_ms < $1 AND status = 'open' AND NOT EXISTS (SELECT FROM history.orders AS later
    WHERE (later.account, later.order_id) = (orders.account, orders.order_id) AND later.id > orders.id AND later.time_ms < $1)`;
  if ((await query(`SELECT FROM history.orders WHERE ${stillOpen} LIMIT 1`, end_ms)).length > 0) {
    await addPartitions(query, [end_ms]);
    await query(`UPDATE history.orders SET time_ms = $1 WHERE ${stillOpen}`, end_ms);
  }
  await query(
    `UPDATE history.state SET rewind_limit = greatest(rewind_limit, (SELECT max(command) FROM history.orders_${suffix}))`,
  );
  await query('DELETE FROM history.partitions WHERE end_ms = $1', end_ms);
  await query(`SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS};
    DROP TABLE ${PARTITIONED.map((table) => `history.${table}_${suffix}`)}`);
  return true;
}
