/**
 * `make counter-stores`: the ledger of a SequenceCounter on the kind cluster goes from store to store while clients take numbers, and loses a replica
 * during each move. Prints one line of JSON at its end, and exits with 1 when a number came twice or out of order.
 */
import { parseArgs } from 'node:util';
import { SequenceCounter, STORE_KEY } from '@sluice/api';
import { Pod } from '@sluice/runtime';
import { type CounterLoadFigures, runCounterLoad } from '../../workloads/sequence-counter/load/run-counter-load.ts';
import { startEtcd } from '../brokers/etcd.ts';
import { startPostgres } from '../brokers/postgres.ts';
import { startRedis } from '../brokers/redis.ts';
import { hostAddress } from '../cluster/env.ts';
import { openPort } from '../deploy/expose.ts';
import { countOf } from '../deploy/ground.ts';
import { during } from '../screen/screen.ts';
import { CounterGround, isReady, NAME, statusOf } from './counter-ground.ts';

const { values } = parseArgs({ options: { moves: { type: 'string', default: '8' } } });
const moves = countOf('moves', values.moves, 10_000);
const NODE_PORT = 30088;

/** What `spec.store` goes through, by turns. */
const stores = [
  { type: 'Postgres', postgres: { secretName: 'postgres' } },
  { type: 'Redis', redis: { secretName: 'redis' } },
  { type: 'Etcd', etcd: { secretName: 'etcd' } },
  { type: 'Lease' },
] as const;

async function send({ client, namespace }: CounterGround, store: (typeof stores)[number]): Promise<void> {
  const none = { postgres: null, redis: null, etcd: null };
  await client.mergePatch(SequenceCounter, { namespace, name: NAME }, { spec: { store: { ...none, ...store } } });
}

/** As a node that fails does. */
async function killOne({ client, namespace }: CounterGround, number: number): Promise<void> {
  const key = { namespace, name: `${NAME}-${number % 3}` };
  const uid = (await client.get(Pod, key))?.metadata.uid;
  if (uid !== undefined) await client.delete(Pod, key, { preconditions: { uid }, gracePeriodSeconds: 0 });
}

const ground = await CounterGround.prepare('counter-move');
const { screen, client, kubectl, namespace } = ground;
const host = await hostAddress();
const servers = await during(screen, 'Postgres, Redis and etcd', () => {
  return Promise.all([startPostgres(host), startRedis([], host), startEtcd(host)]);
});
const over = new AbortController();
let figures: CounterLoadFigures;
const seconds: number[] = [];
try {
  const [postgres, redis, etcd] = servers;
  const urls = { postgres: `${postgres.url}/postgres?user=sluice`, redis: redis.url, etcd: etcd.url };
  for (const [secret, url] of Object.entries(urls)) {
    await kubectl('-n', namespace, 'create', 'secret', 'generic', secret, `--from-literal=${STORE_KEY}=${url}`);
  }
  await during(screen, 'counter', async () => {
    await ground.apply({ networkPolicy: { mode: 'Disabled' } });
    const selector = { 'app.kubernetes.io/instance': NAME };
    await openPort(client, { namespace, selector, targetPort: 'http', nodePort: NODE_PORT });
    await ground.reaches('Ready', isReady);
  });
  const load = runCounterLoad({
    baseUrl: `http://127.0.0.1:${NODE_PORT}`,
    numbers: Number.MAX_SAFE_INTEGER,
    clients: 4,
    // The cluster shares the processors with them.
    pauseMs: 20,
    signal: over.signal,
  });
  await during(screen, 'moves', async (step) => {
    for (let number = 0; number < moves; number++) {
      const store = stores[number % stores.length] as (typeof stores)[number];
      step.update(`${number} of ${moves}, now to ${store.type}`);
      const begun = performance.now();
      await send(ground, store);
      await ground.reaches('on its way', (seen) => statusOf(seen, 'LedgerPlaced') === 'False');
      await killOne(ground, number);
      await ground.reaches(`in ${store.type}`, (seen) => {
        const { store: now = '' } = seen.status ?? {};
        return now.startsWith(store.type) && statusOf(seen, 'LedgerPlaced') === 'True' && isReady(seen);
      });
      seconds.push(Math.round((performance.now() - begun) / 1_000));
    }
  });
  over.abort();
  figures = await load;
  await ground.end();
} finally {
  over.abort();
  await Promise.all(servers.map((server) => server.stop()));
}
const { answers, duplicates, inverted, retried, longestSilenceMs } = figures;
console.log(
  JSON.stringify({ moves, crashes: moves, answers, duplicates, inverted, retried, longestSilenceMs, seconds }),
);
process.exitCode = duplicates > 0 || inverted ? 1 : 0;
