import {
  type Condition,
  type Conditioned,
  Event,
  type KubeObject,
  type ObjectKey,
  type Resource,
} from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { onTestFinished } from 'vitest';
import { controllers } from '../../controllers.ts';
import { catalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';
import { startInMemory } from './start-in-memory.ts';

type Fault = NonNullable<NonNullable<Parameters<typeof createModelCluster>[1]>['fault']>;

/** All controllers on an API server in memory, with the namespaces `shop` and `restored`. The test may stop and restart them. */
export async function inMemoryOperator() {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const homeNamespace = 'sluice-system';
  const model = new ApiServerModel({
    clock,
    random,
    crds: definitions,
    namespaces: ['shop', 'restored', homeNamespace],
  });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  let stopManager: (() => Promise<void>) | undefined;

  const settle = (): Promise<void> => clock.advance(12_000);
  async function stop(): Promise<void> {
    await stopManager?.();
    stopManager = undefined;
  }
  async function start(fault: Fault = () => undefined, images = catalog): Promise<void> {
    const cluster = createModelCluster(model, { userAgent: 'operator', fault });
    stopManager = startInMemory(cluster, controllers({ catalog: images, excluded: new Set(), homeNamespace }), {
      clock,
      random,
    });
    await settle();
  }
  async function create(resource: Resource, key: ObjectKey, spec: object): Promise<void> {
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata: { ...key }, spec };
    await client.create(resource, object as KubeObject);
    await settle();
  }
  async function remove(
    resource: Resource,
    key: ObjectKey,
    propagationPolicy: 'Background' | 'Foreground' | 'Orphan' = 'Background',
  ): Promise<void> {
    const uid = model.peek(resource, key)?.metadata.uid ?? '';
    await client.delete(resource, key, { preconditions: { uid }, propagationPolicy });
    await settle();
  }
  const condition = (resource: Resource, key: ObjectKey, type: string): Condition | undefined =>
    (model.peek(resource, key) as Conditioned | undefined)?.status?.conditions?.find((one) => one.type === type);
  /** Returns the events of a namespace as `<type> <reason>`, such as `Warning NameTaken`. */
  const events = (namespace: string): string[] =>
    model
      .objects(Event)
      .filter(({ metadata }) => metadata.namespace === namespace)
      .map(({ type, reason }) => `${type} ${reason}`);

  onTestFinished(stop);
  await start();
  return { model, client, settle, start, stop, create, remove, condition, events };
}

export type InMemoryOperator = Awaited<ReturnType<typeof inMemoryOperator>>;
