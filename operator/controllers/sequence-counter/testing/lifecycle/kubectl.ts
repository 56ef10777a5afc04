import { SequenceCounter } from '@sluice/api';
import { ConfigMap, type KubeObject, keyOf, Namespace } from '@sluice/runtime';
import { type Manifest, specOf } from './manifest.ts';
import { counterKey, type World } from './world.ts';

/** The commands of the user. Each waits until the API server is available. */
export class Kubectl {
  /** The manifest that was applied last. */
  manifest: Manifest;
  private readonly world: World;

  constructor(world: World, manifest: Manifest) {
    this.world = world;
    this.manifest = manifest;
  }

  /** Changes the manifest and applies it. */
  async apply(change: Partial<Manifest> = {}): Promise<void> {
    const { world } = this;
    await this.connect(`apply ${JSON.stringify(change)}`);
    this.manifest = { ...this.manifest, ...change };
    const spec = specOf(this.manifest);
    const { counter } = world;
    const created = { apiVersion: 'sluice.dev/v1alpha1', kind: SequenceCounter.kind, metadata: counterKey };
    const object = { ...(counter ?? created), spec } as SequenceCounter;
    if (counter === undefined) await world.client.create(SequenceCounter, object);
    else world.model.handle({ method: 'PUT', path: COUNTER_PATH, body: object, user: 'user' });
  }

  async annotate(annotations: Record<string, string>): Promise<void> {
    await this.connect(`annotate ${JSON.stringify(annotations)}`);
    await this.world.client.mergePatch(SequenceCounter, counterKey, { metadata: { annotations } });
  }

  /** Deletes the SequenceCounter, and waits until it is gone. */
  async deleteCounter(propagationPolicy: 'Background' | 'Foreground'): Promise<void> {
    const { world } = this;
    await this.connect(`delete sequencecounter --cascade=${propagationPolicy}`);
    const preconditions = { uid: world.counter?.metadata.uid ?? '' };
    await world.client.delete(SequenceCounter, counterKey, { preconditions, propagationPolicy });
    await world.runUntil('the deletion of the counter', () => world.counter === undefined, DELETION_MS);
  }

  /** Deletes the namespace, waits until it is gone, and creates it again. */
  async recreateNamespace(): Promise<void> {
    const { world } = this;
    const key = { namespace: '', name: counterKey.namespace };
    await this.connect('delete namespace');
    const find = (): KubeObject | undefined => world.model.peek(Namespace, key);
    await world.client.delete(Namespace, key, { preconditions: { uid: find()?.metadata.uid ?? '' } });
    await world.runUntil('the deletion of the namespace', () => find() === undefined, DELETION_MS);
    await world.client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: key.name } });
  }

  /** Deletes the namespace and the operator's records, so that only the external stores know the counter. */
  async replaceCluster(): Promise<void> {
    const { client, model } = this.world;
    await this.recreateNamespace();
    for (const records of model.objects(ConfigMap))
      await client.delete(ConfigMap, keyOf(records), { preconditions: { uid: records.metadata.uid ?? '' } });
  }

  private async connect(command: string): Promise<void> {
    const { world } = this;
    await world.runUntil('the API server', () => !world.isApiServerDown);
    world.note(`kubectl ${command}`);
  }
}

const DELETION_MS = 90_000;
/** A synchronous write to this path cannot conflict with the operator. */
const COUNTER_PATH = `/apis/sluice.dev/v1alpha1/namespaces/${counterKey.namespace}/sequencecounters/${counterKey.name}`;
