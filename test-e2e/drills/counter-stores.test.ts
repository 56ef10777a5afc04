import { SequenceCounter, STORE_KEY } from '@sluice/api';
import { expect } from 'vitest';
import { hostAddress } from '../../hack/local/cluster/env.ts';
import { openPort } from '../../hack/local/deploy/expose.ts';
import { startEtcd } from '../../test-harness/servers/etcd.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { runCounterLoad } from '../../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { conditionOf } from '../fixtures/cluster.ts';
import { counterOf, isReady } from '../fixtures/counter.ts';
import { drill } from '../fixtures/drill.ts';
import { countVariable } from '../fixtures/variables.ts';

const moves = countVariable('MOVES', 8, 10_000);
const NODE_PORT = 30088;
/** The values that `spec.store` cycles through. */
const stores = [
  { type: 'Postgres', postgres: { secretName: 'postgres' } },
  { type: 'Redis', redis: { secretName: 'redis' } },
  { type: 'Etcd', etcd: { secretName: 'etcd' } },
  { type: 'Lease' },
] as const;
const ledgerPlaced = (seen: SequenceCounter) => conditionOf(seen, 'LedgerPlaced')?.status;

drill('a ledger migrates through all stores while replicas are killed', ['sequence-counter'], async (context) => {
  const { client, kubectl, namespace } = context;
  await using cleanUp = new AsyncDisposableStack();
  const host = await hostAddress();
  const [postgres, redis, etcd] = await Promise.all([startPostgres(host), startRedis([], host), startEtcd(host)]);
  for (const server of [postgres, redis, etcd]) cleanUp.defer(() => server.stop());
  const urls = {
    postgres: `${postgres.url}/postgres?user=sluice&sslmode=disable`,
    redis: `${redis.url}?allowPlaintext=true`,
    etcd: `${etcd.url}?allowPlaintext=true`,
  };
  for (const [secret, url] of Object.entries(urls)) {
    await kubectl('-n', namespace, 'create', 'secret', 'generic', secret, `--from-literal=${STORE_KEY}=${url}`);
  }
  const counter = counterOf(context);
  const selector = { 'app.kubernetes.io/instance': counter.key.name };
  await openPort(client, { namespace, selector, targetPort: 'http', nodePort: NODE_PORT });
  await counter.apply({ networkPolicy: { mode: 'Disabled' } });
  const stop = cleanUp.adopt(new AbortController(), (controller) => controller.abort());
  // Throttle the clients, because they share CPUs with the cluster.
  const clients = { numbers: Number.MAX_SAFE_INTEGER, clients: 4, pauseMs: 20, signal: stop.signal };
  const load = runCounterLoad({ baseUrl: `http://127.0.0.1:${NODE_PORT}`, ...clients });

  const seconds = await context.rounds('ledger migrations', moves, async (index, step) => {
    const store = stores[index % stores.length] as (typeof stores)[number];
    step.update(`migrating the ledger to ${store.type}`);
    const startMs = performance.now();
    await client.mergePatch(SequenceCounter, counter.key, {
      spec: { store: { postgres: null, redis: null, etcd: null, ...store } },
    });
    await counter.reaches('the ledger migration has started', (seen) => ledgerPlaced(seen) === 'False');
    await kubectl(
      '-n',
      namespace,
      'delete',
      'pod',
      `${counter.pods[index % 3]}`,
      '--grace-period=0',
      '--force',
      '--ignore-not-found',
    );
    await counter.reaches(`the ledger is in ${store.type}`, (seen) => {
      return `${seen.status?.store}`.startsWith(store.type) && ledgerPlaced(seen) === 'True' && isReady(seen);
    });
    return Math.round((performance.now() - startMs) / 1_000);
  });

  stop.abort();
  const { answers, duplicates, inverted, retried, longestSilenceMs } = await load;
  // Delete the counter while its store is still running.
  await kubectl('-n', namespace, 'delete', 'seqc', '--all', '--timeout=180s');
  context.report({
    moves: seconds.length,
    crashes: seconds.length,
    answers,
    duplicates,
    inverted,
    retried,
    longestSilenceMs,
    seconds,
  });
  expect({ duplicates, inverted }).toEqual({ duplicates: 0, inverted: false });
});
