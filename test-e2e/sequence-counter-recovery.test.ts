import { SequenceCounter, type SequenceCounterSpec, STORE_KEY } from '@sluice/api';
import { ADVANCE_KEY, ADVANCE_REASON_KEY } from '@sluice/contract';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { hostAddress } from '../hack/local/cluster/env.ts';
import { openPort } from '../hack/local/deploy/expose.ts';
import { OPERATOR_NAMESPACE } from '../hack/local/deploy/operator.ts';
import { startPostgres } from '../test-harness/servers/postgres.ts';
import { startRedis } from '../test-harness/servers/redis.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { runCounterLoad } from '../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';
import { applyCounter, isReady } from './fixtures/counter.ts';

// These tests lose or change what a SequenceCounter depends on, and check its numbers on the client side.

const NODE_PORT = 30088;
const baseUrl = `http://127.0.0.1:${NODE_PORT}`;
const name = 'numbers';
const gapless = {
  ordering: 'Gapless',
  store: { type: 'Postgres', postgres: { secretName: 'db', table: 'sluice_ledger' } },
} as const;
let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

async function startDatabase(): Promise<string> {
  const database = await startPostgres(await hostAddress());
  onTestFinished(() => database.stop());
  return `${database.url}/postgres?user=sluice&sslmode=disable`;
}

/** Creates the Secret `db`, a node port and the counter, and waits until the node port leads to it. */
async function install(namespace: string, url: string, spec: Partial<SequenceCounterSpec>): Promise<void> {
  await cluster.kubectl('-n', namespace, 'create', 'secret', 'generic', 'db', `--from-literal=${STORE_KEY}=${url}`);
  const selector = { 'app.kubernetes.io/instance': name };
  await openPort(cluster.client, { namespace, selector, targetPort: 'http', nodePort: NODE_PORT });
  await apply(namespace, spec);
  await reaches(namespace, 'Ready', isReady);
  await waitFor('the node port', () => fetch(`${baseUrl}/openapi.json`).catch(() => undefined));
}

function apply(namespace: string, spec: Partial<SequenceCounterSpec>): Promise<void> {
  return applyCounter(cluster.client, { namespace, name }, { networkPolicy: { mode: 'Disabled' }, ...spec });
}

function reaches(namespace: string, what: string, is: (seen: SequenceCounter) => boolean): Promise<SequenceCounter> {
  return waitFor(what, async () => {
    const seen = await cluster.client.get(SequenceCounter, { namespace, name });
    return seen !== undefined && seen.status?.observedGeneration === seen.metadata.generation && is(seen) && seen;
  });
}

async function take(key: string, body: object = {}): Promise<object> {
  const headers = {
    'idempotency-key': key,
    prefer: 'handling=lenient',
    'content-type': 'application/json',
    connection: 'close',
  };
  return (await fetch(`${baseUrl}/v1/next`, { method: 'POST', headers, body: JSON.stringify(body) })).json() as object;
}

test('Gapless: the invoice series continue in a cluster that has no record of the counter', {
  tags: LONG_TAG,
}, async () => {
  const url = await startDatabase();
  const monthly = { name: 'monthly', start: 1, step: 1, series: { parts: [{ name: 'month' }] } };
  const spec = { ...gapless, counters: [{ name: 'default', start: 1, step: 1 }, monthly] };
  const january = { counter: 'monthly', series: '2027-01' };
  await withNamespace(cluster, async (namespace) => {
    await install(namespace, url, spec);
    for (const value of ['1', '2', '3']) expect(await take(`order-${value}`)).toMatchObject({ value });
    expect(await take('january-1', january)).toMatchObject({ value: '1' });

    await cluster.kubectl('delete', 'namespace', namespace, '--timeout=180s');
    const records = [...'0123456789abcdef'].map((digit) => `sluice-issued-${digit}`);
    await cluster.kubectl('-n', OPERATOR_NAMESPACE, 'delete', 'configmap', ...records, '--ignore-not-found');
    await cluster.kubectl('create', 'namespace', namespace);
    await install(namespace, url, spec);
    expect(await take('order-4')).toMatchObject({ value: '4' });
    expect(await take('order-2')).toMatchObject({ value: '2' });
    expect(await take('january-2', january)).toMatchObject({ value: '2' });
  });
});

test('one apply changes Strict on the Lease to Gapless on PostgreSQL without a refusal or a gap', {
  tags: LONG_TAG,
}, async () => {
  const url = await startDatabase();
  await withNamespace(cluster, async (namespace) => {
    await install(namespace, url, {});
    const over = new AbortController();
    const load = runCounterLoad({
      baseUrl,
      numbers: 1_000_000,
      clients: 4,
      pauseMs: 20,
      keyed: true,
      signal: over.signal,
    });
    try {
      await apply(namespace, gapless);
      await reaches(namespace, 'Ready as Gapless', (seen) => isReady(seen) && seen.status?.ordering === 'Gapless');
    } finally {
      over.abort();
    }
    const figures = await load;
    console.error(`numbers: ${JSON.stringify(figures)}`);
    expect(figures).toMatchObject({ retried: 0, duplicates: 0, missing: 0, inverted: false });
    for (const _ of ['request', 'retry'])
      expect(await take('last')).toMatchObject({ value: String(figures.answers + 1) });
  });
});

test('a counter whose Redis is lost for good is not Ready, and resumes in its Lease as the message says', {
  tags: LONG_TAG,
}, async () => {
  const redis = await startRedis([], await hostAddress());
  onTestFinished(() => redis.stop());
  await withNamespace(cluster, async (namespace) => {
    await install(namespace, `${redis.url}?allowPlaintext=true`, {
      store: { type: 'Redis', redis: { secretName: 'db' } },
    });
    await reaches(namespace, 'the ledger in Redis', (seen) => conditionOf(seen, 'LedgerPlaced')?.status === 'True');
    expect(await take('a')).toMatchObject({ value: '1' });
    await redis.kill();
    const stopped = await reaches(
      namespace,
      'not Ready',
      (seen) => conditionOf(seen, 'Ready')?.reason === 'StoreUnavailable',
    );
    expect(conditionOf(stopped, 'Ready')?.message).toContain('set spec.store to another store and then advance');

    await apply(namespace, { store: { type: 'Lease' } });
    await reaches(namespace, 'LedgerUnreachable', (seen) => conditionOf(seen, 'Ready')?.reason === 'LedgerUnreachable');
    await cluster.kubectl(
      '-n',
      namespace,
      'annotate',
      'seqc',
      name,
      `${ADVANCE_KEY}=default=5000`,
      `${ADVANCE_REASON_KEY}=Redis lost`,
    );
    await reaches(namespace, 'Ready in the Lease', (seen) => isReady(seen) && seen.status?.store === 'Lease');
    expect(await take('b')).toMatchObject({ value: '5001' });
  });
});
