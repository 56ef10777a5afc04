import { expect, test, vi } from 'vitest';
import type { EventInput } from '../events/event.ts';
import { controllerReference, type KubeObject, keyOf, type Resource } from '../kube/object.ts';
import { ConfigMap, PersistentVolumeClaim, StatefulSet } from '../kube/resources.ts';
import { createLogger } from '../telemetry/log.ts';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '../testing/index.ts';
import { createRepairLog } from './contested.ts';
import type { ReconcileContext } from './context.ts';
import { defaultPlanSettings, executePlan, type PlanSettings } from './execute-plan.ts';
import type { PlannedApply, PlannedDelete } from './plan.ts';

// Checks that an object is written or deleted only if it is absent, owned by the primary's UID, or annotated for
// adoption.

const kindOf = (kind: string): Resource => ({
  group: 'example.org',
  version: 'v1',
  kind,
  plural: `${kind.toLowerCase()}s`,
  namespaced: true,
});
const [Thing, Other] = [kindOf('Thing'), kindOf('Other')];
const namespace = 'default';
const settings = { ...defaultPlanSettings, rivals: [Thing, Other] } satisfies PlanSettings;
const adopt = (by: string) => ({ [settings.adoptAnnotation]: by });

async function setUp({ isUnfiltered = false } = {}) {
  const clock = new VirtualClock();
  const model = new ApiServerModel({ clock, random: seededRandom(1), resources: [Thing, Other] });
  const { client } = createModelCluster(model, { userAgent: 'operator' });
  const person = createModelCluster(model, { userAgent: 'person' }).client;
  const thing = await client.create(Thing, {
    apiVersion: 'example.org/v1',
    kind: 'Thing',
    metadata: { name: 'shop', namespace },
  });
  const writes: string[] = [];
  model.onWrite(({ user, verb, key }) => void (user === 'operator' && writes.push(`${verb} ${key.name}`)));
  const events: EventInput[] = [];
  const repairs = createRepairLog();
  /** Returns a context whose cache contains `shown`, or by default the API server's current objects. */
  const ctx = (shown?: readonly KubeObject[]): ReconcileContext => ({
    client,
    cache: {
      isUnfiltered: () => isUnfiltered,
      get: (resource: Resource, key: { name: string }) =>
        shown === undefined
          ? model.peek(resource, { namespace, name: key.name })
          : shown.find(({ kind, metadata }) => kind === resource.kind && metadata.name === key.name),
    } as unknown as ReconcileContext['cache'],
    event: (_, event) => void events.push(event),
    repairs,
    conditions: () => [],
    log: createLogger('test', 'silent'),
    signal: new AbortController().signal,
    epoch: 0,
    nowMs: clock.now(),
    reason: 'test',
  });
  const run = (
    plan: { apply?: PlannedApply[]; delete?: PlannedDelete[] },
    { shown, primary = thing }: { shown?: readonly KubeObject[]; primary?: KubeObject } = {},
  ) =>
    executePlan(
      ctx(shown),
      Thing,
      primary,
      { apply: [], delete: [], status: undefined, events: [], ...plan },
      settings,
    );
  return { clock, model, client, person, thing, writes, events, run };
}

const foreign = (name: string, metadata: Partial<KubeObject['metadata']> = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...metadata },
  data: { text: 'theirs' },
});
const own = (
  primary: KubeObject,
  name: string,
  labels: Record<string, string> = { created: 'by-us' },
): PlannedApply => ({
  resource: ConfigMap,
  object: {
    ...foreign(name, { labels, ownerReferences: [controllerReference(primary)] }),
    data: { text: 'ours' },
  } as KubeObject,
});
const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'd', controller: true };

