import { isDeepStrictEqual } from 'node:util';
import { AppDeployment, FleetUpgrade } from '@sluice/api';
import { RESTART_AT_ANNOTATION, ROLLOUT_ACTION_ANNOTATION } from '@sluice/contract';
import { ConfigMap, keyOf, Pod, ReplicaSet } from '@sluice/runtime';
import { seededRandom } from '@sluice/runtime/testing';
import { describe, expect, test } from 'vitest';
import { byTier } from '../../../test-harness/tier.ts';
import { operateFleet } from '../fleet-upgrade/testing/random-operations.ts';
import { planSettings } from '../framework/failure-reporting.ts';
import { fleetCluster, imageOf, keyIn } from './fleet-cluster.ts';

const broken = { image: imageOf('broken') };
const manualCanary = {
  replicas: 2,
  strategy: { type: 'Canary', canary: { steps: [{ weight: 50, autoPromote: false }] } },
};
const request = (text: string) => ({ metadata: { annotations: { [ROLLOUT_ACTION_ANNOTATION]: text } } });
const withEnv = (env: object) => ({ template: { spec: { containers: [{ name: 'app', ...env }] } } });
const migration = { gates: [{ name: 'migrate', before: 'Pods', job: { command: ['migrate'] } }] };
const unready = { status: { conditions: [{ type: 'Ready', status: 'False' }] } };

