import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { redisCommand } from '../../hack/local/cluster/from-source/redis.ts';
import { postgresProgram } from '../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../test-harness/servers/server.ts';

// Benchmarks Redis and PostgreSQL without HTTP, using their own load generators. Both functions resolve to numbers per
// second.

export async function rawRedis({ port }: BrokerServer, connections: number): Promise<number> {
  const [env = '', ...command] = redisCommand().map((word) => word.replace(/redis-server$/, 'redis-benchmark'));
  const flags = ['-p', String(port), '-c', String(connections), '-n', '300000', '-t', 'incr', '--csv'];
  return Number(/"INCR","([\d.]+)"/.exec(await run(env, [...command, ...flags]))?.[1]);
}

export async function rawPostgres(
  server: BrokerServer,
  connections: number,
  seconds: number,
  sql: string,
): Promise<number> {
  const script = join(server.directory, 'script.sql');
  await writeFile(script, sql);
  const flags = ['-n', '-M', 'prepared', '-c', String(connections), '-T', String(seconds), '-f', script];
  const report = await run(postgresProgram('pgbench'), [...flags, `${server.url}/postgres?user=sluice`]);
  return Number(/tps = ([\d.]+)/.exec(report)?.[1]);
}