test.each([
  [
    'no owner',
    {},
    'ConfigMap b belongs to an unknown owner and was not created by this operator. To let this Thing adopt it, annotate it with sluice.dev/adopt-by: Thing/shop. Otherwise, give this Thing another name.',
  ],
  [
    'a manager',
    { labels: { 'app.kubernetes.io/managed-by': 'Helm' } },
    'ConfigMap b belongs to Helm (app.kubernetes.io/managed-by). To let this Thing adopt it',
  ],
  [
    'a controller',
    { ownerReferences: [deployment] },
    'ConfigMap b belongs to Deployment web. Give this Thing another name, or delete the conflicting object.',
  ],
  [
    'a controller, despite an adoption annotation',
    { ownerReferences: [deployment], annotations: adopt('Thing/shop') },
    'belongs to Deployment web.',
  ],
  [
    'no owner, annotated for another primary',
    { annotations: adopt('Thing/other') },
    'ConfigMap b belongs to an unknown owner',
  ],
  [
    'no owner, annotated for another kind',
    { annotations: adopt('Other/shop') },
    'ConfigMap b belongs to an unknown owner',
  ],
])(
  'an object that belongs to %s is never written, and neither is the rest of the plan',
  async (_, metadata, expectedMessage) => {
    for (const inCache of [true, false]) {
      const { model, client, thing, writes, run } = await setUp();
      const created = await client.create(ConfigMap, foreign('b', metadata));
      writes.length = 0;
      const plan = { apply: [own(thing, 'a'), own(thing, 'b')] };
      await expect(run(plan, inCache ? {} : { shown: [] })).rejects.toThrow(expectedMessage);
      await expect(run({ delete: [{ resource: ConfigMap, object: created }] })).rejects.toMatchObject({
        name: 'NameTakenError',
      });
      expect(writes).toEqual([]);
      expect(model.peek(ConfigMap, keyOf(created))?.metadata.resourceVersion).toBe(created.metadata.resourceVersion);
    }
  },
);

test('a foreign object that is created during the plan is not written', async () => {
  const { model, person, thing, run } = await setUp();
  model.onWrite(({ verb, key }) => {
    if (verb === 'apply' && key.name === 'a') void person.create(ConfigMap, foreign('b'));
  });
  await expect(run({ apply: [own(thing, 'a'), own(thing, 'b')] })).rejects.toThrow(
    'ConfigMap b belongs to an unknown owner',
  );
  expect(model.peek(ConfigMap, { namespace, name: 'b' })?.data).toEqual({ text: 'theirs' });
});

test('a create-only object is created once, never updated and never adopted', async () => {
  const { model, person, thing, writes, run } = await setUp();
  const ledger = { ...own(thing, 'a'), once: true as const };
  const key = { namespace, name: 'a' };
  await run({ apply: [ledger, own(thing, 'b')] });
  expect(writes).toEqual(['create a', 'apply b']);
  await person.mergePatch(ConfigMap, key, { data: { text: 'written since' } });
  await run({ apply: [ledger, own(thing, 'b')] });
  expect(model.peek(ConfigMap, key)?.data).toEqual({ text: 'written since' });
  const there = await person.create(ConfigMap, foreign('c', { annotations: adopt('Thing/shop') }));
  const taken = { ...own(thing, 'c'), once: true as const };
  await expect(run({ apply: [taken, own(thing, 'd')] })).rejects.toThrow('ConfigMap c cannot be adopted');
  expect(model.peek(ConfigMap, keyOf(there))?.metadata.resourceVersion).toBe(there.metadata.resourceVersion);
  // A foreign object is created while the plan is executing.
  model.onWrite(({ verb, key: { name } }) => {
    if (verb === 'apply' && name === 'd') void person.create(ConfigMap, foreign('e'));
  });
  const late = { ...own(thing, 'e'), once: true as const };
  await expect(run({ apply: [own(thing, 'd'), late] })).rejects.toThrow('ConfigMap e belongs to an unknown owner');
});

test('the plan waits for the children of a deleted primary of the same name to be deleted', async () => {
  const { person, thing, run } = await setUp();
  const before = { ...controllerReference(thing), uid: 'before' };
  await person.create(ConfigMap, foreign('a', { ownerReferences: [before], finalizers: ['example.org/hold'] }));
  await expect(run({ apply: [own(thing, 'a')] })).rejects.toMatchObject({
    message: 'ConfigMap a belongs to an earlier Thing shop. Waiting for it to be deleted.',
    isPassing: true,
  });
});

