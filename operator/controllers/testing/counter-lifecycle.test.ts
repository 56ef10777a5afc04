import { SequenceCounter } from '@sluice/api';
import {
  ADVANCE_KEY,
  ADVANCE_REASON_KEY,
  type CounterSettings,
  ledgerKeys,
  originKeys,
  paddedValue,
} from '@sluice/contract';
import { ConfigMap, controllerReference, KubeApiError, Lease, Namespace, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { type BackupItem, backUp, fromEarlierRelease, restore } from './cluster-backup.ts';
import { type InMemoryOperator, inMemoryOperator } from './in-memory-operator.ts';

// What happens to the numbers of a SequenceCounter that is deleted and applied again, or restored from a backup.

const key = { namespace: 'shop', name: 'a' };
const ledgerKey = { namespace: 'shop', name: 'a-ledger' };
const restored = { namespace: 'restored', name: 'a' };
const HIGH = 'high.sluice.dev/default';
const base = { auth: { allowAnonymous: true } };
const postgres = { type: 'Postgres', postgres: { secretName: 'db' } };
const inPostgres = { [ledgerKeys.successor]: 'Postgres/db/sluice_ledger row', [ledgerKeys.nonce]: '1' };
const propagations = ['Background', 'Foreground', 'Orphan'] as const;

/** An operator with a counter whose replicas have reserved the numbers up to 500,000. */
async function withCounter(spec: object = {}, annotations: object = {}): Promise<InMemoryOperator> {
  const operator = await inMemoryOperator();
  await operator.create(SequenceCounter, key, { ...base, ...spec });
  await reserve(operator, 500_001n, annotations);
  return operator;
}

async function reserve({ client, settle }: InMemoryOperator, high: bigint, more: object = {}): Promise<void> {
  const annotations = { [HIGH]: paddedValue(high), ...more };
  await client.mergePatch(Lease, ledgerKey, { metadata: { annotations } });
  await settle();
}

/** Stops the operator, and gives the counter and its ledger the metadata that earlier releases wrote. */
async function downgrade({ client, model, stop }: InMemoryOperator): Promise<void> {
  await stop();
  const annotations = Object.fromEntries(Object.values(originKeys).map((name) => [name, null]));
  const counter = await client.mergePatch(SequenceCounter, key, { metadata: { annotations } });
  await client.mergePatch(Lease, ledgerKey, {
    metadata: { annotations, ownerReferences: [controllerReference(counter)] },
  });
  expect(model.peek(Lease, ledgerKey)?.metadata.finalizers).toEqual(['sluice.dev/ledger']);
}

async function advance({ client, settle }: InMemoryOperator, at: typeof key, request: string): Promise<void> {
  const annotations = { [ADVANCE_KEY]: request, [ADVANCE_REASON_KEY]: 'restored from a backup' };
  await client.mergePatch(SequenceCounter, at, { metadata: { annotations } });
  await settle();
}

/** What a user and the replicas see: the next number, whether pods run, and the reason of LedgerRegressed. */
function stateOf({ model, condition }: InMemoryOperator, at = key) {
  const next = model.peek(Lease, { ...at, name: 'a-ledger' })?.metadata.annotations?.[HIGH];
  return {
    next: next === undefined ? undefined : Number(next),
    pods: model.peek(StatefulSet, at)?.spec?.replicas ?? 0,
    reason: condition(SequenceCounter, at, 'LedgerRegressed')?.reason,
  };
}
const serving = (next: number) => ({ next, pods: 3, reason: 'LedgerConsistent' });

function storeKeyOf({ model }: InMemoryOperator, at = key): string | undefined {
  return (JSON.parse(model.peek(ConfigMap, at)?.data?.['config.json'] ?? '{}') as CounterSettings).store?.ledger;
}

const leases = ({ model }: InMemoryOperator): string[] => model.objects(Lease).map(({ metadata }) => metadata.name);

describe('a counter that is deleted and applied again', () => {
  const ways = propagations.flatMap((propagation) =>
    ['running', 'down', 'down, with a ledger of an earlier release'].map((state) => [propagation, state] as const),
  );
  test.each(ways)('continues above its retained ledger: %s deletion, operator %s', async (propagation, state) => {
    const operator = await withCounter({ store: postgres }, inPostgres);
    const storeKey = storeKeyOf(operator);
    expect(storeKey).toBe(operator.model.peek(SequenceCounter, key)?.metadata.uid);
    if (state === 'down') await operator.stop();
    else if (state !== 'running') await downgrade(operator);
    await operator.remove(SequenceCounter, key, propagation);
    if (state !== 'running') await operator.start();
    expect(operator.model.peek(SequenceCounter, key)).toBeUndefined();
    const { finalizers = [], ownerReferences = [] } = operator.model.peek(Lease, ledgerKey)?.metadata ?? {};
    expect([finalizers, ownerReferences]).toEqual([[], []]);

    await operator.create(SequenceCounter, key, { ...base, store: postgres });
    expect([stateOf(operator), storeKeyOf(operator)]).toEqual([serving(500_001), storeKey]);
    expect(operator.events('shop').filter((event) => event.startsWith('Warning'))).toEqual([]);
    expect(operator.model.peek(Lease, ledgerKey)?.metadata.finalizers).toEqual(['sluice.dev/ledger']);
  });

  test.each([false, true])('continues when its finalizer was removed by force (earlier release: %s)', async (isOld) => {
    const operator = await withCounter();
    await (isOld ? downgrade(operator) : operator.stop());
    await operator.client.mergePatch(SequenceCounter, key, { metadata: { finalizers: null } });
    await operator.remove(SequenceCounter, key);
    await operator.create(SequenceCounter, key, base);
    await operator.start();
    expect(stateOf(operator)).toEqual(serving(500_001));
  });

  test.each([1, 2, 3, 4, 5])(
    'continues when the operator fails at write %i of saving a deleted ledger',
    async (failing) => {
      const operator = await withCounter();
      await downgrade(operator);
      await operator.remove(SequenceCounter, key, 'Foreground');
      let writes = 0;
      await operator.start(({ method }) =>
        method !== 'GET' && ++writes >= failing
          ? { reject: new KubeApiError(500, 'InternalError', 'injected') }
          : undefined,
      );
      expect(operator.model.peek(SequenceCounter, key)).toBeDefined();
      await operator.stop();
      await operator.start();
      expect(leases(operator)).toEqual(['a-ledger']);
      await operator.create(SequenceCounter, key, base);
      expect(stateOf(operator)).toEqual(serving(500_001));
    },
  );

  test('continues when its own export is applied', async () => {
    const operator = await withCounter();
    const { primaries } = await backUp(operator.client, 'shop');
    await reserve(operator, 600_001n);
    await operator.remove(SequenceCounter, key);
    await restore(operator.client, 'shop', primaries);
    await operator.settle();
    expect(stateOf(operator)).toEqual(serving(600_001));
  });

  test.each<[string, object, number]>([
    ['a lower start', { counters: [{ name: 'default', start: 0 }] }, 500_001],
    ['a higher start', { counters: [{ name: 'default', start: 900_000 }] }, 900_000],
    ['another step', { counters: [{ name: 'default', start: 7, step: 1_000 }] }, 500_007],
    ['other counters', { counters: [{ name: 'refunds' }] }, 500_001],
    ['another ordering and store', { ordering: 'Gapless', store: postgres }, 500_001],
  ])('keeps its high-water mark with %s', async (_, spec, next) => {
    const operator = await withCounter();
    await operator.remove(SequenceCounter, key);
    await operator.create(SequenceCounter, key, { ...base, ...spec });
    expect(stateOf(operator)).toEqual(serving(next));
    expect(operator.events('shop')).toContain('Normal LedgerReused');
  });

  const cycling = (settings: object) => ({ counters: [{ name: 'default', cycle: true, ...settings }] });
  const family = (...names: string[]) => ({
    ordering: 'Gapless',
    store: postgres,
    counters: [{ name: 'default', series: { parts: names.map((name) => ({ name })) } }],
  });

  test.each([
    ['another range after a wrap', cycling({ max: 1_000 }), cycling({ max: 2_000 }), 'False'],
    ['the same range', cycling({ max: 1_000 }), cycling({ max: 1_000, min: 1 }), 'True'],
    ['another range before any wrap', cycling({ max: 1e6 }), cycling({ max: 2e6 }), 'True'],
    ['no cycle any more', cycling({ max: 1_000 }), {}, 'True'],
    ['a further part', family('tenant'), family('tenant', 'year'), 'False'],
    ['swapped parts', family('tenant', 'year'), family('year', 'tenant'), 'False'],
    ['a renamed part', family('tenant'), family('customer'), 'True'],
  ])('with %s is checked against the retained ledger', async (_, before, after, status) => {
    const operator = await withCounter(before);
    await operator.remove(SequenceCounter, key);
    await operator.create(SequenceCounter, key, { ...base, ...after });
    const accepted = operator.condition(SequenceCounter, key, 'Accepted');
    expect(accepted).toMatchObject(status === 'True' ? { status } : { status, reason: 'DefinitionChanged' });
    expect(stateOf(operator).pods > 0).toBe(status === 'True');

    if (status === 'True') return;
    await operator.remove(SequenceCounter, key);
    await operator.create(SequenceCounter, key, { ...base, ...before });
    expect(operator.condition(SequenceCounter, key, 'Accepted')?.status).toBe('True');
  });

  test('is rejected if it is Gapless and the retained ledger is in another external store', async () => {
    const operator = await withCounter({ store: postgres }, inPostgres);
    await operator.remove(SequenceCounter, key);
    const before = operator.model.peek(Lease, ledgerKey);
    const store = { type: 'Postgres', postgres: { secretName: 'other' } };
    await operator.create(SequenceCounter, key, { ...base, ordering: 'Gapless', store, deletionPolicy: 'Delete' });
    expect(operator.condition(SequenceCounter, key, 'Accepted')?.reason).toBe('LedgerInOtherStore');
    await operator.remove(SequenceCounter, key);
    expect(operator.model.peek(Lease, ledgerKey)).toEqual(before);
  });

  test.each(['behind', 'missing'])('stays stopped if its ledger was %s', async (fault) => {
    const operator = await withCounter();
    if (fault === 'behind') await reserve(operator, 101n);
    else {
      await operator.client.mergePatch(Lease, ledgerKey, { metadata: { finalizers: null } });
      await operator.remove(Lease, ledgerKey);
    }
    await operator.remove(SequenceCounter, key);
    await operator.create(SequenceCounter, key, base);
    expect(stateOf(operator)).toEqual({ next: 500_001, pods: 0, reason: 'LedgerUnverified' });
  });

  test('stops after its retained ledger is deleted', async () => {
    const operator = await withCounter();
    await operator.remove(SequenceCounter, key);
    await operator.remove(Lease, ledgerKey);
    await operator.create(SequenceCounter, key, base);
    expect(stateOf(operator)).toEqual({ next: 500_001, pods: 0, reason: 'LedgerUnverified' });
  });
});

describe('deletionPolicy', () => {
  test.each(propagations)('Delete removes the ledger unless dependents are orphaned: %s', async (propagation) => {
    const operator = await withCounter({ deletionPolicy: 'Delete' });
    await operator.stop();
    await operator.remove(SequenceCounter, key, propagation);
    await operator.start();
    await operator.create(SequenceCounter, key, base);
    expect(stateOf(operator)).toEqual(serving(propagation === 'Orphan' ? 500_001 : 1));
  });

  test.each([
    ['Retain', 'Delete', []],
    ['Delete', 'Retain', ['a-ledger']],
  ])('a change from %s to %s counts even if the operator sees it only at the deletion', async (from, to, left) => {
    const operator = await withCounter({ deletionPolicy: from });
    await operator.stop();
    await operator.client.mergePatch(SequenceCounter, key, { spec: { deletionPolicy: to } });
    await operator.remove(SequenceCounter, key, 'Foreground');
    await operator.start();
    expect(leases(operator)).toEqual(left);
  });

  test.each([false, true])('Retain does not block namespace deletion (counter deleted first: %s)', async (isFirst) => {
    const operator = await withCounter();
    if (isFirst) await operator.remove(SequenceCounter, key);
    await operator.remove(Namespace, { namespace: '', name: 'shop' });
    await operator.settle();
    expect([operator.model.peek(Namespace, { namespace: '', name: 'shop' }), leases(operator)]).toEqual([
      undefined,
      [],
    ]);
  });
});

test('an operator upgrade detaches the ledger, and changes neither the StatefulSet nor the ConfigMap', async () => {
  const operator = await withCounter({ store: postgres }, inPostgres);
  await downgrade(operator);
  const { model } = operator;
  const before = [model.peek(StatefulSet, key), model.peek(ConfigMap, key)];
  await operator.start();
  expect([model.peek(StatefulSet, key), model.peek(ConfigMap, key)]).toEqual(before);
  expect(model.peek(Lease, ledgerKey)?.metadata.ownerReferences ?? []).toEqual([]);
  expect(stateOf(operator)).toEqual(serving(500_001));
});

describe('a counter that is restored from a backup', () => {
  type Backup = Awaited<ReturnType<typeof backUp>>;
  const withoutLedger = (items: readonly BackupItem[]) =>
    items.filter(({ object }) => object.metadata.name !== 'a-ledger');
  const withoutFinalizers = ({ resource, object }: BackupItem): BackupItem => ({
    resource,
    object: { ...object, metadata: { ...object.metadata, finalizers: [] } },
  });
  const orders: readonly [string, (backup: Backup) => BackupItem[], string][] = [
    ['before its children', ({ primaries, children }) => [...primaries, ...children], 'LedgerUnverified'],
    ['after its children', ({ primaries, children }) => [...children, ...primaries], 'LedgerUnverified'],
    ['without its ledger', ({ primaries, children }) => [...withoutLedger(children), ...primaries], 'LedgerMissing'],
    ['alone', ({ primaries }) => primaries, 'LedgerMissing'],
    [
      'without finalizers or a ledger',
      ({ primaries, children }) => [...withoutLedger(children), ...primaries].map(withoutFinalizers),
      'LedgerMissing',
    ],
  ];
  const cases = orders.flatMap(([name, order, reason]) =>
    ['this', 'an earlier'].map((release) => ({ name, order, reason, release })),
  );

  test.each(cases)('stops until it is advanced: restored $name, exported by $release release', async (one) => {
    const operator = await withCounter();
    // The export also contains the advance request of an earlier incident.
    await advance(operator, key, 'default=550000');
    const items = one.order(await backUp(operator.client, 'shop'));
    for (const item of one.release === 'this' ? items : items.map(fromEarlierRelease)) {
      await restore(operator.client, 'restored', [item]);
      await operator.settle();
    }
    expect(stateOf(operator, restored)).toMatchObject({ pods: 0, reason: one.reason });
    expect(operator.condition(SequenceCounter, restored, 'Ready')?.status).toBe('False');
    expect(operator.condition(SequenceCounter, restored, 'LedgerRegressed')?.message).toContain('before the restore');
    expect(operator.events('restored')).toContain(`Warning ${one.reason}`);

    await advance(operator, restored, 'default=700000');
    expect(stateOf(operator, restored)).toEqual(serving(700_001));
    expect(operator.model.peek(SequenceCounter, restored)?.status?.highWater).toBe('700000');
  });

  test('is recognized by its finalizer alone if an earlier release exported it', async () => {
    const operator = await withCounter();
    await restore(
      operator.client,
      'restored',
      (await backUp(operator.client, 'shop')).primaries.map(fromEarlierRelease),
    );
    await operator.settle();
    expect(stateOf(operator, restored)).toEqual({ next: undefined, pods: 0, reason: 'LedgerMissing' });
  });

  test('stops if its status is restored too', async () => {
    const operator = await withCounter();
    const { client, model } = operator;
    await advance(operator, key, 'default=550000');
    const { primaries, children } = await backUp(client, 'shop');
    await operator.stop();
    await restore(client, 'restored', [...children, ...primaries]);
    const { status } = model.peek(SequenceCounter, key) ?? {};
    await client.mergePatch(SequenceCounter, restored, { status }, { subresource: 'status' });
    await operator.start();
    expect(stateOf(operator, restored)).toEqual({ next: 500_001, pods: 0, reason: 'LedgerReplaced' });
    await advance(operator, restored, 'default=700000');
    expect(stateOf(operator, restored)).toEqual(serving(700_001));
  });

  test('names its last high-water mark, and cannot be advanced to less', async () => {
    const operator = await withCounter();
    const { primaries, children } = await backUp(operator.client, 'shop');
    await restore(operator.client, 'restored', [...children, ...primaries]);
    await operator.settle();
    const message = () => operator.condition(SequenceCounter, restored, 'LedgerRegressed')?.message;
    expect(message()).toMatch(/sluice\.dev\/advance-to.*default=500000/);
    await advance(operator, restored, 'default=499999');
    expect(message()).toContain('to a number from 500000');
    await advance(operator, restored, 'default=500000');
    expect(stateOf(operator, restored)).toEqual(serving(500_001));
  });

  test.each([true, false])('keeps its key in an external store (ledger restored: %s)', async (hasLedger) => {
    const operator = await withCounter({ store: postgres }, inPostgres);
    const { primaries, children } = await backUp(operator.client, 'shop');
    await restore(operator.client, 'restored', [...primaries, ...(hasLedger ? children : [])]);
    await operator.settle();
    await advance(operator, restored, 'default=700000');
    expect(storeKeyOf(operator, restored)).toBe(storeKeyOf(operator));
    expect(operator.model.peek(SequenceCounter, restored)?.status?.store).toBe('Postgres/db/sluice_ledger');
  });

  test('does not continue from the retained ledger of an unrelated counter', async () => {
    const operator = await withCounter();
    await operator.create(SequenceCounter, restored, base);
    await operator.remove(SequenceCounter, restored);
    await restore(operator.client, 'restored', (await backUp(operator.client, 'shop')).primaries);
    await operator.settle();
    expect(stateOf(operator, restored)).toMatchObject({ pods: 0, reason: 'LedgerUnverified' });
  });

  test('starts over only when it is advanced to 0', async () => {
    const operator = await withCounter();
    await restore(operator.client, 'restored', (await backUp(operator.client, 'shop')).primaries);
    await operator.settle();
    await operator.remove(SequenceCounter, restored);
    await operator.create(SequenceCounter, restored, base);
    expect(stateOf(operator, restored)).toMatchObject({ pods: 0, reason: 'LedgerUnverified' });
    await advance(operator, restored, 'default=0');
    expect(stateOf(operator, restored)).toEqual(serving(1));
  });
});

test('a configuration that is reverted during its rollout replaces every pod, because any may have read it', async () => {
  const operator = await withCounter();
  const template = () => operator.model.peek(StatefulSet, key)?.spec?.template;
  const change = async (patch: object): Promise<void> => {
    await operator.client.mergePatch(SequenceCounter, key, { spec: patch });
    await operator.settle();
  };
  const original = template();
  // No StatefulSet controller runs, so the rollout never completes.
  await change({ leaseDurationSeconds: 9 });
  await change({ leaseDurationSeconds: 3 });
  const reverted = template();
  expect(reverted).not.toEqual(original);
  await change({ replicas: 4 });
  expect(template()).toEqual(reverted);
});

test('scaling in keeps the Lease of a replica until the ledger Lease has reached its marks', async () => {
  const operator = await withCounter({ store: postgres }, inPostgres);
  const { client, model, settle } = operator;
  const annotations = { [HIGH]: paddedValue(600_001n) };
  await client.mergePatch(Lease, { ...key, name: 'a-1' }, { metadata: { annotations } });
  await client.mergePatch(SequenceCounter, key, { spec: { replicas: 1 } });
  await settle();
  const status = { replicas: 1, observedGeneration: model.peek(StatefulSet, key)?.metadata.generation };
  await client.mergePatch(StatefulSet, key, { status }, { subresource: 'status' });
  await settle();
  expect(leases(operator).sort()).toEqual(['a-0', 'a-1', 'a-ledger']);
  await reserve(operator, 600_001n);
  expect(leases(operator).sort()).toEqual(['a-0', 'a-ledger']);
});