describe('the spec is the only truth', () => {
  test('a merged version waits for its release, and is healthy meanwhile', async () => {
    const { merge, release, running, reasons, app } = await fleetCluster({ a: {}, free: { upgrade: undefined } });
    await merge('2.0.0');
    expect(running()).toEqual({ a: '1.0.0', free: '2.0.0' });
    expect(reasons('a')).toMatchObject({ Ready: 'AllRevisionsServed', UpToDate: 'WaitsForFleetUpgrade' });
    expect(Object.keys(reasons('a')).filter((type) => ['Reconciling', 'Stalled'].includes(type))).toEqual([]);
    expect(app('a').status).toMatchObject({ observedGeneration: 2, version: '1.0.0' });
    expect(await release('2.0.0')).toMatchObject({ upgraded: 1, completionTime: expect.any(String) });
    expect(running()).toEqual({ a: '2.0.0', free: '2.0.0' });
    expect(app('a').metadata.generation).toBe(2);
  });

  test('a late merge of an earlier release downgrades nobody, and a revert is a release', async () => {
    const { merge, release, remove, running } = await fleetCluster({ a: {}, b: {} });
    for (const version of ['1.2.1', '1.3.0']) {
      await merge(version);
      await release(version);
    }
    await merge('1.2.1');
    await remove('1.2.1');
    expect(await release('1.2.1')).toMatchObject({ skippedByReason: [{ reason: 'NewerVersion', count: 2 }] });
    expect(running()).toEqual({ a: '1.3.0', b: '1.3.0' });
    await remove('1.2.1');
    await release('1.2.1', { allowDowngrade: true, soakSeconds: 600 });
    expect(running()).toEqual({ a: '1.2.1', b: '1.3.0' });
  });

  test('a release that is applied before its merge waits for it, although a new customer has the version', async () => {
    const { install, merge, release, clock, running } = await fleetCluster({ a: {} });
    await install('new', { version: '2.0.0', image: imageOf('2.0.0') });
    expect((await release('2.0.0'))?.conditions?.[0]).toMatchObject({ reason: 'NothingToUpgrade' });
    expect(running()).toEqual({ a: '1.0.0', new: '2.0.0' });
    await merge('2.0.0');
    await clock.advance(60_000);
    expect(running()).toEqual({ a: '2.0.0', new: '2.0.0' });
  });

  test('a variable, a ConfigMap and a migration move with their version, and never reach a pinned customer', async () => {
    const cluster = await fleetCluster({ a: {}, b: {}, pinned: { upgrade: 'Never' } });
    const { client, clock, merge, release, started, podsOf, reasons } = cluster;
    const envFrom = [{ configMapRef: { name: 'settings' } }];
    const settings = ['a', 'b', 'pinned'].map((namespace) => ({ namespace, name: 'settings' }));
    for (const metadata of settings)
      await client.create(ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { MODE: 'old' } });
    await merge('1.0.0', { configMaps: [{ name: 'settings' }], ...withEnv({ envFrom }) });
    await clock.advance(60_000);
    started.length = 0;
    await merge('2.0.0', { ...migration, ...withEnv({ envFrom, env: [{ name: 'NEW', value: 'yes' }] }) });
    for (const key of settings) await client.mergePatch(ConfigMap, key, { data: { MODE: 'new' } });
    await clock.advance(60_000);
    expect(started).toEqual([]);
    await release('2.0.0');
    expect([...new Set(started)]).toEqual(['a/api gate 2.0.0', 'a 2.0.0', 'b/api gate 2.0.0', 'b 2.0.0']);
    expect(podsOf('b')[0]?.spec?.containers[0]?.env).toContainEqual({ name: 'NEW', value: 'yes' });
    expect(reasons('pinned')).toMatchObject({ Progressing: 'RolloutComplete', UpToDate: 'HeldBack' });
  });

  test('a rollout in progress keeps its own gates and steps when the next version is merged', async () => {
    const { merge, release, edit, started, running } = await fleetCluster({ a: manualCanary });
    await merge('2.0.0');
    await release('2.0.0');
    await merge('3.0.0', { ...migration, strategy: { type: 'Rolling', canary: null } });
    expect(running()).toEqual({ a: '1.0.0,2.0.0' });
    await edit('a', request('promote'));
    expect(running()).toEqual({ a: '2.0.0' });
    expect(started.filter((one) => one.includes('gate'))).toEqual([]);
  });

  test.for([
    ['small', {}],
    ['too large to record', withEnv({ env: [{ name: 'BLOB', value: 'x'.repeat(70_000) }] })],
  ] as const)('a waiting application whose template is %s scales and heals on its revision', async ([, spec]) => {
    const { client, clock, merge, edit, podsOf, running } = await fleetCluster({ a: spec });
    await merge('2.0.0');
    await edit('a', { spec: { replicas: 3 } });
    const [first] = podsOf('a') as [Pod];
    await client.delete(Pod, keyOf(first), { preconditions: { uid: first.metadata.uid ?? '' } });
    await clock.advance(60_000);
    expect(podsOf('a')).toHaveLength(3);
    expect(running()).toEqual({ a: '1.0.0' });
  });

  test('a waiting application gets its ReplicaSet back', async () => {
    const { client, clock, model, merge } = await fleetCluster({ a: {} });
    await merge('2.0.0');
    const [deleted] = model.objects(ReplicaSet) as [ReplicaSet];
    await client.delete(ReplicaSet, keyOf(deleted), { preconditions: { uid: deleted.metadata.uid ?? '' } });
    await clock.advance(60_000);
    expect(model.objects(ReplicaSet)).toMatchObject([
      { metadata: { name: deleted.metadata.name }, spec: deleted.spec },
    ]);
  });

  test('a waiting application restarts on its revision', async () => {
    const { clock, merge, edit, podsOf, running } = await fleetCluster({ a: {} });
    await merge('2.0.0');
    const before = podsOf('a').map(({ metadata }) => metadata.uid);
    await edit('a', { metadata: { annotations: { [RESTART_AT_ANNOTATION]: new Date(clock.now()).toISOString() } } });
    expect(podsOf('a').filter(({ metadata }) => before.includes(metadata.uid))).toEqual([]);
    expect(running()).toEqual({ a: '1.0.0' });
  });

  test('a request admits one version once, also for a pinned customer', async () => {
    const { merge, edit, running } = await fleetCluster({ a: {}, pinned: { upgrade: 'Never' } });
    await merge('2.0.0');
    await edit('pinned', request('admit version=2.0.0'));
    expect(running()).toEqual({ a: '1.0.0', pinned: '2.0.0' });
    await merge('3.0.0');
    await edit('pinned', request('admit version=3.0.0'));
    await merge('2.0.0');
    expect(running()).toEqual({ a: '1.0.0', pinned: '3.0.0' });
  });

  test('the hold survives the loss of the status', async () => {
    const { client, merge, release, running, whileStopped } = await fleetCluster({ a: {} });
    await merge('2.0.0');
    await release('2.0.0');
    await merge('1.0.0');
    await whileStopped(() => client.mergePatch(AppDeployment, keyIn('a'), { status: null }, { subresource: 'status' }));
    expect(running()).toEqual({ a: '2.0.0' });
  });

  test.for([
    ['version', '1.0.0', 'WaitsForFleetUpgrade'],
    ['image alone', '2.0.0', 'Behind'],
  ] as const)(
    'an application whose %s release 1.0.0 replaced stays, and its manifest catches up without a restart',
    async ([, version, reason]) => {
      const ahead = { version: '2.0.0', image: imageOf('2.0.0') };
      const replaces = { version, image: imageOf('1.0.0') };
      const cluster = await fleetCluster({ a: ahead, pinned: { ...ahead, upgrade: 'Never' } });
      const { client, model, merge, started, whileStopped, reasons, app } = cluster;
      started.length = 0;
      await whileStopped(async () => {
        const fleetRelease = { ...ahead, replaces };
        for (const app of model.objects(AppDeployment)) {
          await client.mergePatch(AppDeployment, keyOf(app), { spec: replaces });
          const { selectedVersion: _, ...status } = { ...app.status, fleetRelease };
          const written = { apiVersion: app.apiVersion, kind: app.kind, metadata: keyOf(app), status };
          const stored = await client.apply(AppDeployment, written, {
            fieldManager: planSettings.fieldManager,
            subresource: 'status',
          });
          // The earlier operator still reads this field after the CRDs have been upgraded.
          expect(stored.status?.fleetRelease).toEqual(fleetRelease);
        }
        const annotations = { 'sluice.dev/release-settings': null };
        for (const one of model.objects(ReplicaSet))
          await client.mergePatch(ReplicaSet, keyOf(one), { metadata: { annotations } });
      });
      await whileStopped(async () => {});
      expect(reasons('a')).toMatchObject({ Progressing: 'RolloutComplete', UpToDate: reason });
      await merge('2.0.0');
      expect(app('a').status?.fleetRelease).toBeUndefined();
      expect(reasons('a').UpToDate).toBe('Admitted');
      expect(started).toEqual([]);
    },
  );

  test('an image selects the applications of its repository', async () => {
    const { merge, edit, release, running } = await fleetCluster({ 'a/shop': {}, 'a/admin': {} });
    await merge('2.0.0');
    await edit('a/admin', { spec: { image: 'registry.example:5000/shop-admin:2.0.0' } });
    await release('2.0.0', { applications: undefined, image: imageOf('2.0.0') });
    expect(running()).toEqual({ 'a/shop': '2.0.0', 'a/admin': '1.0.0' });
  });

  test.for(Array.from({ length: byTier({ short: 1, long: 20 }) }, (_, index) => index + 1))(
    'in random order %i of merges, releases, suspensions and reinstallations, no version changes outside a release',
    async (seed) => {
      const { client, clock } = await fleetCluster({});
      await operateFleet({
        client,
        random: seededRandom(seed),
        prefix: 'tenant',
        tenants: 5,
        applications: ['api', 'web'],
        steps: 14,
        async expectEventually(read, expected) {
          for (let round = 0; round < 40; round++) {
            await clock.advance(5_000);
            if (isDeepStrictEqual(await read(), expected)) return;
          }
          expect(await read()).toEqual(expected);
        },
      });
    },
  );
});

