import { escapeIdentifier } from 'pg';
import type { Query } from './query.ts';

const WEEK_MS = 7 * 86_400_000;
export const PARTITIONED = ['trades', 'fills', 'orders'] as const;

/**
 * Each partitioned table has a partition with these bounds, named `<table>_<suffix>`. Partitions are weekly, because
 * every query by ID has to plan and lock all of them.
 */
export interface Partition {
  readonly start_ms: number;
  readonly end_ms: number;
  readonly suffix: string;
}

/** Serializes the rare changes that concern all shards, until the end of the transaction. */
export async function lockCatalog(query: Query): Promise<void> {
  await query("SELECT pg_advisory_xact_lock('history.state'::regclass::oid::bigint)");
}

/** Creates the missing partitions for these times. Attaching a partition blocks neither readers nor writers. */
export async function addPartitions(query: Query, timesMs: Iterable<number>): Promise<void> {
  const weeks = new Set<number>();
  for (const timeMs of timesMs) weeks.add(timeMs - (timeMs % WEEK_MS));
  const missing = (): Promise<{ week: number }[]> =>
    query(
      `SELECT week FROM unnest($1::bigint[]) AS week
       WHERE NOT EXISTS (SELECT FROM history.partitions WHERE start_ms <= week AND week < end_ms)`,
      [...weeks],
    );
  if (weeks.size === 0 || (await missing()).length === 0) return;
  await lockCatalog(query);
  for (const { week } of await missing()) {
    const suffix = new Date(week).toISOString().replace(/T.*/, '').replaceAll(/\D/g, '');
    for (const table of PARTITIONED) {
      await query(`CREATE TABLE history.${table}_${suffix} (LIKE history.${table});
        ALTER TABLE history.${table}_${suffix} REPLICA IDENTITY FULL;
        ALTER TABLE history.${table} ATTACH PARTITION history.${table}_${suffix} FOR VALUES FROM (${week}) TO (${week + WEEK_MS})`);
    }
    await query('INSERT INTO history.partitions VALUES ($1, $2, $3)', week + WEEK_MS, week, suffix);
  }
}

/**
 * Gives the partitioned tables and their partitions a replica identity, unless they have one. They have no primary key,
 * and PostgreSQL refuses to update or delete the rows of a published table that has neither.
 */
export async function ensureReplicaIdentity(query: Query): Promise<void> {
  const tables = await query<{ name: string }>(
    `SELECT relname AS name
     FROM unnest(ARRAY[${PARTITIONED.map((table) => `'history.${table}'`)}]::regclass[]) AS parent,
       pg_partition_tree(parent) JOIN pg_class ON pg_class.oid = relid
     WHERE relreplident = 'd' AND pg_has_role(relowner, 'USAGE')
       AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = relid AND indisprimary)`,
  );
  for (const { name } of tables) await query(`ALTER TABLE history.${escapeIdentifier(name)} REPLICA IDENTITY FULL`);
}
