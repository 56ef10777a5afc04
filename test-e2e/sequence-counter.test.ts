import { SequenceCounter, type SequenceCounterSpec, STORE_KEY } from '@sluice/api';
import {
  ConfigMap,
  type KubeObject,
  Lease,
  Pod,
  PodDisruptionBudget,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { beforeAll, expect, test } from 'vitest';
import { hostAddress } from '../hack/local/cluster/env.ts';
import { openPort, openPortName } from '../hack/local/deploy/expose.ts';
import { startPostgres } from '../test-harness/servers/postgres.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { runLoadWithFaults } from '../workloads/sequence-counter/testing/disturbed-load.ts';
import {
  type CounterLoadFigures,
  type CounterLoadOptions,
  runCounterLoad,
} from '../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { type Cluster, conditionOf, killContainer, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

// These tests request numbers from a SequenceCounter through the cluster's data plane while pods are killed, and verify
// the numbers on the client side.

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

/** A node port that the kind cluster maps to 127.0.0.1 and that no concurrent test uses. */
const NODE_PORT = 30088;
const baseUrl = `http://127.0.0.1:${NODE_PORT}`;
const name = 'numbers';

async function apply(namespace: string, spec: Partial<SequenceCounterSpec>): Promise<void> {
  const object = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'SequenceCounter',
    metadata: { name, namespace },
    // The clients connect through a node port, so a NetworkPolicy cannot admit them by label.
    spec: { auth: { allowAnonymous: true }, networkPolicy: { mode: 'Disabled' }, ...spec },
  };
  await cluster.client.create(SequenceCounter, object as unknown as SequenceCounter);
}

async function create(namespace: string, spec: Partial<SequenceCounterSpec>): Promise<void> {
  await apply(namespace, spec);
  const selector = { 'app.kubernetes.io/name': 'sequence-counter', 'app.kubernetes.io/instance': name };
  await openPort(cluster.client, { namespace, selector, targetPort: 'http', nodePort: NODE_PORT });
}

async function read(namespace: string): Promise<SequenceCounter> {
  const counter = await cluster.client.get(SequenceCounter, { namespace, name });
  if (counter === undefined) throw new Error(`${name} is gone`);
  return counter;
}

function ready(namespace: string): Promise<SequenceCounter> {
  return waitFor(`${name} to be ready`, async () => {
    const counter = await read(namespace);
    return conditionOf(counter, 'Ready')?.status === 'True' ? counter : undefined;
  });
}

async function holderOf(namespace: string): Promise<string> {
  const ledger = await cluster.client.get(Lease, { namespace, name: `${name}-ledger` });
  const pod = ledger?.spec?.holderIdentity?.split('/', 1)[0];
  if (pod === undefined) throw new Error('no replica holds the ledger');
  return pod;
}

/** Requests numbers with two clients while injecting two faults into the cluster. */
async function loadWhile(
  numbers: number,
  disturbances: readonly [() => Promise<void>, () => Promise<void>],
  options: Pick<CounterLoadOptions, 'keyed'> = {},
): Promise<CounterLoadFigures> {
  const figures = await runLoadWithFaults({ baseUrl, numbers, clients: 2, ...options }, disturbances);
  console.error(`numbers: ${JSON.stringify(figures)}`);
  return figures;
}

