import type { OrderBookSpec } from '@sluice/api';
import { quorumKeys, reportKeys } from '@sluice/contract';
import { controllerReference, type PersistentVolumeClaim, type Pod, rfc3339, type StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { bookWith, claimOf, createdSet, leaderLease, leaseWith, observedWith, planned } from '../testing/plans.ts';

type Storage = OrderBookSpec['storage'];
const NOW_MS = Date.UTC(2026, 0, 1);
const creationTimestamp = rfc3339(NOW_MS - 3_600_000);
const GIB = 2 ** 30;
const before = { size: '1Gi', storageClassName: 'slow' };

function claim(ordinal: number, { size, storageClassName = 'slow' }: Storage): PersistentVolumeClaim {
  const spec = { storageClassName, resources: { requests: { storage: size } } };
  return { ...claimOf(ordinal, { creationTimestamp }), spec, status: { phase: 'Bound', capacity: { storage: size } } };
}

/** A healthy book with the leader spot-0, whose volumes were created from `before`. */
function healthy(storage: Storage, template: Storage = storage, replicas = 3, report = {}) {
  const created = createdSet(observedWith(bookWith({ replicas, storage: template })));
  const statefulSet = { ...created, metadata: { ...created.metadata, creationTimestamp } };
  const names = Array.from({ length: replicas }, (_, ordinal) => `spot-${ordinal}`);
  const pod = (name: string): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, creationTimestamp, ownerReferences: [controllerReference(statefulSet)] },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  const member = (name: string) => ({
    ...leaseWith({ [quorumKeys.id]: `${name}.a`, [quorumKeys.follows]: 'true' }, name),
    spec: { renewTime: rfc3339(NOW_MS) },
  });
  const quorum = { [quorumKeys.members]: names.join(), [quorumKeys.voterIds]: `1:${names.map((name) => `${name}.a`)}` };
  const parts = {
    pods: names.map(pod),
    members: names.map(member),
    claims: names.map((_, ordinal) => claim(ordinal, before)),
  };
  const lease = leaderLease(1, { ...quorum, ...report });
  return { ...observedWith(bookWith({ replicas, storage }), { statefulSet, lease }), ...parts };
}

const deleted = (observed: Observed) => planned(observed, NOW_MS).delete.map(({ object }) => object.metadata.name);

describe.for<Storage>([
  { ...before, storageClassName: 'fast' },
  { ...before, size: '2Gi' },
])('a change to %j that needs new volumes', (storage) => {
  test('first recreates the StatefulSet with the same pod template, so that new claims match the spec', () => {
    const observed = healthy(storage, before);
    const { before: effects, apply, find } = planned(observed, NOW_MS);
    expect([effects.map(({ kind }) => kind), apply.length, deleted(observed)]).toEqual([['OrphanStatefulSet'], 1, []]);
    const { spec } = find('StatefulSet', 'spot') as StatefulSet;
    expect(spec?.template).toEqual(observed.statefulSet?.spec?.template);
    expect(spec?.volumeClaimTemplates?.[0]?.spec).toMatchObject(claim(0, storage).spec ?? {});
  });

  test('is not repeated if a webhook changes the template back', () => {
    const observed = healthy(storage, before);
    const { metadata } = planned(observed).find('StatefulSet', 'spot') as StatefulSet;
    expect(
      planned({ ...observed, statefulSet: { ...(observed.statefulSet as StatefulSet), metadata } }).before,
    ).toEqual([]);
  });

  test('replaces the followers first and the leader last', () => {
    const observed = healthy(storage);
    for (const ordinal of [1, 2, 0]) {
      expect(planned(observed, NOW_MS).condition('VolumeSized')?.reason).toBe('Replacing');
      expect(deleted(observed)).toEqual([`data-spot-${ordinal}`, `spot-${ordinal}`]);
      observed.claims[ordinal] = claim(ordinal, storage);
    }
    expect([deleted(observed), planned(observed).condition('VolumeSized')?.reason]).toEqual([[], 'AsSpecified']);
  });

  test('deletes nothing with a single member', () => {
    const { before: effects, delete: deletes, condition } = planned(healthy(storage, before, 1), NOW_MS);
    expect([effects, deletes]).toEqual([[], []]);
    expect(condition('VolumeSized')?.message).toContain('set spec.replicas to 3');
  });
});

test.for<[string, (observed: ReturnType<typeof healthy>) => unknown]>([
  [
    'has a new volume and no vote yet',
    ({ members }) => Object.assign(members[2]?.metadata.annotations ?? {}, { [quorumKeys.id]: 'spot-2.b' }),
  ],
  ['lags', ({ members }) => Object.assign(members[2]?.metadata.annotations ?? {}, { [quorumKeys.follows]: 'false' })],
  [
    'has stopped renewing its Lease',
    ({ members }) => Object.assign(members[0]?.spec ?? {}, { renewTime: rfc3339(NOW_MS - 21_000) }),
  ],
  ['has no pod', ({ pods }) => pods.pop()],
])('no volume is replaced while another member %s', ([, change]) => {
  const observed = healthy({ ...before, storageClassName: 'fast' });
  change(observed);
  expect(deleted(observed)).toEqual([]);
});