test('a stale cache causes a conflict error, not NameTaken', async () => {
  const { model, thing, run } = await setUp();
  const stranger = { ...foreign('a'), metadata: { ...foreign('a').metadata, uid: 'gone', resourceVersion: '1' } };
  await expect(run({ apply: [own(thing, 'a')] }, { shown: [stranger] })).rejects.toMatchObject({ status: 409 });
  await run({ apply: [own(thing, 'a')] });
  await expect(run({ apply: [own(thing, 'a')] }, { shown: [] })).rejects.toMatchObject({ status: 409 });
  expect(model.objects(ConfigMap)).toHaveLength(1);
});

test('after NameTaken, a cache that shows the object as owned is not trusted, and nothing is written', async () => {
  const { model, person, thing, writes, run } = await setUp();
  await run({ apply: [own(thing, 'a'), own(thing, 'b')] });
  const before = model.objects(ConfigMap);
  const [a] = before;
  await person.delete(ConfigMap, keyOf(a as KubeObject), { preconditions: { uid: a?.metadata.uid ?? '' } });
  await person.create(ConfigMap, foreign('a'));
  const condition = {
    type: 'Accepted',
    status: 'False' as const,
    reason: 'NameTaken',
    message: '',
    lastTransitionTime: '',
  };
  const primary = { ...thing, status: { conditions: [condition] } };
  const changed = own(thing, 'b', { created: 'anew' });
  writes.length = 0;
  const shown = [...before];
  await expect(run({ apply: [own(thing, 'a'), changed] }, { shown, primary })).rejects.toThrow(
    'ConfigMap a belongs to an unknown owner',
  );
  expect(writes).toEqual([]);
  // After the foreign object is deleted, the plan succeeds.
  const [theirs] = model.objects(ConfigMap).filter(({ metadata }) => metadata.name === 'a');
  await person.delete(ConfigMap, keyOf(theirs as KubeObject), { preconditions: { uid: theirs?.metadata.uid ?? '' } });
  await run({ apply: [own(thing, 'a'), changed] }, { primary });
  expect(writes).toEqual(['apply a', 'apply b']);
});

test('an owned child that lost its selector labels gets them back', async () => {
  const { model, person, thing, run } = await setUp();
  await run({ apply: [own(thing, 'a')] });
  const key = { namespace, name: 'a' };
  await person.mergePatch(ConfigMap, key, { metadata: { labels: { created: null } }, data: { text: 'changed' } });
  await expect(run({ apply: [own(thing, 'a')] }, { shown: [] })).rejects.toMatchObject({ status: 409 });
  expect(model.peek(ConfigMap, key)).toMatchObject({ metadata: { labels: { created: 'by-us' } } });
  await run({ apply: [own(thing, 'a')] });
  expect(model.peek(ConfigMap, key)?.data).toEqual({ text: 'ours' });
});

test('an object annotated for adoption is adopted, with one event', async () => {
  const { model, person, thing, events, writes, run } = await setUp();
  await person.create(ConfigMap, foreign('a', { annotations: adopt('Thing/shop') }));
  for (let i = 0; i < 3; i++) await run({ apply: [own(thing, 'a')] });
  expect(model.peek(ConfigMap, { namespace, name: 'a' })).toMatchObject({
    metadata: { ownerReferences: [{ kind: 'Thing', name: 'shop', controller: true }] },
    data: { text: 'ours' },
  });
  expect(writes).toEqual(['apply a']);
  expect(events).toMatchObject([{ reason: 'Adopted', note: expect.stringContaining('Adopted ConfigMap a') }]);
});