test('Strict: 10,000 numbers for two clients while the holder is killed and a pod is deleted; only the ledger is retained', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    await create(namespace, { replicas: 3 });
    const counter = await ready(namespace);
    expect(conditionOf(counter, 'Authenticated')?.reason).toBe('AnonymousAllowed');
    await runCounterLoad({ baseUrl, numbers: 20, clients: 2 });

    const figures = await loadWhile(10_000, [
      async () => killContainer(cluster, namespace, await holderOf(namespace)),
      async () => {
        const pod = await cluster.client.get(Pod, { namespace, name: await holderOf(namespace) });
        const { uid = '' } = pod?.metadata ?? {};
        const key = { namespace, name: pod?.metadata.name ?? '' };
        await cluster.client.delete(Pod, key, { preconditions: { uid }, gracePeriodSeconds: 0 });
      },
    ]);
    expect(figures).toMatchObject({ answers: 10_000, duplicates: 0, inverted: false });

    await waitFor('the mark in the status', async () => {
      const now = await read(namespace);
      return BigInt(now.status?.highWater ?? '0') >= 10_020n ? now : undefined;
    });
    // Numbers are reserved in advance, so the status can show that mark before it shows the last takeover.
    const epoch = async () => BigInt((await read(namespace)).status?.epoch ?? '0');
    await expect.poll(epoch, { timeout: 120_000, interval: 250 }).toBeGreaterThanOrEqual(3n);
    expect(conditionOf(await ready(namespace), 'LedgerRegressed')?.status).toBe('False');

    const { metadata } = await read(namespace);
    await cluster.client.delete(SequenceCounter, { namespace, name }, { preconditions: { uid: metadata.uid ?? '' } });
    await waitFor('everything but the ledger to be deleted', async () => {
      const left: string[] = [];
      for (const resource of [
        Pod,
        StatefulSet,
        Lease,
        Service,
        PodDisruptionBudget,
        Role,
        RoleBinding,
        ConfigMap,
        ServiceAccount,
      ]) {
        const { items } = await cluster.client.list<KubeObject>(resource, { namespace });
        left.push(...items.map((object) => `${object.kind}/${object.metadata.name}`));
      }
      const others = [`Service/${openPortName(NODE_PORT)}`, 'ConfigMap/kube-root-ca.crt', 'ServiceAccount/default'];
      const ours = left.filter((object) => !others.includes(object));
      if (ours.join() !== `Lease/${name}-ledger`) throw new Error(ours.join(', '));
      return true;
    });

    await apply(namespace, { replicas: 1 });
    await ready(namespace);
    const { value } = await waitFor('a number from the new counter', async () => {
      const response = await fetch(`${baseUrl}/v1/next`, { method: 'POST' });
      return response.ok ? ((await response.json()) as { value: string }) : undefined;
    });
    expect(BigInt(value)).toBeGreaterThan(10_020n);
  });
});

test('Strict: a rolling update under authenticated load issues no number twice and preserves the order', {
  tags: LONG_TAG,
}, async () => {
  const { publicKey, privateKey } = await generateKeyPair('ES256', { extractable: true });
  const { kty, crv, x, y } = await exportJWK(publicKey);
  const key = { kid: 'e2e', kty: 'EC', crv: 'P-256', x: x ?? '', y: y ?? '' } as const;
  expect([kty, crv]).toEqual(['EC', 'P-256']);
  const jwt = { issuer: 'https://e2e.example', audience: 'numbers', jwks: { keys: [key] } };
  const token = (): Promise<string> =>
    new SignJWT({})
      .setProtectedHeader({ alg: 'ES256', kid: 'e2e' })
      .setIssuer(jwt.issuer)
      .setAudience(jwt.audience)
      .setSubject('test')
      .setExpirationTime('10m')
      .sign(privateKey);

  await withNamespace(cluster, async (namespace) => {
    await create(namespace, { replicas: 3, auth: { jwt } });
    await ready(namespace);
    // Until the new Service's proxy rules reach every node, connections are accepted and then closed.
    const rejected = await waitFor('an answer', () => fetch(`${baseUrl}/v1/next`, { method: 'POST' }));
    expect(rejected.status).toBe(401);
    // Keep the load running until every pod has been replaced and the counter has scaled down by one.
    const over = new AbortController();
    let answers = 0;
    const load = runCounterLoad({
      ...{ baseUrl, numbers: 1_000_000, clients: 2, token, signal: over.signal },
      onProgress: (figures) => {
        answers = figures.answers;
      },
    });
    await cluster.client.mergePatch(
      SequenceCounter,
      { namespace, name },
      { spec: { leaseDurationSeconds: 4, replicas: 2 } },
    );
    const { status } = await ready(namespace);
    await waitFor('more than 1,000 numbers', async () => answers > 1_000).finally(() => over.abort());
    const figures = await load;
    console.error(`numbers: ${JSON.stringify(figures)}`);
    expect(figures).toMatchObject({ duplicates: 0, inverted: false });
    expect(figures.answers).toBeGreaterThan(1_000);
    expect(status).toMatchObject({ replicas: 2, readyReplicas: 2 });
  });
});

