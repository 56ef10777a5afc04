import { OrderBook, SequenceCounter } from '@sluice/api';
import { type KubeObject, NetworkPolicy, Pod } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';
import { connectionResults } from './fixtures/connections.ts';

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

const client = { 'client.sluice.dev/numbers': 'true', 'client.sluice.dev/spot': 'true' };
const scraper = { 'metrics.sluice.dev/scraper': 'true' };
const ports = { counter: [8080, 9090, 8443], book: [8080, 8090, 9090] } as const;

async function startPod(namespace: string, name: string, labels: Record<string, string>): Promise<void> {
  const restricted = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  await cluster.client.create(Pod, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 0,
      securityContext: { runAsNonRoot: true, runAsUser: 65_532, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: 'node',
          image: cluster.images['sequence-counter'],
          imagePullPolicy: 'IfNotPresent',
          command: ['node', '-e', 'setInterval(() => undefined, 60000)'],
          securityContext: restricted,
        },
      ],
    },
  });
  await waitFor(`pod ${name} runs`, async () => {
    const pod = await cluster.client.get(Pod, { namespace, name });
    return pod?.status?.phase === 'Running';
  });
}

async function apply(
  namespace: string,
  resource: typeof SequenceCounter | typeof OrderBook,
  name: string,
  spec: object,
) {
  const object: KubeObject & { spec: object } = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: resource.kind,
    metadata: { name, namespace },
    spec: { auth: { allowAnonymous: true }, ...spec },
  };
  await cluster.client.apply<KubeObject>(resource, object, { fieldManager: 'e2e' });
}

async function becomesReady(namespace: string, resource: typeof SequenceCounter | typeof OrderBook, name: string) {
  await waitFor(`${name} to be ready`, async () => {
    const found = await cluster.client.get<KubeObject>(resource, { namespace, name });
    return conditionOf(found, 'Ready')?.status === 'True';
  });
}

async function addressOf(namespace: string, name: string): Promise<string> {
  const address = (await cluster.client.get(Pod, { namespace, name }))?.status?.podIP;
  if (address === undefined) throw new Error(`${name} has no address`);
  return address;
}

/** Returns the result of connecting from a pod to each port of the counter and the order book. */
async function reached(namespace: string, from: string): Promise<Record<'counter' | 'book', Record<number, string>>> {
  const [counter, book] = await Promise.all(['numbers-0', 'spot-0'].map((name) => addressOf(namespace, name)));
  const addresses = [
    ...ports.counter.map((port) => `${counter} ${port}`),
    ...ports.book.map((port) => `${book} ${port}`),
  ];
  const all = await connectionResults(cluster, namespace, from, addresses);
  const table = (list: readonly number[], offset: number) =>
    Object.fromEntries(list.map((port, index) => [port, all[offset + index] ?? '']));
  return { counter: table(ports.counter, 0), book: table(ports.book, ports.counter.length) };
}

/**
 * Waits until connection attempts from the pod `from` have the `expected` results. Waiting is needed because a
 * NetworkPolicy is not enforced for a new pod until its address is known.
 */
async function comesToReach(namespace: string, from: string, expected: object): Promise<void> {
  let last: object = {};
  await waitFor(
    `${from} reaches ${JSON.stringify(expected)}`,
    async () => {
      last = await reached(namespace, from);
      return JSON.stringify(last) === JSON.stringify(expected);
    },
    60_000,
    500,
  ).catch(() => expect(last, from).toEqual(expected));
}

const open = 'open';
const cut = 'cut off';

test('unlabeled pods cannot reach a counter or book, clients and scrapers reach only their ports, and probes succeed', async () => {
  await withNamespace(cluster, async (namespace) => {
    await apply(namespace, SequenceCounter, 'numbers', { replicas: 1 });
    await apply(namespace, OrderBook, 'spot', {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
      storage: { size: '200Mi' },
      binary: { port: 8090 },
    });
    await startPod(namespace, 'stranger', {});
    await startPod(namespace, 'client', client);
    await startPod(namespace, 'scraper', scraper);
    await becomesReady(namespace, SequenceCounter, 'numbers');
    await becomesReady(namespace, OrderBook, 'spot');

    await comesToReach(namespace, 'stranger', {
      counter: { 8080: cut, 8443: cut, 9090: cut },
      book: { 8080: cut, 8090: cut, 9090: cut },
    });
    await comesToReach(namespace, 'client', {
      counter: { 8080: open, 8443: cut, 9090: cut },
      book: { 8080: open, 8090: open, 9090: cut },
    });
    await comesToReach(namespace, 'scraper', {
      counter: { 8080: cut, 8443: cut, 9090: cut },
      book: { 8080: cut, 8090: cut, 9090: cut },
    });
    await cluster.kubectl('label', 'namespace', namespace, 'metrics.sluice.dev/scraper=true');
    await comesToReach(namespace, 'scraper', {
      counter: { 8080: cut, 8443: cut, 9090: open },
      book: { 8080: cut, 8090: cut, 9090: open },
    });
    // The policies do not apply to the kubelet, so its probes succeeded throughout.
    for (const name of ['numbers-0', 'spot-0']) {
      const pod = await cluster.client.get(Pod, { namespace, name });
      const [{ ready, restartCount } = {}] = pod?.status?.containerStatuses ?? [];
      expect({ name, ready, restartCount }).toEqual({ name, ready: true, restartCount: 0 });
    }

    // With mode Disabled, the operator deletes its own NetworkPolicy and leaves a user's policy in place.
    const theirs = { name: 'theirs', namespace };
    const spec = { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'none' } }, policyTypes: ['Ingress'] };
    await cluster.client.create(NetworkPolicy, {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: theirs,
      spec,
    });
    await apply(namespace, SequenceCounter, 'numbers', { replicas: 1, networkPolicy: { mode: 'Disabled' } });
    await comesToReach(namespace, 'stranger', {
      counter: { 8080: open, 8443: open, 9090: open },
      book: { 8080: cut, 8090: cut, 9090: cut },
    });
    expect(await cluster.client.get(NetworkPolicy, theirs)).toBeDefined();
    expect(await cluster.client.get(NetworkPolicy, { namespace, name: 'spot' })).toBeDefined();
  });
});