test('an object annotated for adoption after planning is adopted only by the next plan', async () => {
  const { person, thing, writes, run } = await setUp();
  const handed = await person.create(ConfigMap, foreign('a', { annotations: adopt('Thing/shop') }));
  const decidedOn = (observed: KubeObject | undefined) => ({ apply: [{ ...own(thing, 'a'), observed }] });
  await expect(run(decidedOn(undefined))).rejects.toMatchObject({ status: 409 });
  expect(writes).toEqual([]);
  await run(decidedOn(handed));
  expect(writes).toEqual(['apply a']);
});

test('of two primaries with the same name, the older one gets the children and the newer one writes nothing', async () => {
  const { clock, model, client, thing, writes, run } = await setUp();
  await clock.advance(2_000);
  const created = { apiVersion: 'example.org/v1', kind: 'Other', metadata: { name: 'shop', namespace } };
  const second = await client.create(Other, created);
  writes.length = 0;
  const asSecond = () =>
    executePlan(
      {
        client,
        nowMs: 0,
        repairs: createRepairLog(),
        cache: { get: () => undefined },
        log: createLogger('test', 'silent'),
        signal: new AbortController().signal,
      } as unknown as ReconcileContext,
      Other,
      second,
      { apply: [own(second, 'a')], delete: [], status: undefined, events: [] },
      settings,
    );
  await expect(asSecond()).rejects.toThrow(
    'The name shop belongs to Thing shop, which was created first. Give this Other another name.',
  );
  expect(writes).toEqual([]);
  await run({ apply: [own(thing, 'a')] });
  expect(model.peek(ConfigMap, { namespace, name: 'a' })).toBeDefined();
});

test('a primary that already has a child keeps its name, even if another primary is older', async () => {
  const { clock, client, thing, run } = await setUp();
  await run({ apply: [own(thing, 'a')] });
  const first = { apiVersion: 'example.org/v1', kind: 'Other', metadata: { name: 'shop', namespace } };
  await client.create(Other, first);
  await clock.advance(1_000);
  await run({ apply: [own(thing, 'a'), own(thing, 'b')] }, { primary: thing });
});

const set = (primary: KubeObject): PlannedApply => ({
  resource: StatefulSet,
  object: {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'shop', namespace, ownerReferences: [controllerReference(primary)] },
  },
  implies: [{ resource: PersistentVolumeClaim, key: { namespace, name: 'data-shop-0' }, labels: { app: 'shop' } }],
});
const claim = (metadata: Partial<KubeObject['metadata']>): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data-shop-0', namespace, ...metadata },
});

test.each([
  ['has other labels', claim({ labels: { app: 'postgresql' } }), false],
  ['has no labels', claim({}), false],
  [
    'belongs to another StatefulSet',
    claim({
      labels: { app: 'shop' },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'pg', uid: 'x' }],
    }),
    false,
  ],
  ['was left by a StatefulSet of this name', claim({ labels: { app: 'shop' } }), true],
  ['is handed over', claim({ annotations: adopt('Thing/shop') }), true],
])('a StatefulSet whose claim %s', async (_, there, isMade) => {
  const { model, person, thing, writes, run } = await setUp();
  await person.create(PersistentVolumeClaim, there);
  const outcome = run({ apply: [own(thing, 'a'), set(thing)] });
  if (isMade) await outcome;
  else await expect(outcome).rejects.toThrow('PersistentVolumeClaim data-shop-0 belongs to');
  expect(writes.filter((write) => write.startsWith('apply'))).toEqual(isMade ? ['apply a', 'apply shop'] : []);
  expect(model.peek(PersistentVolumeClaim, keyOf(there))?.metadata.labels?.app === 'shop').toBe(
    isMade || there.metadata.labels?.app === 'shop',
  );
  expect(model.objects(StatefulSet)).toHaveLength(isMade ? 1 : 0);
});