test('a StorageClass that does not exist changes nothing', () => {
  const result = planned({ ...healthy({ ...before, storageClassName: 'typo' }, before), isClassMissing: true }, NOW_MS);
  expect([result.before, result.delete, result.condition('VolumeSized')?.reason]).toEqual([
    [],
    [],
    'StorageClassNotFound',
  ]);
});

test.for([
  ['has room', '1Gi', 79, 0.97, '1Gi', 'AsSpecified'],
  ['is 80% full', '1Gi', 80, 0.97, '1536Mi', 'Growing'],
  ['has not reported its expansion yet', '1536Mi', 80, 0.97, '1536Mi', 'AsSpecified'],
  ['is 80% full again', '1536Mi', 80, 1.45, '2Gi', 'Growing'],
  ['is full at the maximum', '2Gi', 95, 1.95, '2Gi', 'MaxSizeReached'],
  ['shares a full disk', '1Gi', 95, 100, '1Gi', 'AsSpecified'],
] as const)('with maxSize, a volume that %s is sized as expected', ([, size, percent, gib, wanted, reason]) => {
  const report = { [quorumKeys.diskUsed]: String(percent), [reportKeys.volumeBytes]: String(Math.round(gib * GIB)) };
  const observed = healthy({ ...before, maxSize: '2Gi' }, before, 1, report);
  const claims = [claim(0, { size })];
  const { find, condition } = planned({ ...observed, claims, expandableClasses: new Set(['slow']) }, NOW_MS);
  expect(find<PersistentVolumeClaim>('PersistentVolumeClaim', 'data-spot-0')?.spec?.resources?.requests?.storage).toBe(
    wanted,
  );
  expect(condition('VolumeSized')?.reason).toBe(reason);
});

test('a book that is reapplied over its retained volume is not downgraded', () => {
  const first = healthy(before, before, 1);
  const pinned = { ...first, book: bookWith({ version: '1.1.0', storage: before }) };
  const claims = [planned(pinned).find('PersistentVolumeClaim', 'data-spot-0') as PersistentVolumeClaim];
  const again = observedWith(bookWith({ channel: 'stable', upgrade: 'Fleet' }), {
    claims,
    fleet: { unproven: ['1.1.0', '6.6.6'] },
  });
  expect(planned(again).status?.selectedVersion).toBe('1.1.0');
});

describe('a claim that was never bound follows the spec', () => {
  const fast = { ...before, storageClassName: 'fast' };
  const pending = (): PersistentVolumeClaim => ({ ...claim(0, before), status: { phase: 'Pending' } });
  const withClaim = (one: PersistentVolumeClaim, storage: Storage = fast) => ({
    ...healthy(storage, storage, 1),
    claims: [one],
  });

  test.for([fast, { ...before, size: '500Mi' }])(
    'to %j: first the claim template, then the claim and its pod',
    (storage) => {
      const first = planned({ ...healthy(storage, before, 1), claims: [pending()] }, NOW_MS);
      expect(first.before).toMatchObject([{ kind: 'OrphanStatefulSet' }]);
      expect(first.delete).toEqual([]);
      expect(deleted(withClaim(pending(), storage))).toEqual(['data-spot-0', 'spot-0']);
    },
  );

  test('but is kept while the new class does not exist either', () => {
    expect(deleted({ ...withClaim(pending()), isClassMissing: true })).toEqual([]);
  });

  test.for<[string, (claim: PersistentVolumeClaim) => unknown]>([
    ['is bound', (one) => Object.assign(one, claim(0, before))],
    ['has lost its volume', (one) => Object.assign(one, { status: { phase: 'Lost' } })],
    ['is being bound', ({ spec = {} }) => Object.assign(spec, { volumeName: 'pv' })],
    [
      'was bound',
      ({ metadata }) => Object.assign(metadata, { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } }),
    ],
    [
      'has a data source',
      ({ spec = {} }) => Object.assign(spec, { dataSource: { kind: 'VolumeSnapshot', name: 'a' } }),
    ],
    [
      'was restored by Velero',
      ({ metadata }) => Object.assign(metadata.labels ?? {}, { 'velero.io/restore-name': 'a' }),
    ],
    ['was changed by admission', ({ metadata }) => Object.assign(metadata, { creationTimestamp: rfc3339(NOW_MS) })],
  ])('but a claim that %s is not deleted', ([, change]) => {
    const one = pending();
    change(one);
    expect(deleted(withClaim(one))).toEqual([]);
  });
});

