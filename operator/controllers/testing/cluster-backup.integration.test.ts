import { randomUUID } from 'node:crypto';
import { OrderBook, SequenceCounter } from '@sluice/api';
import { ADVANCE_KEY, ADVANCE_REASON_KEY, originKeys, paddedValue } from '@sluice/contract';
import {
  type Conditioned,
  ConfigMap,
  controllerOf,
  type KubeClient,
  type KubeObject,
  Lease,
  Namespace,
  type ObjectKey,
  PersistentVolumeClaim,
  type ReconcileContext,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { readRecord, writeRecord } from '../framework/issued-records.ts';
import { orderBookController } from '../order-book/controller.ts';
import { sequenceCounterController } from '../sequence-counter/controller.ts';
import { asAccount } from './access/as-account.ts';
import { installInNamespace } from './access/policies.ts';
import { backUp, listChildren, restore } from './cluster-backup.ts';
import { catalog } from './scenarios/catalog.ts';
import { type RunningController, startController } from './start-controller.ts';

// Tests pruning and restoring Sluice resources on a real API server, with the operator's own RBAC rules and admission
// policy.

const soon = { timeout: 20_000, interval: 100 };
const HIGH = 'high.sluice.dev/default';
const auth = { allowAnonymous: true };
let running: RunningController;
let client: KubeClient;

beforeAll(async () => {
  const counters = sequenceCounterController({ catalog, highWaterEveryMs: 200, homeNamespace: 'sluice-system' });
  running = await startController(inject('kubeconfig'), /^backup-/, counters, orderBookController({ catalog }));
  ({ client } = running);
});
afterAll(() => running.stop());

async function newKey(): Promise<ObjectKey> {
  const namespace = `backup-${randomUUID().slice(0, 8)}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  return { namespace, name: 'a' };
}

async function create(resource: Resource, key: ObjectKey, spec: object): Promise<KubeObject> {
  const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata: { ...key }, spec };
  const created = await client.create(resource, object as KubeObject);
  await expect.poll(() => reasonOf(resource, key, 'Accepted'), soon).toBe('Valid');
  return created;
}

async function reasonOf(resource: Resource, key: ObjectKey, type: string): Promise<string | undefined> {
  const found: Conditioned | undefined = await client.get(resource, key);
  return found?.status?.conditions?.find((condition) => condition.type === type)?.reason;
}

const highWaterOf = async (key: ObjectKey) => (await client.get(SequenceCounter, key))?.status?.highWater;
const podsOf = async (key: ObjectKey) => (await client.get(StatefulSet, key))?.spec?.replicas;

/** A counter whose replicas have reserved the numbers up to 500,000. */
async function usedCounter(): Promise<{ key: ObjectKey; ledgerKey: ObjectKey; counter: KubeObject }> {
  const key = await newKey();
  const ledgerKey = { ...key, name: 'a-ledger' };
  const counter = await create(SequenceCounter, key, { auth });
  await client.mergePatch(Lease, ledgerKey, { metadata: { annotations: { [HIGH]: paddedValue(500_001n) } } });
  await expect.poll(() => highWaterOf(key), soon).toBe('500000');
  return { key, ledgerKey, counter };
}

test('a SequenceCounter that is deleted with its ledger stops, until the command in its message starts it over', async () => {
  const { key, ledgerKey, counter } = await usedCounter();
  await client.delete(SequenceCounter, key, { preconditions: { uid: counter.metadata.uid ?? '' } });
  await expect.poll(() => client.get(SequenceCounter, key), soon).toBeUndefined();
  const { uid = '' } = (await client.get(Lease, ledgerKey))?.metadata ?? {};
  await client.delete(Lease, ledgerKey, { preconditions: { uid } });
  await expect.poll(() => listChildren(client, key.namespace), { ...soon, timeout: 90_000 }).toEqual([]);
  await create(SequenceCounter, key, { auth });
  expect(await reasonOf(SequenceCounter, key, 'Ready')).toBe('LedgerUnverified');
  const [, name = '', value] =
    /annotate seqc a (\S+)=(\S+)/.exec(JSON.stringify((await client.get(SequenceCounter, key))?.status)) ?? [];
  await client.mergePatch(SequenceCounter, key, { metadata: { annotations: { [name]: value } } });
  const highOf = async () => (await client.get(Lease, ledgerKey))?.metadata.annotations?.[HIGH];
  await expect.poll(highOf, soon).toBe(paddedValue(1n));
});

test('the Role of a namespace-scoped installation permits the records, and no other ConfigMap', async () => {
  const { namespace } = await newKey();
  await installInNamespace(client, 'rbac/leader-election.yaml', namespace);
  const account = await asAccount(client, inject('kubeconfig'), { namespace, name: 'sluice-operator' });
  onTestFinished(account.close);
  const ctx = { client: account.client, nowMs: 0, signal: new AbortController().signal } as ReconcileContext;
  const record = { uid: 'a', isFinal: false, facts: {} };
  const book = { apiVersion: 'sluice.dev/v1alpha1', kind: OrderBook.kind, metadata: { namespace: 'shop', name: 'a' } };
  await expect.poll(() => readRecord(ctx, namespace, book).then(() => true), soon).toBe(true);
  await writeRecord(ctx, namespace, book, record);
  expect(await readRecord(ctx, namespace, book)).toEqual(record);
  const other = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name: 'sluice-catalog' } };
  await expect(account.client.create(ConfigMap, other)).rejects.toMatchObject({ status: 403 });
});

test('the operator may create the claim of a backup volume', async () => {
  const key = await newKey();
  const backup = { schedule: '0 * * * *', target: { volume: { claimName: 'backups' } }, initialVolumeSize: '1Gi' };
  await create(OrderBook, key, { auth, backup, symbols: [{ name: 'A-B', tickSize: '1', lotSize: '1' }] });
  const claim = await client.get(PersistentVolumeClaim, { ...key, name: 'backups' });
  expect([claim?.spec?.resources?.requests, claim?.metadata.ownerReferences]).toEqual([{ storage: '1Gi' }, undefined]);
});

test.each(['is in place', 'is already being deleted'])(
  'a SequenceCounter that is deleted and applied again continues above its ledger, which %s',
  async (state) => {
    const { key, ledgerKey, counter } = await usedCounter();
    const { uid = '', ownerReferences } = (await client.get(Lease, ledgerKey))?.metadata ?? {};
    expect(ownerReferences).toBeUndefined();
    if (state !== 'is in place') await client.delete(Lease, ledgerKey, { preconditions: { uid } });
    await client.delete(SequenceCounter, key, { preconditions: { uid: counter.metadata.uid ?? '' } });
    await expect.poll(() => client.get(SequenceCounter, key), soon).toBeUndefined();
    const retained = (await client.get(Lease, ledgerKey))?.metadata;
    expect([retained?.finalizers, retained?.deletionTimestamp]).toEqual([undefined, undefined]);
    expect(retained?.annotations?.[originKeys.ledgerUid]).toBe(retained?.uid);
    await expect
      .poll(async () => (await listChildren(client, key.namespace)).length, { ...soon, timeout: 90_000 })
      .toBe(1);

    await create(SequenceCounter, key, { auth });
    await expect.poll(() => highWaterOf(key), soon).toBe('500000');
    expect(await reasonOf(SequenceCounter, key, 'LedgerRegressed')).toBe('LedgerConsistent');
  },
);

test('a SequenceCounter that is restored from an export is stopped until it is advanced', async () => {
  const { primaries, children } = await backUp(client, (await usedCounter()).key.namespace);
  const key = await newKey();
  await restore(client, key.namespace, [...children, ...primaries]);
  await expect.poll(() => reasonOf(SequenceCounter, key, 'LedgerRegressed'), soon).toBe('LedgerUnverified');
  await expect.poll(() => podsOf(key), soon).toBe(0);
  const annotations = { [ADVANCE_KEY]: 'default=700000', [ADVANCE_REASON_KEY]: 'restored from a backup' };
  await client.mergePatch(SequenceCounter, key, { metadata: { annotations } });
  await expect.poll(() => highWaterOf(key), soon).toBe('700000');
  expect(await podsOf(key)).toBe(3);
});

test('an OrderBook that is restored from an export adopts its own children, and can remove their fields later', async () => {
  const source = await newKey();
  const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
  await create(OrderBook, source, { replicas: 3, symbols, auth, tls: { secretName: 'book-tls' } });
  const { primaries, children } = await backUp(client, source.namespace);
  const key = await newKey();
  await restore(client, key.namespace, [...children, ...primaries]);
  await expect.poll(() => reasonOf(OrderBook, key, 'Accepted'), soon).toBe('Valid');
  const uid = (await client.get(OrderBook, key))?.metadata.uid;
  const owners = (await listChildren(client, key.namespace)).map(({ object }) => controllerOf(object)?.uid);
  expect(owners).toEqual(children.map(() => uid));
  const adopted = await client.get(StatefulSet, key);
  const expected = JSON.stringify((await client.get(StatefulSet, source))?.spec);
  expect(adopted?.spec).toEqual(JSON.parse(expected.replaceAll(source.namespace, key.namespace)));

  await client.mergePatch(OrderBook, key, { spec: { tls: null } });
  await expect
    .poll(async () => JSON.stringify((await client.get(StatefulSet, key))?.spec), soon)
    .not.toContain('book-tls');
});
