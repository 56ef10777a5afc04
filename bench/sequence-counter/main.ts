import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { startPostgres } from '../../hack/test/servers/postgres.ts';
import { startRedis } from '../../hack/test/servers/redis.ts';
import { median } from '../../hack/test/statistics/statistics.ts';
import { type Figures, WARM_UP_SECONDS } from '../load/recorder.ts';
import { conditionsLine, ratiosText, writeSection } from '../order-book/page.ts';
import { runBeside, startPinned } from '../order-book/pinned-book.ts';
import type { CounterLoad } from './load.ts';
import { rawPostgres, rawRedis } from './raw.ts';

const rounds = Number(process.env.ROUNDS || 3);
const TURNS = 5 * rounds;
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

/** These servers are also measured in an open loop, at a percentage of their own peak throughput. */
const openLoops = ['sluice-token', 'redis', 'nextval'].flatMap((kind) =>
  [50, 80].map((percent) => ({ kind, percent })),
);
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

async function start(kind: string, address: string) {
  const server = await startPinned(join(import.meta.dirname, 'server.ts'), [kind, address]);
  const [, token = ''] = server.greeting.trim().split(' ');
  const load: CounterLoad = { port: server.port, connections, seconds, rate: 0, token };
  const program = `../sequence-counter/${kind.endsWith('client') ? 'client-load' : 'load'}.ts`;
  return {
    stop: server.stop,
    runLoad: (change: Partial<CounterLoad> = {}) => runBeside<Figures>(program, { ...load, ...change }),
  };
}

/**
 * Compares servers in short alternating turns, because on a shared machine speed varies more between rounds than
 * between servers. Resolves to one table cell for each of `ours`: the median and range of its throughput relative to
 * `theirs` in the same turn.
 */
async function inTurns(theirs: string, ours: readonly string[], address: string, load: Partial<CounterLoad> = {}) {
  const kinds = [theirs, ...ours];
  const all = [];
  for (const kind of kinds) all.push(await start(kind, address));
  for (const { runLoad } of all) await runLoad({ ...load, seconds: 1 });
  const turns: number[][] = [];
  while (turns.length < TURNS) {
    const rates: number[] = [];
    for (const { runLoad } of all) rates.push((await runLoad({ ...load, seconds: 1, warmUpSeconds: 1 })).perSecond);
    console.error(`turn ${turns.push(rates)} of ${TURNS}, ${kinds.join(', ')}: ${rates.join(', ')}`);
  }
  for (const { stop } of all) await stop();
  return ours.map((_, index) => ratiosText(turns.map(([base = 0, ...others]) => (others[index] ?? 0) / base)));
}

async function measure(kind: string, address: string): Promise<void> {
  const server = await start(kind, address);
  const peak = await server.runLoad();
  note(kind, peak);
  for (const { percent } of openLoops.filter((loop) => loop.kind === kind)) {
    const steady = { rate: (peak.perSecond * percent) / 100, warmUpSeconds: 2 };
    note(`${kind} ${percent}`, await server.runLoad(steady));
  }
  await server.stop();
}

const [tokenToRedis] = await inTurns('redis', ['sluice-token'], addresses.redis);
const [gapless, fromMemory] = await inTurns('update', ['sluice-gapless', 'sluice'], addresses.postgres);
const [gaplessOfMany] = await inTurns('update', ['sluice-gapless'], addresses.postgres, { connections: 256 });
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
const nameOf = (kind: string) => servers.find(([one]) => one === kind)?.[1];
const ratio = (one: string, other: string): string => (perSecond(one) / perSecond(other)).toFixed(2);
const section = `${conditions}

Each figure is the median of ${rounds} interleaved rounds of ${seconds} s after ${WARM_UP_SECONDS} s of warm-up. Every source of numbers serves \`POST /v1/next\` through
the same HTTP service on one core. The client runs on the other core and uses ${connections} keep-alive connections over raw sockets. Redis and
PostgreSQL share both cores. Each request returns one number, except with the TypeScript client, which batches its callers. Responses
from Sluice and Redis are sent in batches per event loop iteration. The Snowflake generator responds one at a time, which is slower.

| Source | Numbers per second | p50 ms | p99 ms | Failed |
|---|--:|--:|--:|--:|
${servers.map(([kind, name]) => row(kind, name)).join('\n')}

Open loop, at a percentage of the peak throughput of each source:

| Source | Numbers per second | p50 ms | p99 ms | Failed |
|---|--:|--:|--:|--:|
${openLoops.map(({ kind, percent }) => row(`${kind} ${percent}`, `${nameOf(kind)}: ${percent}%`)).join('\n')}

The stores without HTTP, with one number per round trip:

| Source | Numbers per second |
|---|--:|
${raw.map(([kind, name]) => `| ${name} | ${perSecond(kind)} |`).join('\n')}

Throughput ratios. In the rows with turns, the servers alternate for one second each, and the result is the median (range) of the ratios.

| Comparison | Result | Target |
|---|--:|--:|
| Sluice with a token, relative to Redis without one | ${ratio('sluice-token', 'redis')} | 1.2 |
| Sluice with a token, relative to Redis without one, in ${TURNS} turns | ${tokenToRedis} | 1.2 |
| \`Gapless\` relative to one \`UPDATE\` per number, both over HTTP | ${ratio('sluice-gapless', 'update')} | 10 |
| \`Gapless\` relative to one \`UPDATE\` per number, in ${TURNS} turns | ${gapless} | 10 |
| \`Gapless\` relative to one \`UPDATE\` per number, in turns with 256 connections | ${gaplessOfMany} | 10 |
| Control: reserved numbers (HTTP cost only) relative to one \`UPDATE\` per number, in ${TURNS} turns with ${connections} connections | ${fromMemory} | |
| \`Gapless\` with the TypeScript client, relative to one \`UPDATE\` per number without HTTP | ${ratio('sluice-gapless-client', 'raw-update')} | 10 |
| TypeScript client, million numbers per second | ${(perSecond('sluice-client') / 1e6).toFixed(2)} | 2, or 3 times the client of TiKV's timestamp service, the Placement Driver (PD) |
${PEER ? `| TypeScript client, relative to ${PEER_NAME}, which reaches ${perSecond('peer')} | ${ratio('sluice-client', 'peer')} | 3 |\n` : ''}`;
console.log(section);
if (process.env.WRITE === '1') await writeSection('counter', section);
