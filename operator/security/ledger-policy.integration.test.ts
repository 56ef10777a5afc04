import { randomUUID } from 'node:crypto';
import { RELEASE, SequenceCounter, type SequenceCounterSpec } from '@sluice/api';
import {
  type Cluster,
  connectKubeconfig,
  type KubeClient,
  Lease,
  Namespace,
  type ObjectKey,
  ServiceAccount,
} from '@sluice/runtime';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { sequenceCounterController } from '../controllers/sequence-counter/controller.ts';
import { type Account, asAccount, grant } from '../controllers/testing/access/as-account.ts';
import { installPolicies } from '../controllers/testing/access/policies.ts';
import { type RunningController, startController } from '../controllers/testing/start-controller.ts';

const soon = { timeout: 20_000, interval: 100 };
const gone = { timeout: 90_000, interval: 500 };
const mark = (value: number): string => String(value).padStart(20, '0');
const high = 'high.sluice.dev/default';
const rest = 'rest.sluice.dev/default';
const byReplicas = 'written only by the replicas';

describe('the ledger policy, with the operator under its own account', () => {
  const namespace = `ledger-${randomUUID().slice(0, 8)}`;
  let admin: Cluster;
  let client: KubeClient;
  let running: RunningController;
  /** An account with the built-in `edit` role, which is widely granted and allows writing Leases. */
  let editor: Account;
  /** The ServiceAccount of the pods of SequenceCounter `a`. */
  let replica: Account;
  const ledger: ObjectKey = { namespace, name: 'a-ledger' };
  const member: ObjectKey = { namespace, name: 'a-0' };

  beforeAll(async () => {
    admin = await connectKubeconfig({ path: inject('kubeconfig') });
    ({ client } = admin);
    const created = {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace, labels: { policy: namespace } },
    };
    await client.create(Namespace, created);
    await installPolicies(client, 'admission/ledger-policy.yaml', namespace);
    editor = await asAccount(client, inject('kubeconfig'), { namespace, name: 'editor' });
    await grant(client, editor, 'edit', namespace);
    await waitUntilEnforced();
    const catalog = { sequenceCounter: { [RELEASE]: 'sluice/sequence-counter:1.0.0-test' } };
    running = await startController(
      inject('kubeconfig'),
      /^ledger-/,
      sequenceCounterController({ catalog, highWaterEveryMs: 200 }),
    );
    await create('a', { deletionPolicy: 'Delete' });
    // After creating the counter's ledger Lease, the operator adds a UID annotation to it. Wait for that write.
    await vi.waitFor(
      async () =>
        expect((await client.get(Lease, ledger))?.metadata.annotations?.['ledger.sluice.dev/uid']).toBeDefined(),
      soon,
    );
    await vi.waitFor(async () => expect(await client.get(Lease, member)).toBeDefined(), soon);
    // Wait for the operator's ServiceAccount. Otherwise `asAccount` creates one, which the operator would not adopt.
    await vi.waitFor(
      async () => expect(await client.get(ServiceAccount, { namespace, name: 'a' })).toBeDefined(),
      soon,
    );
    replica = await asAccount(client, inject('kubeconfig'), { namespace, name: 'a' });
    await vi.waitFor(() => replica.client.get(Lease, ledger), soon);
  });
  afterAll(async () => {
    await running.stop();
    editor.close();
    replica.close();
    admin.close();
  });

  async function create(name: string, more: Partial<SequenceCounterSpec> = {}): Promise<void> {
    const spec: Partial<SequenceCounterSpec> = { auth: { allowAnonymous: true }, ...more };
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind: 'SequenceCounter', metadata: { name, namespace }, spec };
    await client.create(SequenceCounter, object as unknown as SequenceCounter);
  }

  /** Waits until the policy is enforced, which takes a few seconds after its creation. */
  async function waitUntilEnforced(): Promise<void> {
    const strange = (name: string): Lease => ({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { namespace, name, annotations: { [high]: mark(1) } },
    });
    await vi.waitFor(async () => {
      const attempt = client.create(Lease, strange(`try-${randomUUID().slice(0, 8)}-ledger`));
      await expect(attempt).rejects.toThrow('only the operator');
    }, soon);
  }

  /** Reads the Lease `key`, applies `change` and writes it back with a PUT, as a SequenceCounter replica does. */
  async function write(by: KubeClient, key: ObjectKey, change: (lease: Lease) => Lease): Promise<void> {
    const lease = await client.get(Lease, key);
    if (lease === undefined) throw new Error(`no Lease ${key.name}`);
    await by.replace(Lease, change(lease));
  }

  const annotated =
    (changes: Record<string, string>) =>
    (lease: Lease): Lease => ({
      ...lease,
      metadata: { ...lease.metadata, annotations: { ...lease.metadata.annotations, ...changes } },
    });

  it('only the replicas may raise the high-water marks', async () => {
    await write(replica.client, ledger, annotated({ [high]: mark(1001), 'sluice.dev/epoch': mark(1) }));
    await write(replica.client, ledger, annotated({ [rest]: mark(900) }));
    await write(replica.client, member, annotated({ [high]: mark(1001), 'sluice.dev/pin': 'p' }));
    for (const by of [editor.client, client]) {
      for (const [key, changes] of [
        [ledger, { [high]: mark(5000) }],
        [ledger, { 'high.sluice.dev/other': mark(1) }],
        [ledger, { [rest]: mark(1) }],
        [ledger, { 'sluice.dev/epoch': mark(9) }],
        [ledger, { 'sluice.dev/holder-pin': 'mine' }],
        [member, { 'sluice.dev/pin': 'mine' }],
      ] as const) {
        await expect(write(by, key, annotated(changes))).rejects.toThrow(byReplicas);
      }
      const taken = (lease: Lease): Lease => ({ ...lease, spec: { ...lease.spec, holderIdentity: 'me' } });
      await expect(write(by, ledger, taken)).rejects.toThrow(byReplicas);
      // Anyone can still change annotations that do not belong to Sluice.
      await write(by, ledger, annotated({ 'example.com/note': randomUUID() }));
    }
  });

  it('high-water marks and the epoch cannot be lowered, even by the replicas', async () => {
    for (const by of [replica.client, editor.client, client]) {
      await expect(write(by, ledger, annotated({ [high]: mark(1000) }))).rejects.toThrow('cannot be lowered');
      await expect(write(by, member, annotated({ [high]: mark(7) }))).rejects.toThrow('cannot be lowered');
      await expect(write(by, ledger, annotated({ 'sluice.dev/epoch': mark(0) }))).rejects.toThrow('cannot be lowered');
      const without = (lease: Lease): Lease => ({
        ...lease,
        metadata: {
          ...lease.metadata,
          annotations: Object.fromEntries(
            Object.entries(lease.metadata.annotations ?? {}).filter(([key]) => key !== high),
          ),
        },
      });
      await expect(write(by, ledger, without)).rejects.toThrow('cannot be lowered or removed');
      await expect(write(by, ledger, annotated({ [high]: '2' }))).rejects.toThrow(
        'must be decimal numbers of 20 digits',
      );
    }
  });

  it('protects the labels, owner and finalizer, and also a Lease without labels', async () => {
    const changed =
      (metadata: Partial<Lease['metadata']>) =>
      (lease: Lease): Lease => ({
        ...lease,
        metadata: { ...lease.metadata, ...metadata },
      });
    for (const by of [editor.client, client]) {
      await expect(write(by, ledger, changed({ labels: {} }))).rejects.toThrow('the labels');
      await expect(write(by, ledger, changed({ ownerReferences: [] }))).rejects.toThrow('the owner references of');
      await expect(write(by, ledger, changed({ finalizers: [] }))).rejects.toThrow('finalizer sluice.dev/ledger');
      // Also try all changes in one request, as an attacker who knows an older version of this policy would.
      const all = changed({ labels: {}, ownerReferences: [], finalizers: [], annotations: { [high]: mark(1) } });
      await expect(write(by, ledger, all)).rejects.toThrow('the owner references of');
    }
  });

  it('only the operator may create or delete these Leases', async () => {
    const lease = await client.get(Lease, ledger);
    const { uid = '', resourceVersion: _version, uid: _uid, ...metadata } = lease?.metadata ?? { name: '' };
    for (const by of [editor.client, client]) {
      for (const key of [ledger, member]) {
        const found = (await client.get(Lease, key))?.metadata.uid ?? '';
        await expect(by.delete(Lease, key, { preconditions: { uid: found } })).rejects.toThrow(
          'cannot be deleted while its SequenceCounter exists',
        );
      }
      // Try to create two Leases: one with the same owner as the Lease that stores the counter's state but a different
      // name, and one that is named like such a Lease but has no owner.
      const copy = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' };
      // OwnerReferencesPermissionEnforcement would refuse a blocking owner reference before the policy is evaluated.
      const ownerReferences = (lease?.metadata.ownerReferences ?? []).map((one) => ({
        ...one,
        blockOwnerDeletion: false,
      }));
      const owned = { ...metadata, name: `x-${randomUUID().slice(0, 8)}`, finalizers: [], ownerReferences };
      await expect(by.create(Lease, { ...copy, metadata: owned })).rejects.toThrow('only the operator');
      const bare = { name: 'b-ledger', namespace, annotations: { [high]: mark(1) } };
      await expect(by.create(Lease, { ...copy, metadata: bare })).rejects.toThrow('only the operator');
    }
    expect((await client.get(Lease, ledger))?.metadata.uid).toBe(uid);
  });

  it('allows writes to other Leases, the advance annotation, and deleting the counter', async () => {
    const other = { namespace, name: 'shop-ledger' };
    await editor.client.create(Lease, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: other });
    const { uid = '' } = (await client.get(Lease, other))?.metadata ?? {};
    await editor.client.delete(Lease, other, { preconditions: { uid } });

    await remove('a', 'Background');
    await vi.waitFor(async () => expect(await leases(['a-ledger', 'a-0'])).toEqual([]), gone);
  });

  it('allows deleting a counter and orphaning its Leases', async () => {
    await create('c');
    await vi.waitFor(async () => expect(await leases(['c-ledger', 'c-2'])).toHaveLength(2), soon);
    await remove('c', 'Orphan');
    const key = { namespace, name: 'c-ledger' };
    await vi.waitFor(async () => {
      const { metadata } = (await client.get(Lease, key)) ?? {};
      expect([metadata?.ownerReferences, metadata?.finalizers]).toEqual([undefined, undefined]);
    }, gone);
    await editor.client.delete(Lease, key, {
      preconditions: { uid: (await client.get(Lease, key))?.metadata.uid ?? '' },
    });
  });

  it('protects a ledger without an owner until its counter is deleted, whatever the name of the counter', async () => {
    const key = { namespace, name: 'my-ledger-ledger' };
    await create('my-ledger');
    await vi.waitFor(async () => {
      expect(await client.get(ServiceAccount, { namespace, name: 'my-ledger' })).toBeDefined();
      expect((await client.get(Lease, key))?.metadata.ownerReferences).toBeUndefined();
    }, soon);
    const pods = await asAccount(client, inject('kubeconfig'), { namespace, name: 'my-ledger' });
    await vi.waitFor(() => write(pods.client, key, annotated({ [high]: mark(101) })), soon).finally(pods.close);
    const preconditions = { uid: (await client.get(Lease, key))?.metadata.uid ?? '' };
    await expect(editor.client.delete(Lease, key, { preconditions })).rejects.toThrow(
      'cannot be deleted while its SequenceCounter exists',
    );
    await expect(client.mergePatch(Lease, key, { metadata: { finalizers: null } })).rejects.toThrow('the finalizer');
    await remove('my-ledger', 'Background');
    await vi.waitFor(async () => expect((await client.get(Lease, key))?.metadata.finalizers).toBeUndefined(), soon);
    await editor.client.delete(Lease, key, { preconditions });
  });

  async function leases(names: readonly string[]): Promise<string[]> {
    const { items } = await client.list(Lease, { namespace });
    return items.map(({ metadata }) => metadata.name).filter((name) => names.includes(name));
  }

  async function remove(name: string, propagationPolicy: 'Background' | 'Orphan'): Promise<void> {
    const path = `/apis/sluice.dev/v1alpha1/namespaces/${namespace}/sequencecounters/${name}`;
    await client.raw('DELETE', path, { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy });
  }
});