test('Strict: scales from one replica to two by autoscaler, then to ten and back under load, for a client with a ServiceAccount token', {
  tags: LONG_TAG,
}, async () => {
  await withNamespace(cluster, async (namespace) => {
    await cluster.kubectl('-n', namespace, 'create', 'serviceaccount', 'billing');
    const tokenWith = async (...flags: string[]): Promise<string> =>
      (await cluster.kubectl('-n', namespace, 'create', 'token', 'billing', ...flags)).trim();
    const jwt = { issuer: 'https://kubernetes.default.svc.cluster.local', audience: 'numbers' };
    const counters = [{ name: 'default', start: 1, step: 1, subjects: [`system:serviceaccount:${namespace}:billing`] }];
    await create(namespace, { replicas: 1, auth: { jwt }, counters });
    await ready(namespace);
    const options = { baseUrl, clients: 2, pauseMs: 20, token: () => tokenWith('--audience=numbers') };
    await runCounterLoad({ ...options, numbers: 10 });
    // A pod's default ServiceAccount token has the API server as its audience, so the counter rejects it.
    const headers = { authorization: `Bearer ${await tokenWith()}` };
    expect((await fetch(`${baseUrl}/v1/next`, { method: 'POST', headers })).status).toBe(401);
    const over = new AbortController();
    const load = runCounterLoad({ ...options, numbers: 1_000_000, signal: over.signal });
    const reaches = (replicas: number): Promise<unknown> => {
      const isThere = async (): Promise<boolean> => {
        const { status } = await read(namespace);
        return status?.replicas === replicas && status.readyReplicas === replicas;
      };
      return waitFor(`${replicas} replicas`, async () => (await isThere()) || undefined, 240_000);
    };
    try {
      // Any serving replica exceeds the autoscaler's CPU target of 1m, so this only tests that the autoscaler finds the
      // pods and their metrics.
      await cluster.kubectl('-n', namespace, 'autoscale', 'seqc', name, '--min=1', '--max=2', '--cpu=1m');
      await reaches(2);
      await cluster.kubectl('-n', namespace, 'delete', 'hpa', name);
      for (const replicas of [10, 1]) {
        await cluster.kubectl('-n', namespace, 'scale', 'seqc', name, `--replicas=${replicas}`);
        await reaches(replicas);
      }
    } finally {
      over.abort();
    }
    expect(await load).toMatchObject({ duplicates: 0, inverted: false });
  });
});

test('Unique: each of several counters uses its own start and step', { tags: LONG_TAG }, async () => {
  await withNamespace(cluster, async (namespace) => {
    const counters = [
      { name: 'tickets', start: 1, step: 1 },
      { name: 'refunds', start: 1_000_000, step: 10 },
    ];
    await create(namespace, { replicas: 2, ordering: 'Unique', counters });
    await ready(namespace);
    const [tickets, refunds] = await Promise.all([
      runCounterLoad({ baseUrl, numbers: 2_000, clients: 2 }),
      runCounterLoad({ baseUrl, numbers: 2_000, clients: 2, counter: 'refunds' }),
    ]);
    expect([tickets.duplicates, refunds.duplicates]).toEqual([0, 0]);
    const response = await fetch(`${baseUrl}/v1/next`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ counter: 'refunds', count: 3 }),
    });
    const { values } = (await response.json()) as { values: string[] };
    expect(values.every((value) => Number(value) >= 1_000_000 && Number(value) % 10 === 0)).toBe(true);
  });
});

test('Gapless: no number is missing after two pods and the database are killed', {
  tags: LONG_TAG,
}, async () => {
  const database = await startPostgres(await hostAddress());
  try {
    await withNamespace(cluster, async (namespace) => {
      const login = `--from-literal=${STORE_KEY}=${database.url}/postgres?user=sluice&sslmode=disable`;
      await cluster.kubectl('create', 'secret', 'generic', 'numbers-db', login, '-n', namespace);
      const postgres = { secretName: 'numbers-db' } as const;
      await create(namespace, { ordering: 'Gapless', store: { type: 'Postgres', postgres } } as object);
      await ready(namespace);
      const figures = await loadWhile(
        3_000,
        [
          async () => {
            await killContainer(cluster, namespace, `${name}-0`);
            await killContainer(cluster, namespace, `${name}-1`);
          },
          async () => {
            await database.kill();
            await database.start();
          },
        ],
        { keyed: true },
      );
      expect(figures).toMatchObject({ answers: 3_000, duplicates: 0, inverted: false, missing: 0 });
      await waitFor('the mark in the status', async () => (await read(namespace)).status?.highWater === '3000');
    });
  } finally {
    await database.stop();
  }
});
