import { randomUUID } from 'node:crypto';
import { RELEASE, SequenceCounter, type SequenceCounterSpec } from '@sluice/api';
import { ADVANCE_KEY, ADVANCE_REASON_KEY } from '@sluice/contract';
import {
  ConfigMap,
  type KubeApiError,
  type KubeClient,
  type KubeObject,
  Lease,
  Namespace,
  Pod,
  PodDisruptionBudget,
  type Resource,
  Role,
  retryOnConflict,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { runningStatus } from '../testing/cluster/pod-lifecycle.ts';
import { type RunningController, startController } from '../testing/start-controller.ts';
import { sequenceCounterController } from './controller.ts';

/** The garbage collector of a new control plane discovers custom resource kinds only every 30 s. */
const garbageCollected = { timeout: 90_000, interval: 500 };
const soon = { timeout: 20_000, interval: 100 };

describe('the SequenceCounter controller against a real API server', () => {
  const namespace = `seqc-${randomUUID().slice(0, 8)}`;
  let running: RunningController;
  let client: KubeClient;

  beforeAll(async () => {
    const catalog = { sequenceCounter: { [RELEASE]: 'sluice/sequence-counter:1.0.0-test' } };
    running = await startController(
      inject('kubeconfig'),
      /^seqc-/,
      sequenceCounterController({ catalog, highWaterEveryMs: 200 }),
    );
    ({ client } = running);
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  });
  afterAll(() => running.stop());

  async function create(name: string, spec: Partial<SequenceCounterSpec> = {}): Promise<void> {
    const object = {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: 'SequenceCounter',
      metadata: { name, namespace },
      spec: { auth: { allowAnonymous: true }, ...spec },
    };
    await client.create(SequenceCounter, object as unknown as SequenceCounter);
  }

  function get<T extends KubeObject>(resource: Resource<T>, name: string): Promise<T | undefined> {
    return client.get(resource, { namespace, name });
  }

  async function conditionOf(name: string, type: string): Promise<string | undefined> {
    const found = (await get(SequenceCounter, name))?.status?.conditions?.find((entry) => entry.type === type);
    return found && `${found.status} ${found.reason}`;
  }

  /** Updates the ledger as a replica does, with a read followed by a PUT. */
  async function writeLedger(name: string, annotations: Record<string, string>): Promise<void> {
    await retryOnConflict(async () => {
      const lease = await get(Lease, `${name}-ledger`);
      if (lease === undefined) throw new Error('no ledger');
      const metadata = { ...lease.metadata, annotations: { ...lease.metadata.annotations, ...annotations } };
      await client.replace(Lease, { ...lease, metadata });
    });
  }

  it('creates the ledger and children, mirrors the high-water marks, and deletes everything with the resource', async () => {
    await create('a', { deletionPolicy: 'Delete' });
    await vi.waitFor(async () => expect(await get(StatefulSet, 'a')).toBeDefined(), soon);
    const ledger = await get(Lease, 'a-ledger');
    expect(ledger?.metadata.annotations).toMatchObject({ 'high.sluice.dev/default': '00000000000000000001' });
    await vi.waitFor(async () => expect(await conditionOf('a', 'Ready')).toBe('False Progressing'), soon);

    await writeLedger('a', {
      'sluice.dev/epoch': '00000000000000000001',
      'high.sluice.dev/default': '00000000000000001001',
    });
    await vi.waitFor(async () => {
      const { status } = (await get(SequenceCounter, 'a')) ?? {};
      expect(status).toMatchObject({ highWater: '1000', epoch: '1', counters: [{ ledgerUID: ledger?.metadata.uid }] });
    }, soon);

    // A ledger that is deleted by mistake remains until the SequenceCounter is deleted.
    const { uid = '' } = ledger?.metadata ?? {};
    await client.delete(Lease, { namespace, name: 'a-ledger' }, { preconditions: { uid } });
    expect((await get(Lease, 'a-ledger'))?.metadata.annotations).toMatchObject({
      'high.sluice.dev/default': '00000000000000001001',
    });

    const counter = await get(SequenceCounter, 'a');
    await client.delete(
      SequenceCounter,
      { namespace, name: 'a' },
      { preconditions: { uid: counter?.metadata.uid ?? '' } },
    );
    await vi.waitFor(async () => {
      const resources: Resource[] = [SequenceCounter, Lease, StatefulSet, Service, Role, PodDisruptionBudget];
      const lists = await Promise.all(resources.map((resource) => client.list(resource, { namespace })));
      const named = await Promise.all([get(ConfigMap, 'a'), get(ServiceAccount, 'a')]);
      expect([...lists.flatMap(({ items }) => items), ...named.filter((object) => object !== undefined)]).toEqual([]);
    }, garbageCollected);
  });

  it('writes nothing when nothing changes, and follows scale and spec', async () => {
    await create('b', { replicas: 1 });
    await vi.waitFor(async () => expect(await conditionOf('b', 'Ready')).toBe('False Progressing'), soon);
    const versions = async () => {
      const objects = [await get(SequenceCounter, 'b'), await get(Role, 'b'), await get(ConfigMap, 'b')];
      return objects.map((object) => object?.metadata.resourceVersion);
    };
    await vi.waitFor(async () => expect((await get(SequenceCounter, 'b'))?.status?.replicas).toBe(1), soon);
    const before = await versions();
    // Neither a Lease renewal nor a new label changes the desired state.
    await writeLedger('b', { 'sluice.dev/nonce': '1' });
    await client.mergePatch(SequenceCounter, { namespace, name: 'b' }, { metadata: { labels: { touched: 'yes' } } });
    await create('barrier', { replicas: 0 });
    await vi.waitFor(async () => expect(await conditionOf('barrier', 'Ready')).toBe('True ScaledToZero'), soon);
    const after = await versions();
    expect(after.slice(1)).toEqual(before.slice(1));

    await client.mergePatch(
      SequenceCounter,
      { namespace, name: 'b' },
      { spec: { replicas: 4 } },
      { subresource: 'scale' },
    );
    await vi.waitFor(async () => {
      expect((await get(StatefulSet, 'b'))?.spec?.replicas).toBe(4);
      expect((await get(Role, 'b'))?.rules?.[0]?.resourceNames).toContain('b-3');
      expect(await get(Lease, 'b-3')).toBeDefined();
    }, soon);
  });

  it('lets a drain evict crash-looping replicas, but not the last one that serves', async () => {
    await create('drained');
    const keys = [0, 1, 2].map((ordinal) => ({ namespace, name: `drained-${ordinal}` }));
    for (const [ordinal, key] of keys.entries()) {
      const pod = await vi.waitUntil(() => client.get(Pod, key), soon);
      const status = runningStatus(pod, Date.now(), ordinal > 0);
      await client.mergePatch(Pod, key, { status }, { subresource: 'status' });
    }
    await vi.waitFor(async () => {
      const budget = await get(PodDisruptionBudget, 'drained');
      expect(budget?.status).toMatchObject({ expectedPods: 3, currentHealthy: 1, disruptionsAllowed: 0 });
    }, soon);
    const evict = (key: (typeof keys)[number]) =>
      client.evict(key).then(
        () => 'evicted',
        (error: KubeApiError) => error.status,
      );
    expect(await Promise.all(keys.map(evict))).toEqual([429, 'evicted', 'evicted']);
  });

  it('does not replace a lost ledger until a user advances the counter', async () => {
    await create('c', { replicas: 0 });
    await vi.waitFor(async () => expect(await conditionOf('c', 'Ready')).toBe('True ScaledToZero'), soon);
    await writeLedger('c', { 'high.sluice.dev/default': '00000000000000000501' });
    await vi.waitFor(async () => expect((await get(SequenceCounter, 'c'))?.status?.highWater).toBe('500'), soon);
    const key = { namespace, name: 'c-ledger' };
    const { uid = '' } = (await get(Lease, 'c-ledger'))?.metadata ?? {};
    await client.mergePatch(Lease, key, { metadata: { finalizers: [] } });
    await client.delete(Lease, key, { preconditions: { uid } });
    await vi.waitFor(async () => expect(await conditionOf('c', 'LedgerRegressed')).toBe('True LedgerMissing'), soon);
    expect(await get(Lease, 'c-ledger')).toBeUndefined();

    const annotations = { [ADVANCE_KEY]: 'default=9000', [ADVANCE_REASON_KEY]: 'a test took the ledger away' };
    await client.mergePatch(SequenceCounter, { namespace, name: 'c' }, { metadata: { annotations } });
    await vi.waitFor(
      async () => expect(await conditionOf('c', 'LedgerRegressed')).toBe('False LedgerConsistent'),
      soon,
    );
    expect((await get(Lease, 'c-ledger'))?.metadata.annotations).toMatchObject({
      'high.sluice.dev/default': '00000000000000009001',
    });
    // High-water marks are copied to the status at most once per `highWaterEveryMs`.
    await vi.waitFor(async () => expect((await get(SequenceCounter, 'c'))?.status?.highWater).toBe('9000'), soon);
  });
});