test('a claim is owned through its StatefulSet, by owner reference or, without one, by labels', async () => {
  const { person, client, thing, writes, run } = await setUp();
  await run({ apply: [set(thing)] });
  const through = await client.get(StatefulSet, { namespace, name: 'shop' });
  if (through === undefined) throw new Error('it was made');
  const belongs = { through, labels: { app: 'shop' } };
  const grow = (object: KubeObject) =>
    run({
      apply: [
        { resource: PersistentVolumeClaim, object: claim({ labels: { grown: 'yes' } }), observed: object, belongs },
      ],
    });
  const theirs = await person.create(PersistentVolumeClaim, claim({ labels: { app: 'pg' } }));
  writes.length = 0;
  await expect(grow(theirs)).rejects.toThrow('belongs to an unknown owner');
  await expect(run({ delete: [{ resource: PersistentVolumeClaim, object: theirs, belongs }] })).rejects.toThrow(
    'belongs to an unknown owner',
  );
  expect(writes).toEqual([]);
  const ours = await person.mergePatch(PersistentVolumeClaim, keyOf(theirs), { metadata: { labels: { app: 'shop' } } });
  await grow(ours);
  expect(writes).toEqual(['apply data-shop-0']);
  // Matching labels do not make a PersistentVolumeClaim belong to the primary if the claim has another owner.
  const ownerReferences = [{ ...controllerReference(through), uid: 'another', controller: false }];
  const owned = await person.mergePatch(PersistentVolumeClaim, keyOf(theirs), { metadata: { ownerReferences } });
  await expect(run({ delete: [{ resource: PersistentVolumeClaim, object: owned, belongs }] })).rejects.toMatchObject({
    name: 'NameTakenError',
  });
});

test('a field that another writer keeps reverting is skipped temporarily, and the rest of the plan is applied', async () => {
  const { clock, model, person, thing, writes, run } = await setUp();
  const insist = () => person.apply(ConfigMap, foreign('a'), { fieldManager: 'them' });
  const outcomes: string[] = [];
  for (let turn = 0; turn < 40; turn++) {
    await run({ apply: [own(thing, 'a'), own(thing, 'b', { turn: String(turn) })] }).then(
      () => outcomes.push('written'),
      (error: Error) => outcomes.push(error.message),
    );
    await insist();
    await clock.advance(1_000);
  }
  const reported =
    'ConfigMap a: field manager them keeps reverting .data.text. The operator has temporarily stopped updating this object. Configure the other manager not to change these fields.';
  expect(new Set(outcomes)).toEqual(new Set(['written', reported]));
  // Expect seven applies: the initial write, five repairs of the overwritten field, and one more after 30 seconds.
  expect(writes.filter((write) => write === 'apply a')).toHaveLength(7);
  expect(writes.filter((write) => write === 'apply b')).toHaveLength(40);
  // After the other writer stops, the field is repaired.
  await clock.advance(120_000);
  await run({ apply: [own(thing, 'a')] });
  expect(model.peek(ConfigMap, { namespace, name: 'a' })?.data).toEqual({ text: 'ours' });
});

test('planning a child without a controller reference to its primary throws', async () => {
  const { run } = await setUp();
  await expect(run({ apply: [{ resource: ConfigMap, object: foreign('a') }] })).rejects.toThrow(
    'has no controller reference',
  );
});

test('a name that an unfiltered cache shows as free is not read from the API server', async () => {
  const { client, thing, writes, run } = await setUp({ isUnfiltered: true });
  const get = vi.spyOn(client, 'get');
  await run({ apply: [own(thing, 'a'), own(thing, 'b')] });
  expect(writes).toHaveLength(2);
  expect(get.mock.calls.map(([{ kind }]) => kind)).toEqual(['Other']);
});

test.each([
  ['current', {}],
  ['stale', { shown: [] }],
])('a foreign object is not overwritten when an unfiltered cache is %s', async (_, cache) => {
  const { person, thing, writes, run } = await setUp({ isUnfiltered: true });
  await person.create(ConfigMap, foreign('a'));
  await expect(run({ apply: [own(thing, 'a')] }, cache)).rejects.toThrow('ConfigMap a belongs to an unknown owner');
  expect(writes).toEqual([]);
});
