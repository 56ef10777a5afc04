import { once } from 'node:events';
import { join } from 'node:path';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { recordFigures } from '../figures/record.ts';
import type { Figures } from '../load/recorder.ts';
import { bundled } from '../order-book/bundled.ts';
import { firstLine, pinned } from '../order-book/one-core.ts';
import { compareSetups } from '../order-book/report.ts';
import type { CounterLoad } from './load.ts';

const rounds = Number(process.env.ROUNDS || 3);
const seconds = 4;
const connections = 64;

const [postgres, redis] = [await startPostgres(), await startRedis()];
const database = `${postgres.url}/postgres?user=sluice`;

/** `kind` is the first argument of server.ts. The server has the first core, and the load generator the second. */
async function measure(kind: string, address = ''): Promise<Partial<Figures>> {
  const server = pinned(0, await bundled(join(import.meta.dirname, 'server.ts'), [kind, address]));
  const [port, token = ''] = (await firstLine(server)).trim().split(' ');
  const load: CounterLoad = { port: Number(port), connections, seconds, rate: 0, token };
  const program = join(import.meta.dirname, kind.endsWith('client') ? 'client-load.ts' : 'load.ts');
  const command = [process.execPath, program, JSON.stringify(load)];
  const figures = JSON.parse(await firstLine(pinned(1, { command, env: process.env })));
  server.kill('SIGTERM');
  await once(server, 'exit');
  return figures;
}

const setups = {
  'Sluice, with a bearer token': () => measure('sluice-token'),
  'Redis `INCR`': () => measure('redis', redis.url),
  'Sluice, TypeScript client with 4,000 callers and a token': () => measure('sluice-client'),
  'PostgreSQL `nextval`': () => measure('nextval', database),
  'Sluice `Gapless` on PostgreSQL': () => measure('sluice-gapless', database),
  'PostgreSQL, one `UPDATE` per number': () => measure('update', database),
};
const results = await compareSetups(setups, rounds, {
  'Numbers per second': ({ perSecond }) => perSecond,
  'p50 ms': ({ p50 }) => p50,
  'p99 ms': ({ p99 }) => p99,
  Failed: ({ failed }) => failed,
});
await Promise.all([postgres.stop(), redis.stop()]);

function rates(name: keyof typeof setups): number[] {
  return (results[name] ?? []).map(({ perSecond = Number.NaN }) => perSecond);
}

const ours = rates('Sluice, with a bearer token');
await recordFigures('counter', {
  toRedis: { ours, peer: rates('Redis `INCR`') },
  toNextval: { ours, peer: rates('PostgreSQL `nextval`') },
  client: { ours: rates('Sluice, TypeScript client with 4,000 callers and a token') },
  gapless: { ours: rates('Sluice `Gapless` on PostgreSQL'), peer: rates('PostgreSQL, one `UPDATE` per number') },
});
