import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { recordFigures } from '../figures/record.ts';
import type { Figures } from '../load/recorder.ts';
import { runBeside, startPinned } from '../order-book/pinned-book.ts';
import { conditionsLine, trialsTable } from '../order-book/report.ts';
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

const trials: (Partial<Figures> & { readonly kind: string; readonly setup: string })[] = [];
function note(kind: string, setup: string, figures: Partial<Figures>): void {
  trials.push({ kind, setup, ...figures });
  console.error(`round ${rates(kind).length} of ${rounds}, ${kind}: ${JSON.stringify(figures)}`);
}

function rates(name: string): number[] {
  return trials.filter(({ kind }) => kind === name).map(({ perSecond = Number.NaN }) => perSecond);
}

async function measure(kind: string, setup: string, address: string): Promise<void> {
  const server = await startPinned(join(import.meta.dirname, 'server.ts'), [kind, address]);
  const [, token = ''] = server.greeting.trim().split(' ');
  const load: CounterLoad = { port: server.port, connections, seconds, rate: 0, token };
  const program = kind.endsWith('client') ? 'client-load' : 'load';
  note(kind, setup, await runBeside<Figures>(`../sequence-counter/${program}.ts`, load));
  await server.stop();
}

for (let round = 1; round <= rounds; round++) {
  for (const [kind, setup, store] of servers) {
    await measure(kind, setup, addresses[store]);
    if (PEER && kind === 'sluice-client') note('peer', PEER_NAME, { perSecond: Number(await run(PEER, [])) });
  }
  for (const [kind, setup, runLoad] of raw) note(kind, setup, { perSecond: await runLoad() });
}
await Promise.all(Object.values(stores).map((store) => store.stop()));

const table = trialsTable(trials, {
  'Numbers per second': ({ perSecond }) => perSecond,
  'p50 ms': ({ p50 }) => p50,
  'p99 ms': ({ p99 }) => p99,
  Failed: ({ failed }) => failed,
});
console.log(`${conditions}\n\n${table}`);
await recordFigures('bench-counter', {
  toRedis: { ours: rates('sluice-token'), peer: rates('redis') },
  toNextval: { ours: rates('sluice-token'), peer: rates('nextval') },
  client: { ours: rates('sluice-client') },
  gapless: { ours: rates('sluice-gapless'), peer: rates('update') },
  gaplessClient: { ours: rates('sluice-gapless-client'), peer: rates('raw-update') },
});
