import { OrderBook, RELEASE } from '@sluice/api';
import { FAULTS_KEY, leaderReport } from '@sluice/contract';
import { keyOf, Lease, type Pod, Service, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { type Recording, readRecordings, upgradeOperator } from '../../testing/previous-release/installation.ts';
import { leaseName } from '../spec/names.ts';
import { hasRaftSidecar } from '../spec/previous-release.ts';
import { backup, bookWith, claimOf, createdSet, leaderLease, observedWith, planned } from '../testing/plans.ts';
import { ResourceQuota } from './quota.ts';

const replicated = { journal: { type: 'Replicated' } };

/** A book that the previous release created with a file journal. `minimal` has no `journal.type`. */
async function fileJournalBook(name: 'minimal' | 'file-journal' = 'minimal') {
  const isMatch = ({ resource }: Recording) => resource.kind === OrderBook.kind && resource.metadata.name === name;
  const recording = readRecordings().find(isMatch) as Recording;
  const { model, client, reconcile } = await upgradeOperator(recording);
  const key = keyOf(recording.resource);
  const template = () => model.peek(StatefulSet, key)?.spec?.template;
  const condition = (type: string) => model.peek(OrderBook, key)?.status?.conditions?.find((one) => one.type === type);
  async function edit(patch: object): Promise<void> {
    await client.mergePatch(OrderBook, key, patch);
    await reconcile();
  }
  return { model, client, key, original: template(), template, condition, edit, reconcile };
}

describe('a new book', () => {
  test('has the replicated log, and gets more members without a new pod template', () => {
    const statefulSet = createdSet(observedWith(bookWith({})));
    expect(hasRaftSidecar(statefulSet.spec?.template)).toBe(true);
    const scaled = createdSet(observedWith(bookWith({ replicas: 3 }), { statefulSet }));
    expect(scaled.spec?.template).toEqual(statefulSet.spec?.template);
    expect(createdSet(observedWith(bookWith({ journal: { type: 'Replicated', fsync: 'EveryBatch' } })))).toEqual(
      statefulSet,
    );
  });

  test('has it over a retained volume too', () => {
    expect(hasRaftSidecar(createdSet(observedWith(bookWith({}), { claims: [claimOf(0)] })).spec?.template)).toBe(true);
  });

  test('with journal.type File is rejected, but a replicated one that has the value keeps running', () => {
    const book = bookWith({ journal: { type: 'File', fsync: 'EveryBatch' } });
    const created = planned(observedWith(book));
    expect([created.apply, created.condition('Accepted')?.reason]).toEqual([[], 'ConversionRequired']);
    const statefulSet = createdSet(observedWith(bookWith({})));
    expect(planned(observedWith(book, { statefulSet })).condition('Accepted')?.status).toBe('True');
  });
});

describe('a book with a file journal', () => {
  test.for(['minimal', 'file-journal'] as const)(
    '%s: announces the conversion, and makes it on request',
    async (name) => {
      const { model, template, condition, edit } = await fileJournalBook(name);
      expect(condition('ReplicatedLog')).toMatchObject({ status: 'False', reason: 'FileJournal' });
      expect(model.objects(Service)).toHaveLength(3);
      await edit({ spec: replicated });
      expect(hasRaftSidecar(template())).toBe(true);
      expect([condition('ReplicatedLog'), condition('Accepted')?.status]).toEqual([undefined, 'True']);

      const converted = template();
      await edit({ spec: { journal: { type: null } } });
      expect(template()).toEqual(converted);
    },
  );

  test('is converted together with its upgrade, to the template of a new book', async () => {
    const { template, edit } = await fileJournalBook();
    await edit({ spec: { version: RELEASE } });
    expect(template()?.spec?.initContainers).toMatchObject([
      { name: 'order-book-log', image: `order-book:${RELEASE}` },
    ]);
  });

  test('is not converted by an upgrade while its spec says File', async () => {
    const { original, template, condition, edit } = await fileJournalBook('file-journal');
    await edit({ spec: { version: RELEASE, channel: null, upgrade: null } });
    expect([template(), condition('Accepted')?.reason]).toEqual([original, 'ConversionRequired']);
  });

  test('is not converted when journal.type is removed from its manifest', async () => {
    const { original, template, condition, edit } = await fileJournalBook('file-journal');
    await edit({ spec: { journal: { type: null } } });
    expect([template(), condition('Accepted')?.status]).toEqual([original, 'True']);
  });

  test.for<object>([{ replicas: 3 }, { backup }, { limits: { maxPending: 7 } }, { pod: { labels: { team: 'risk' } } }])(
    'keeps its pod after the change %j until it is converted',
    async (spec) => {
      const { original, template, condition, edit } = await fileJournalBook();
      await edit({ spec });
      expect([template(), condition('Accepted')?.reason]).toEqual([original, 'ConversionRequired']);
      await edit({ spec: replicated });
      expect([hasRaftSidecar(template()), condition('Accepted')?.status]).toEqual([true, 'True']);
    },
  );

  test('reports the errors in its leader Lease', () => {
    const statefulSet = readRecordings()
      .filter(({ resource }) => resource.kind === OrderBook.kind)
      .flatMap(({ children }) => children)
      .find(({ kind, metadata }) => kind === StatefulSet.kind && metadata.name === 'minimal') as StatefulSet;
    const pods = [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'spot-0' } }];
    const lease = leaderLease(1, { [FAULTS_KEY]: 'an error' });
    const { condition } = planned(observedWith(bookWith({}), { statefulSet, pods, lease }));
    expect(condition('Degraded')?.message).toBe('spot-0: an error');
  });

  test('hibernates and wakes with its file journal', async () => {
    const { model, client, key, original, template, edit } = await fileJournalBook();
    const annotations = leaderReport.write({ activeAtMs: model.clock.now() });
    await client.mergePatch(Lease, { ...key, name: leaseName(key.name) }, { metadata: { annotations } });
    for (const [value, replicas] of [
      ['true', 0],
      [null, 1],
    ]) {
      await edit({ metadata: { annotations: { 'sluice.dev/hibernate': value } } });
      expect([template(), model.peek(StatefulSet, key)?.spec?.replicas]).toEqual([original, replicas]);
    }
  });

  test.for([replicated, { version: RELEASE }])('waits with %j until its quota is raised', async (spec) => {
    const { client, original, template, condition, edit, reconcile } = await fileJournalBook();
    const metadata = { namespace: 'shop', name: 'tight' };
    await client.create(ResourceQuota, {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata,
      spec: { hard: { 'limits.memory': '600Mi' } },
    });
    await edit({ spec });
    expect([template(), condition('Accepted')?.reason]).toEqual([original, 'ConversionExceedsQuota']);
    await client.mergePatch(ResourceQuota, metadata, { spec: { hard: { 'limits.memory': '1Gi' } } });
    await reconcile();
    expect([hasRaftSidecar(template()), condition('Accepted')?.status]).toEqual([true, 'True']);
  });
});