describe('the customer is the unit of a release', () => {
  const two = { 'a/web': {}, a: {}, 'b/web': {}, b: {} };

  test('a wave takes whole namespaces, and each gets its applications in order, with their own versions', async () => {
    const { merge, edit, release, started } = await fleetCluster(two);
    await merge('2.0.0');
    for (const path of ['a/web', 'b/web']) await edit(path, { spec: { version: '7.0.0', image: imageOf('7.0.0') } }, 0);
    started.length = 0;
    const applications = [{ name: 'web', version: '7.0.0' }, { name: 'api' }];
    expect(await release('2.0.0', { applications, soakSeconds: 600 })).toMatchObject({ upgraded: 1, total: 2 });
    expect([...new Set(started)]).toEqual(['a/web 7.0.0', 'a 2.0.0']);
  });

  test.for<[string, string, object]>([
    ['Pinned', 'b', { upgrade: 'Never' }],
    ['Pinned', 'b/web', { upgrade: 'Never' }],
    ['Paused', 'b/web', { paused: true }],
    ['OtherVersion', 'b/web', { version: '3.0.0' }],
  ])('a customer gets no application if one is skipped as %s (%s)', async ([reason, path, spec]) => {
    const { merge, edit, release, running, reasons } = await fleetCluster(two);
    await merge('2.0.0');
    await edit(path, { spec }, 0);
    expect(await release('2.0.0')).toMatchObject({ upgraded: 1, skippedByReason: [{ reason, count: 1 }] });
    expect(running()).toEqual({ a: '2.0.0', 'a/web': '2.0.0', b: '1.0.0', 'b/web': '1.0.0' });
    expect(reasons(path === 'b' ? 'b/web' : 'b').UpToDate).toBe('Behind');
  });

  test('a resumed customer catches up in order, and runs its migration only then', async () => {
    const { merge, edit, release, clock, started, running } = await fleetCluster(two);
    for (const path of ['b', 'b/web']) await edit(path, { spec: { replicas: 0 } }, 30_000);
    await merge('2.0.0', migration);
    await release('2.0.0');
    expect(started.filter((one) => /^b.*2\.0\.0/.test(one))).toEqual([]);
    for (const path of ['b/web', 'b']) await edit(path, { spec: { replicas: 1 } }, 0);
    await clock.advance(120_000);
    const order = ['b/api gate 2.0.0', 'b 2.0.0', 'b/web gate 2.0.0', 'b/web 2.0.0'];
    expect(started.filter((one) => /^b.*2\.0\.0/.test(one))).toEqual(order);
    expect(running()).toMatchObject({ b: '2.0.0', 'b/web': '2.0.0' });
  });

  test('a customer who resumes while a later version waits is listed as behind', async () => {
    const { merge, edit, release, running, reasons } = await fleetCluster({ a: {}, b: {} });
    await edit('b', { spec: { replicas: 0 } });
    await merge('2.0.0');
    await release('2.0.0');
    await merge('3.0.0');
    await edit('b', { spec: { replicas: 1 } });
    expect(running()).toEqual({ a: '2.0.0', b: '1.0.0' });
    expect([reasons('a').UpToDate, reasons('b').UpToDate]).toEqual(['WaitsForFleetUpgrade', 'Behind']);
  });

  test('a canary that waits for its promotion holds the wave, also that of the next FleetUpgrade', async () => {
    const { merge, release, remove, edit, running } = await fleetCluster({ a: manualCanary, b: {} });
    await merge('2.0.0');
    expect(await release('2.0.0', { progressDeadlineSeconds: 30 })).toMatchObject({ active: [{ namespace: 'a' }] });
    await remove('2.0.0');
    expect(await release('2.0.0')).toMatchObject({ wave: 1, upgraded: 0 });
    expect(running()).toEqual({ a: '1.0.0,2.0.0', b: '1.0.0' });
    await edit('a', request('promote'));
    expect(running()).toEqual({ a: '2.0.0', b: '2.0.0' });
  });

  test('a customer waits for the maintenance windows of all of its applications', async () => {
    const maintenance = { windows: [{ startTime: '00:30' }] };
    const { clock, merge, release, running } = await fleetCluster({ a: {}, 'a/web': { maintenance } });
    await merge('2.0.0');
    await release('2.0.0');
    expect(running()).toEqual({ a: '1.0.0', 'a/web': '1.0.0' });
    await clock.advance(1_800_000);
    expect(running()).toEqual({ a: '2.0.0', 'a/web': '2.0.0' });
  });
});

