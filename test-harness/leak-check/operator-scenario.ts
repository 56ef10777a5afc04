import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AppDeployment, OrderBook, RELEASE, SequenceCounter } from '@sluice/api';
import {
  connectKubeconfig,
  type KubeClient,
  type KubeObject,
  Namespace,
  type ObjectKey,
  type Resource,
} from '@sluice/runtime';
import { eventually } from '@sluice/runtime/clock';
import { imageSources } from '../../hack/build/images/sources.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { writeBundle } from './bundles.ts';
import { writePodCredentials } from './pod-credentials.ts';
import { type Scenario, type ScenarioContext, startProgram } from './scenario.ts';

interface Subject {
  readonly resource: Resource;
  /** Returns the resource's spec for a generation. Generations start at 1. */
  readonly spec: (generation: number) => object;
}

const GENERATIONS = 3;
const WAIT_LIMITS = { limitMs: 120_000, everyMs: 200 };
const auth = { allowAnonymous: true };
const book = { symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }], auth, deletionPolicy: 'Delete' };
/**
 * An OrderBook that the operator rejects with a different Warning event in each generation. It has no children, so it
 * puts little load on the API server.
 */
const rejectedBook: Subject = {
  resource: OrderBook,
  spec: (generation) => ({ ...book, version: `9.9.${generation}` }),
};
const allKinds: readonly Subject[] = [
  { resource: SequenceCounter, spec: (generation) => ({ replicas: 1, leaseDurationSeconds: 10 + generation, auth }) },
  { resource: OrderBook, spec: (generation) => ({ ...book, limits: { maxPending: generation } }) },
  rejectedBook,
  {
    resource: AppDeployment,
    spec: (generation) => ({
      ...{ version: `1.${generation}.0`, image: `example.org/app:${generation}`, replicas: 1 },
      ports: [{ name: 'http', containerPort: 8080 }],
    }),
  },
];

/**
 * Starts the operator against an API server without nodes. Each round creates, updates and deletes resources under new
 * names: one of every kind or, if the size is `short`, only an OrderBook that the operator rejects.
 */
export async function startOperatorScenario(context: ScenarioContext): Promise<Scenario> {
  const { folder, defer, size } = context;
  const subjects = size === 'short' ? [rejectedBook] : allKinds;
  const kubeconfig = await context.kubeconfig();
  const { client, close } = await connectKubeconfig({ path: kubeconfig });
  defer(close);
  const credentials = await writePodCredentials(kubeconfig, folder);
  const bundle = await writeBundle(folder, imageSources.operator.entry, [
    // Limit the event recorder's cache to one entry, so that it is full after any round: each records at least one
    // event.
    { file: 'operator/runtime/events/recorder.ts', constant: 'CAPACITY', value: 1 },
    credentials.override,
  ]);
  const catalog = join(folder, 'catalog.json');
  const images = { drain: 'drain:1', orderBook: { [RELEASE]: 'book:1' }, sequenceCounter: { [RELEASE]: 'counter:1' } };
  await writeFile(catalog, JSON.stringify(images));
  const namespace = `leak-check-${randomUUID().slice(0, 8)}`;
  const [port = 0] = await freePorts(1);
  const flags = [
    '--catalog',
    catalog,
    '--metrics-port',
    String(port),
    '--log-level',
    'error',
    '--watch-namespaces',
    namespace,
  ];
  const child = startProgram(context, [bundle, ...flags], credentials.env);
  let created = 0;
  return {
    processes: [{ name: 'operator', child, workers: [] }],
    work: async (rounds) => {
      await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
      for (let round = 0; round < rounds; round++) {
        await Promise.all(
          subjects.map((subject) => runLifecycle(client, subject, { namespace, name: `resource-${++created}` })),
        );
        await (await fetch(`http://127.0.0.1:${port}/metrics`)).arrayBuffer();
      }
      // Delete the namespace, because children that are retained or not yet garbage collected would stay in the
      // operator's caches.
      await remove(client, Namespace, { namespace: '', name: namespace });
    },
  };
}

async function runLifecycle(client: KubeClient, { resource, spec }: Subject, key: ObjectKey): Promise<void> {
  for (let generation = 1; generation <= GENERATIONS; generation++) {
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata: key, spec: spec(generation) };
    await client.apply(resource, object, { fieldManager: 'leak-check' });
    await eventually(`${resource.kind} ${key.name} is reconciled`, WAIT_LIMITS, async () => {
      const found: (KubeObject & { status?: { observedGeneration?: number } }) | undefined = await client.get(
        resource,
        key,
      );
      return found?.status?.observedGeneration === generation;
    });
  }
  await remove(client, resource, key);
}

async function remove(client: KubeClient, resource: Resource, key: ObjectKey): Promise<void> {
  const uid = (await client.get(resource, key))?.metadata.uid ?? '';
  await client.delete(resource, key, { preconditions: { uid } });
  await eventually(
    `${resource.kind} ${key.name} is deleted`,
    WAIT_LIMITS,
    async () => (await client.get(resource, key)) === undefined,
  );
}