describe('a class that is removed from the spec', () => {
  const unnamed = { size: '1Gi' };
  const pending = (ordinal: number) => ({ ...claim(ordinal, before), status: { phase: 'Pending' as const } });
  /** Returns the class in the claim template that the plan applies. */
  const templateClass = (observed: Observed) =>
    planned(observed, NOW_MS).find<StatefulSet>('StatefulSet', 'spot')?.spec?.volumeClaimTemplates?.[0]?.spec
      ?.storageClassName;

  test('stays in use if it has provided a volume', () => {
    const claims = [claim(0, { ...before, storageClassName: 'standard' }), claim(1, before), pending(2)];
    expect(templateClass({ ...healthy(unnamed, before), claims })).toBe('slow');
  });

  test('gives way to the class of the volumes, even before a claim was replaced', () => {
    expect(templateClass(healthy(unnamed, { ...before, storageClassName: 'broken' }))).toBe('slow');
  });

  test('gives way to the default class only if the book never had data', () => {
    const observed = { ...healthy(unnamed, before, 1), claims: [pending(0)], lease: undefined };
    expect(templateClass(observed)).toBeUndefined();
    expect(templateClass({ ...observed, book: { ...observed.book, status: { sequence: '7' } } })).toBe('slow');
  });
});

describe('FileSystemResizePending on three members', () => {
  const larger = { ...before, size: '2Gi' };
  function resizing(nodeError?: string, annotations: Record<string, string> = { 'sluice.dev/resized': 'true' }) {
    const lastTransitionTime = rfc3339(NOW_MS - 600_000);
    const conditions = [
      { type: 'FileSystemResizePending', status: 'True', lastTransitionTime },
      ...(nodeError === undefined ? [] : [{ type: 'NodeResizeError', status: 'True', message: nodeError }]),
    ];
    const status = { phase: 'Bound', capacity: { storage: '1Gi' }, conditions };
    const claims = [0, 1, 2].map((ordinal) => claim(ordinal, larger));
    return {
      ...healthy(larger),
      claims: claims.map((one) => ({ ...one, metadata: { ...one.metadata, annotations }, status })),
    };
  }

  test('restarts no pod for a resize that the operator did not request', () => {
    expect(deleted(resizing(undefined, {}))).toEqual([]);
    expect(planned(resizing(undefined, {}), NOW_MS).condition('VolumeSized')?.message).toContain('delete its pod');
  });

  test('restarts each pod once, the leader last', () => {
    const observed = resizing();
    for (const ordinal of [1, 2, 0]) {
      expect(deleted(observed)).toEqual([`spot-${ordinal}`]);
      Object.assign(observed.pods[ordinal]?.metadata ?? {}, { creationTimestamp: rfc3339(NOW_MS - 60_000) });
    }
    expect(deleted(observed)).toEqual([]);
  });

  test.for<[string, (observed: ReturnType<typeof resizing>) => unknown]>([
    ['lags', ({ members }) => Object.assign(members[2]?.metadata.annotations ?? {}, { [quorumKeys.follows]: 'false' })],
    ['is not ready', ({ pods }) => Object.assign(pods[2] ?? {}, { status: {} })],
    ['is terminating', ({ pods }) => Object.assign(pods[2]?.metadata ?? {}, { deletionTimestamp: rfc3339(NOW_MS) })],
    ['has no pod', ({ pods }) => pods.pop()],
  ])('restarts no pod while another member %s', ([, change]) => {
    const observed = resizing();
    change(observed);
    expect(deleted(observed)).toEqual([]);
  });

  test.for([
    ['rpc error: code = FailedPrecondition desc = volume is in use', ['spot-1'], 'FileSystemResizePending'],
    ['rpc error: code = Internal desc = resize2fs failed', [], 'ExpansionFailed'],
  ] as const)('after "%s", restarts %j', ([error, pods, reason]) => {
    expect(deleted(resizing(error))).toEqual(pods);
    expect(planned(resizing(error), NOW_MS).condition('VolumeSized')?.reason).toBe(reason);
  });
});

test('the only member keeps the size that it has grown to when a restore deletes its volume', () => {
  const observed = healthy({ ...before, maxSize: '100Gi' }, before, 1);
  const transition = { type: 'Restore', id: 'a', phase: 'DeletingVolumes', replaces: 'uid-spot', timeline: 2 } as const;
  const { find } = planned({
    ...observed,
    book: { ...observed.book, status: { transition } },
    statefulSet: { ...observed.statefulSet, spec: { ...observed.statefulSet?.spec, replicas: 0 } } as StatefulSet,
    claims: [claim(0, { size: '3072Mi' })],
    pods: [],
  });
  const [template] = find<StatefulSet>('StatefulSet', 'spot')?.spec?.volumeClaimTemplates ?? [];
  expect(template?.spec?.resources?.requests?.storage).toBe('3072Mi');
});