describe('a halt undoes the release', () => {
  test('a front end that fails takes its back end back, and a resume tries both again', async () => {
    const cluster = await fleetCluster({ a: { revisionHistoryLimit: 0 }, 'a/web': {}, b: {} });
    const { clock, merge, edit, release, resume, started, running, statusOf, reasons } = cluster;
    await merge('2.0.0');
    await edit('a/web', { spec: broken }, 0);
    expect(await release('2.0.0')).toMatchObject({ wave: 1, upgraded: 0, failure: { namespace: 'a', name: 'web' } });
    expect(started).toContain('a 2.0.0');
    expect(running()).toEqual({ a: '1.0.0', 'a/web': '1.0.0', b: '1.0.0' });
    expect(reasons('a/web')).toMatchObject({ Progressing: 'RolloutComplete', UpToDate: 'ReleaseUndone' });
    await edit('a/web', { spec: { image: imageOf('2.0.0') } }, 0);
    await resume('2.0.0');
    await clock.advance(180_000);
    expect(statusOf('2.0.0')?.completionTime).toBeDefined();
    expect(running()).toEqual({ a: '2.0.0', 'a/web': '2.0.0', b: '2.0.0' });
  });

  test('all upgraded customers return, in reverse order and without steps, and a new one stays', async () => {
    const cluster = await fleetCluster({ a: manualCanary, 'a/web': {}, b: {}, c: {} });
    const { client, clock, install, merge, edit, release, started, running, podsOf } = cluster;
    await merge('2.0.0');
    await install('new', { version: '2.0.0', image: imageOf('2.0.0') });
    await release('2.0.0', { waves: [50, 100], soakSeconds: 600, progressDeadlineSeconds: 30 }, 60_000);
    await edit('a', request('promote'));
    expect(running()).toMatchObject({ a: '2.0.0', 'a/web': '2.0.0', b: '2.0.0', c: '1.0.0' });
    started.length = 0;
    for (const pod of podsOf('b')) await client.mergePatch(Pod, keyOf(pod), unready, { subresource: 'status' });
    await clock.advance(180_000);
    expect(running()).toEqual({ a: '1.0.0', 'a/web': '1.0.0', b: '1.0.0', c: '1.0.0', new: '2.0.0' });
    expect([...new Set(started.filter((one) => one.startsWith('a')))]).toEqual(['a/web 1.0.0', 'a 1.0.0']);
  });

  test('the halt message has the last lines of a crashed pod, and a command that resumes', async () => {
    const { client, clock, merge, release, podsOf, statusOf, started } = await fleetCluster({ a: {} });
    await merge('2.0.0', broken);
    await release('2.0.0', {}, 10_000);
    const pod = podsOf('a').find(({ spec }) => spec?.containers[0]?.image === broken.image) as Pod;
    expect(pod.spec?.containers[0]?.terminationMessagePolicy).toBe('FallbackToLogsOnError');
    const lastState = { terminated: { exitCode: 1, message: 'starting\nDATABASE_URL is not set\n' } };
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    const containerStatuses = [{ name: 'app', ready: false, restartCount: 1, state, lastState }];
    await client.mergePatch(Pod, keyOf(pod), { status: { containerStatuses } }, { subresource: 'status' });
    await clock.advance(60_000);
    const { message = '' } = statusOf('2.0.0')?.conditions?.find(({ reason }) => reason === 'Halted') ?? {};
    expect(message).toContain('starting\nDATABASE_URL is not set');
    const [, name = '', key = '', value] = /kubectl annotate fup\/(\S+) (\S+)=(\S+) --overwrite/.exec(message) ?? [];
    started.length = 0;
    await client.mergePatch(FleetUpgrade, { namespace: '', name }, { metadata: { annotations: { [key]: value } } });
    await clock.advance(20_000);
    expect(started).toEqual(['a broken']);
  });

  test('the history names each release with its time, outcome and severed connections', async () => {
    const { merge, edit, release, app } = await fleetCluster({ a: {}, 'a/web': {} });
    await merge('2.0.0');
    await edit('a/web', { spec: broken }, 0);
    await release('2.0.0');
    const common = { startTime: expect.any(String), severedConnections: 0 };
    expect(app('a').status?.history).toEqual([
      { ...common, version: '1.0.0', cause: 'Halt of FleetUpgrade to-2.0.0', outcome: 'Completed' },
      { ...common, version: '2.0.0', cause: 'FleetUpgrade to-2.0.0', outcome: 'Undone' },
      { ...common, version: '1.0.0', cause: 'Spec or command', outcome: 'Completed' },
    ]);
    expect(app('a/web').status?.history?.[1]).toMatchObject({ outcome: 'Aborted', message: expect.any(String) });
  });

  test('an owner who disables automatic rollback keeps the failed rollout', async () => {
    const { merge, release, running } = await fleetCluster({ a: { rollback: { automatic: false } }, b: {} });
    await merge('2.0.0', broken);
    expect((await release('2.0.0'))?.failure?.message).toContain('ProgressDeadlineExceeded');
    expect(running()).toEqual({ a: '1.0.0,broken', b: '1.0.0' });
  });

  test('a change that keeps the version is not held, and its abort halts no release', async () => {
    const { merge, release, edit, running, app, statusOf } = await fleetCluster({ a: {} });
    await merge('2.0.0');
    await release('2.0.0', { soakSeconds: 600 }, 60_000);
    await edit('a', { spec: { template: { spec: { containers: [{ name: 'proxy', image: 'proxy:broken' }] } } } });
    expect(app('a').status?.lastRollout?.aborted).toBeDefined();
    expect(statusOf('2.0.0')?.failure).toBeUndefined();
    expect(running()).toEqual({ a: '2.0.0' });
  });
});
