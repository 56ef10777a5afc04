import { isDeepStrictEqual } from 'node:util';
import { eventually } from '@sluice/runtime/clock';
import { Client } from 'pg';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';

export function urlOf({ url }: BrokerServer): string {
  return `${url}/postgres?user=sluice`;
}

/** Runs SQL on a new connection, without product code. */
export async function rowsOf(server: BrokerServer, sql: string): Promise<unknown[]> {
  const client = new Client(urlOf(server));
  await client.connect();
  return (await client.query(sql).finally(() => client.end())).rows;
}

/** Changes the server's configuration, and waits until new sessions have it. */
export async function configure(server: BrokerServer, settings: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, value] of Object.entries(settings)) await rowsOf(server, `ALTER SYSTEM SET ${name} = '${value}'`);
  await rowsOf(server, 'SELECT pg_reload_conf()');
  const columns = Object.keys(settings).map((name) => `current_setting('${name}') AS ${name}`);
  await eventually('PostgreSQL has reloaded its configuration', { limitMs: 30_000, everyMs: 20 }, async () =>
    isDeepStrictEqual(await rowsOf(server, `SELECT ${columns}`), [settings]),
  );
}
