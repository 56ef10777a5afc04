import { randomBytes } from 'node:crypto';
import { AppDeployment, FleetUpgrade } from '@sluice/api';
import { type KubeObject, keyOf, Namespace, Pod, ReplicaSet } from '@sluice/runtime';
import { expect, inject, onTestFinished, test } from 'vitest';
import { byTier } from '../../../test-harness/tier.ts';
import { appDeploymentController } from '../app-deployment/controller.ts';
import { simulateKubelet } from '../app-deployment/testing/kubelet.ts';
import { restrictToNames } from '../testing/restrict-to-namespaces.ts';
import { catalog } from '../testing/scenarios/catalog.ts';
import { startController } from '../testing/start-controller.ts';
import { fleetUpgradeController } from './controller.ts';

// The real controllers, API server and kube-controller-manager, with a simulated kubelet.

const TENANTS = byTier({ short: 4, long: 120 });
const prefix = `release-${randomBytes(4).toString('hex')}`;
const imageOf = (version: string) => `registry.example/${prefix}:${version}`;
const untilDone = { timeout: 600_000, interval: 500 };

test(`a release reaches all of ${TENANTS} tenants that are not pinned, and a bad one only the first wave`, {
  timeout: 1_800_000,
}, async () => {
  const running = await startController(
    inject('kubeconfig'),
    new RegExp(`^(${prefix}-.*)?$`),
    restrictToNames(fleetUpgradeController({ catalog }), prefix),
    appDeploymentController({ catalog, fleetUpgrades: true, poll: async () => undefined }),
  );
  const { client } = running;
  const labelSelector = `fleet=${prefix}`;
  const labels = { fleet: prefix };
  const stopKubelet = await simulateKubelet(client, prefix, {
    labelSelector,
    starts: ({ spec }) => spec?.containers[0]?.image !== imageOf('3.0.0'),
  });
  onTestFinished(async () => {
    await stopKubelet();
    for (const version of ['2.0.0', '3.0.0'])
      await client.raw('DELETE', `/apis/sluice.dev/v1alpha1/fleetupgrades/${prefix}-${version}`).catch(() => {});
    await running.stop();
  });
  const create = (
    resource: typeof AppDeployment | typeof FleetUpgrade,
    metadata: KubeObject['metadata'],
    spec: object,
  ) =>
    client.create<KubeObject>(resource, {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: resource.kind,
      metadata,
      spec,
    } as KubeObject);
  const namespaces = Array.from({ length: TENANTS }, (_, index) => `${prefix}-${index}`);
  const pinned = namespaces.filter((_, index) => index % 10 === 0);
  const moved = TENANTS - pinned.length;
  for (const namespace of namespaces) {
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await create(
      AppDeployment,
      { namespace, name: 'app', labels },
      {
        version: '1.0.0',
        image: imageOf('1.0.0'),
        upgrade: pinned.includes(namespace) ? 'Never' : 'Fleet',
        ports: [{ name: 'http', containerPort: 8080 }],
        template: { metadata: { labels } },
      },
    );
  }
  const apps = async () => (await client.list(AppDeployment, { labelSelector })).items;
  const pods = async () => (await client.list(Pod, { labelSelector })).items;
  const countBy = (values: readonly (string | undefined)[]) =>
    Object.fromEntries([...Map.groupBy(values, String)].map(([value, all]) => [value, all.length]));
  const versions = async () => countBy((await apps()).map(({ status }) => status?.version));
  const images = async () => countBy((await pods()).map(({ spec }) => spec?.containers[0]?.image));
  const pinnedPods = async () =>
    (await pods()).flatMap(({ metadata }) => (pinned.includes(metadata.namespace ?? '') ? [metadata.uid] : []));
  async function release(version: string) {
    const name = `${prefix}-${version}`;
    const pace = { waves: [5, 100], soakSeconds: 0, maxConcurrent: 20, progressDeadlineSeconds: 3_600 };
    await create(FleetUpgrade, { name }, { kinds: ['AppDeployment'], version, image: imageOf(version), ...pace });
    return async () => (await client.get(FleetUpgrade, { namespace: '', name }))?.status;
  }
  await expect.poll(versions, untilDone).toEqual({ '1.0.0': TENANTS });
  const podsBefore = await pinnedPods();

  const good = await release('2.0.0');
  await expect
    .poll(good, untilDone)
    .toMatchObject({ upgraded: moved, skipped: pinned.length, completionTime: expect.any(String) });
  const released = { [imageOf('1.0.0')]: pinned.length, [imageOf('2.0.0')]: moved };
  await expect.poll(images, untilDone).toEqual(released);

  const bad = await release('3.0.0');
  const firstWave = Math.ceil(moved * 0.05);
  await expect.poll(images, untilDone).toMatchObject({ [imageOf('3.0.0')]: firstWave });
  for (const pod of await pods()) {
    if (pod.spec?.containers[0]?.image === imageOf('3.0.0'))
      await client.mergePatch(Pod, keyOf(pod), crashing, { subresource: 'status' });
  }
  await expect.poll(bad, untilDone).toMatchObject({ wave: 1, failure: { kind: 'AppDeployment' } });
  await expect.poll(images, untilDone).toEqual(released);
  await expect.poll(versions, untilDone).toEqual({ '1.0.0': pinned.length, '2.0.0': moved });

  const replicaSets = (await client.list(ReplicaSet, {})).items;
  const tried = replicaSets.filter(({ spec }) => spec?.template?.spec?.containers[0]?.image === imageOf('3.0.0'));
  expect(tried).toHaveLength(firstWave);
  expect(await pinnedPods()).toEqual(podsBefore);
  expect(countBy((await apps()).map(({ metadata }) => String(metadata.generation)))).toEqual({ 1: TENANTS });
});

const crashing = {
  status: {
    containerStatuses: [
      {
        name: 'app',
        ready: false,
        restartCount: 3,
        image: '',
        imageID: '',
        state: { waiting: { reason: 'CrashLoopBackOff' } },
      },
    ],
  },
};