describe('the quota check of a running member', () => {
  const resources = { requests: { cpu: '100m', memory: '251Mi' }, limits: { memory: '512Mi' } };
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'spot-0' },
    spec: { containers: [{ name: 'order-book', resources }] },
  };
  const used = { cpu: '100m', 'requests.memory': '251Mi', 'limits.memory': '512Mi', 'limits.cpu': '1', pods: '1' };
  const full = { hard: { cpu: '100m' } };
  const ofClass = (name: string) => ({
    matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: [name] }],
  });

  // The pod has no StatefulSet, as after a deletion with --cascade=orphan.
  test.for<[string, NonNullable<ResourceQuota['spec']>, object, string]>([
    [
      'room for exactly the sidecar',
      { hard: { cpu: '150m', 'requests.memory': '315Mi', pods: '1' } },
      {},
      'Spec accepted',
    ],
    ['too little CPU', { hard: { cpu: '149m' } }, {}, 'ResourceQuota team lacks 1m of cpu'],
    ['too little memory', { hard: { 'limits.memory': '1000Mi' } }, {}, 'lacks 24Mi of limits.memory'],
    ['a smaller order-book container', full, { resources: { requests: { cpu: '50m' } } }, 'Spec accepted'],
    [
      'a CPU limit that the sidecar lacks',
      { hard: { 'limits.cpu': '8' } },
      {},
      'Set spec.pod.sidecarResources.limits.cpu',
    ],
    [
      'a CPU limit that it has',
      { hard: { 'limits.cpu': '2' } },
      { sidecarResources: { limits: { cpu: 1 } } },
      'Spec accepted',
    ],
    ['a scope of other pods', { ...full, scopes: ['BestEffort'] }, {}, 'Spec accepted'],
    ['a scope of this pod', { ...full, scopes: ['NotTerminating'] }, {}, 'lacks 50m'],
    [
      'another priority class',
      { ...full, scopeSelector: ofClass('batch') },
      { priorityClassName: 'high' },
      'Spec accepted',
    ],
    ['its priority class', { ...full, scopeSelector: ofClass('high') }, { priorityClassName: 'high' }, 'lacks 50m'],
  ])('with %s', ([, spec, settings, message]) => {
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'team' }, spec, status: { used } };
    const { condition } = planned(observedWith(bookWith({ pod: settings }), { pods: [pod], quotas: [quota] }));
    expect(condition('Accepted')?.message).toContain(message);
  });
});
