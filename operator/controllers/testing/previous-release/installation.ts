import { readFileSync } from 'node:fs';
import { type ImageCatalog, OrderBook, SequenceCounter, supportedReleases } from '@sluice/api';
import { ConfigMap, type KubeObject, Lease, type Resource, StatefulSet } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { controllers } from '../../../controllers.ts';
import { ResourceQuota } from '../../order-book/file-journal/quota.ts';
import { definitions } from '../scenarios/definitions.ts';
import { startInMemory } from '../start-in-memory.ts';

/** A resource as the API server stored it, and the children that the operator of a release created for it. */
export interface Recording {
  readonly resource: KubeObject & { readonly spec: object };
  readonly children: readonly KubeObject[];
}

export const recordingsFile = new URL('./recordings.jsonl', import.meta.url);

export function readRecordings(): Recording[] {
  const lines = readFileSync(recordingsFile, 'utf8').trim().split('\n');
  return lines.map((line) => JSON.parse(line) as Recording);
}

/** An empty API server in memory. The first object that is created in it always gets the same UID. */
export function installation(versions: readonly string[]) {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({
    clock,
    random,
    crds: definitions,
    resources: [ResourceQuota],
    namespaces: ['shop'],
  });
  const imagesOf = (name: string) => Object.fromEntries(versions.map((version) => [version, `${name}:${version}`]));
  const catalog: ImageCatalog = {
    drain: 'drain',
    orderBook: imagesOf('order-book'),
    sequenceCounter: imagesOf('sequence-counter'),
    imagePullSecrets: [{ name: 'registry-login' }],
  };

  /** Runs the operator until it has reconciled every resource. */
  async function reconcile(): Promise<void> {
    const cluster = createModelCluster(model, { userAgent: 'operator' });
    const stop = startInMemory(cluster, controllers({ catalog, excluded: new Set() }), { clock, random });
    await clock.advance(12_000);
    await stop();
  }

  return { model, client: createModelCluster(model, { userAgent: 'user' }).client, reconcile };
}

export const APPLIED_ANNOTATION = 'sluice.dev/applied';
const resources: Readonly<Record<string, Resource>> = { OrderBook, SequenceCounter, ConfigMap, Lease, StatefulSet };
export const resourceOf = ({ kind }: KubeObject) => resources[kind] as Resource<OrderBook>;

/** Loads a recording, and runs the current operator on it. Without their digests, all children are applied again. */
export async function upgradeOperator({ resource, children }: Recording) {
  const { model, client, reconcile } = installation(supportedReleases);
  await client.create(resourceOf(resource), resource as OrderBook);
  for (const child of structuredClone(children)) {
    delete child.metadata.annotations?.[APPLIED_ANNOTATION];
    await client.apply(resourceOf(child) as Resource, child, { fieldManager: 'sluice-operator' });
  }
  await reconcile();
  return { model, client, reconcile };
}
