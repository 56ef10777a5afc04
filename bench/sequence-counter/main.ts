import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { median } from '../../test-harness/statistics/statistics.ts';
import { recordFigures } from '../figures/record.ts';
import { type Figures, WARM_UP_SECONDS } from '../load/recorder.ts';
import { runBeside, startPinned } from '../order-book/pinned-book.ts';
import { conditionsLine } from '../order-book/report.ts';
import type { CounterLoad } from './load.ts';
import { rawPostgres, rawRedis } from './raw.ts';

const rounds = Number(process.env.ROUNDS || 3);
const seconds = 4;
const connections = 64;
/**
 * PEER is a program that benchmarks another service's client and prints its numbers per second. See bench/README.md.
 */
const { PEER, PEER_NAME = 'the client of another service' } = process.env;

/** The servers to compare. Each entry starts with the first argument of server.ts. */
const servers = [
  ['sluice', 'Sluice, ledger in a file', 'none'],
  ['sluice-token', 'Sluice, with a bearer token', 'none'],
  ['redis', 'Redis `INCR`', 'redis'],
  ['snowflake', 'Snowflake IDs (clock only, no store)', 'none'],
  ['sluice-client', 'Sluice, TypeScript client with 4,000 callers and a token', 'none'],
  ['nextval', 'PostgreSQL `nextval`', 'postgres'],
  ['sluice-gapless', 'Sluice `Gapless` on PostgreSQL', 'postgres'],
  ['sluice-gapless-client', 'Sluice `Gapless`, TypeScript client with 4,000 callers', 'postgres'],
  ['update', 'PostgreSQL, one `UPDATE` per number', 'postgres'],
] as const;

const conditions = await conditionsLine();
const stores = { postgres: await startPostgres(), redis: await startRedis() };
const addresses = {
  none: '',
  redis: stores.redis.url,
  postgres: `${stores.postgres.url}/postgres?user=sluice`,
};

/** Benchmarks of the stores without HTTP. They must run after the servers, which create the sequence and the table. */
const raw = [
  ['raw-redis', 'Redis `INCR`, `redis-benchmark`', () => rawRedis(stores.redis, connections)],
  [
    'raw-nextval',
    'PostgreSQL `nextval`, `pgbench`',
    () => rawPostgres(stores.postgres, 16, seconds, "SELECT nextval('bench_sequence')"),
  ],
  // Use only two connections for the `UPDATE` benchmark, because more would just wait for the row lock.
  [
    'raw-update',
    'PostgreSQL, one `UPDATE` per number, `pgbench`',
    () => rawPostgres(stores.postgres, 2, seconds, 'UPDATE bench_row SET n = n + 1 RETURNING n'),
  ],
] as const;

const measured = new Map<string, Partial<Figures>[]>();
function note(key: string, figures: Partial<Figures>): void {
  const all = [...(measured.get(key) ?? []), figures];
  measured.set(key, all);
  console.error(`round ${all.length} of ${rounds}, ${key}: ${JSON.stringify(figures)}`);
}

async function measure(kind: string, address: string): Promise<void> {
  const server = await startPinned(join(import.meta.dirname, 'server.ts'), [kind, address]);
  const [, token = ''] = server.greeting.trim().split(' ');
  const load: CounterLoad = { port: server.port, connections, seconds, rate: 0, token };
  note(
    kind,
    await runBeside<Figures>(`../sequence-counter/${kind.endsWith('client') ? 'client-load' : 'load'}.ts`, load),
  );
  await server.stop();
}

for (let round = 1; round <= rounds; round++) {
  for (const [kind, , store] of servers) {
    await measure(kind, addresses[store]);
    if (PEER && kind === 'sluice-client') note('peer', { perSecond: Number(await run(PEER, [])) });
  }
  for (const [kind, , runLoad] of raw) note(kind, { perSecond: await runLoad() });
}
await Promise.all(Object.values(stores).map((store) => store.stop()));

const allOf = (key: string, figure: keyof Figures): number[] =>
  (measured.get(key) ?? []).map((one) => one[figure] ?? Number.NaN);
const perSecond = (key: string): number => Math.round(median(allOf(key, 'perSecond')));
function row(key: string, name: string): string {
  const times = (['p50', 'p99'] as const)
    .map((time) => median(allOf(key, time)))
    .map((ms) => (Number.isNaN(ms) ? '' : ms.toFixed(2)));
  const failed = allOf(key, 'failed').reduce((sum, count) => sum + count, 0);
  return `| ${[name, perSecond(key), ...times, failed].join(' | ')} |`;
}
const section = `${conditions}

Each figure is the median of ${rounds} interleaved rounds of ${seconds} s after ${WARM_UP_SECONDS} s of warm-up. Every source of numbers serves \`POST /v1/next\` through
the same HTTP service on one core. The client runs on the other core and uses ${connections} keep-alive connections over raw sockets. Redis and
PostgreSQL share both cores. Each request returns one number, except with the TypeScript client, which batches its callers. Responses
from Sluice and Redis are sent in batches per event loop iteration. The Snowflake generator responds one at a time, which is slower.

| Source | Numbers per second | p50 ms | p99 ms | Failed |
|---|--:|--:|--:|--:|
${servers.map(([kind, name]) => row(kind, name)).join('\n')}

The stores without HTTP, with one number per round trip:

| Source | Numbers per second |
|---|--:|
${raw.map(([kind, name]) => `| ${name} | ${perSecond(kind)} |`).join('\n')}
${PEER ? `| ${PEER_NAME} | ${perSecond('peer')} |` : ''}`;
console.log(section);
const rates = (key: string): number[] => allOf(key, 'perSecond');
await recordFigures('bench-counter', {
  toRedis: { ours: rates('sluice-token'), peer: rates('redis') },
  toNextval: { ours: rates('sluice-token'), peer: rates('nextval') },
  client: { ours: rates('sluice-client') },
  gapless: { ours: rates('sluice-gapless'), peer: rates('update') },
  gaplessClient: { ours: rates('sluice-gapless-client'), peer: rates('raw-update') },
});
