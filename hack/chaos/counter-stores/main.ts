/**
 * `make counter-stores`: moves the ledger of a SequenceCounter on the kind cluster from store to store while clients
 * request numbers, and kills a replica during each move. Prints one line of JSON when it finishes, and exits with 1 if
 * a number was issued twice or out of order.
 */
import { parseArgs } from 'node:util';
import { SequenceCounter, STORE_KEY } from '@sluice/api';
import { Pod } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { type CounterLoadFigures, runCounterLoad } from '../../../workloads/sequence-counter/load/run-counter-load.ts';
import { hostAddress } from '../../local/cluster/env.ts';
import { openPort } from '../../local/deploy/expose.ts';
import { countOf } from '../../test/flags.ts';
import { startEtcd } from '../../test/servers/etcd.ts';
import { startPostgres } from '../../test/servers/postgres.ts';
import { startRedis } from '../../test/servers/redis.ts';
import { CounterEnvironment, isReady, NAME, statusOf } from './counter-environment.ts';

const { values } = parseArgs({ options: { moves: { type: 'string', default: '8' } } });
const moves = countOf('moves', values.moves, 10_000);
const NODE_PORT = 30088;

/** The values that `spec.store` cycles through. */
const stores = [
  { type: 'Postgres', postgres: { secretName: 'postgres' } },
  { type: 'Redis', redis: { secretName: 'redis' } },
  { type: 'Etcd', etcd: { secretName: 'etcd' } },
  { type: 'Lease' },
] as const;

async function send({ client, namespace }: CounterEnvironment, store: (typeof stores)[number]): Promise<void> {
  const none = { postgres: null, redis: null, etcd: null };
  await client.mergePatch(SequenceCounter, { namespace, name: NAME }, { spec: { store: { ...none, ...store } } });
}

/** Deletes one pod without a grace period, to simulate a node failure. */
async function killOne({ client, namespace }: CounterEnvironment, number: number): Promise<void> {
  const key = { namespace, name: `${NAME}-${number % 3}` };
  const uid = (await client.get(Pod, key))?.metadata.uid;
  if (uid !== undefined) await client.delete(Pod, key, { preconditions: { uid }, gracePeriodSeconds: 0 });
}

const environment = await CounterEnvironment.prepare('counter-move');
const { screen, client, kubectl, namespace } = environment;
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
    await environment.apply({ networkPolicy: { mode: 'Disabled' } });
    const selector = { 'app.kubernetes.io/instance': NAME };
    await openPort(client, { namespace, selector, targetPort: 'http', nodePort: NODE_PORT });
    await environment.reaches('Ready', isReady);
  });
  const load = runCounterLoad({
    baseUrl: `http://127.0.0.1:${NODE_PORT}`,
    numbers: Number.MAX_SAFE_INTEGER,
    clients: 4,
    // Throttle the clients, because they share CPUs with the cluster.
    pauseMs: 20,
    signal: over.signal,
  });
  await during(screen, 'ledger migrations', async (step) => {
    for (let number = 0; number < moves; number++) {
      const store = stores[number % stores.length] as (typeof stores)[number];
      step.update(`${number} of ${moves} done; migrating the ledger to ${store.type}`);
      const begun = performance.now();
      await send(environment, store);
      await environment.reaches(
        'the ledger migration has started',
        (seen) => statusOf(seen, 'LedgerPlaced') === 'False',
      );
      await killOne(environment, number);
      await environment.reaches(`the ledger is in ${store.type}`, (seen) => {
        const { store: now = '' } = seen.status ?? {};
        return now.startsWith(store.type) && statusOf(seen, 'LedgerPlaced') === 'True' && isReady(seen);
      });
      seconds.push(Math.round((performance.now() - begun) / 1_000));
    }
  });
  over.abort();
  figures = await load;
  await environment.end();
} finally {
  over.abort();
  await Promise.all(servers.map((server) => server.stop()));
}
const { answers, duplicates, inverted, retried, longestSilenceMs } = figures;
console.log(
  JSON.stringify({ moves, crashes: moves, answers, duplicates, inverted, retried, longestSilenceMs, seconds }),
);
process.exitCode = duplicates > 0 || inverted ? 1 : 0;
