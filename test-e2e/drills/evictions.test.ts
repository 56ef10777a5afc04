import { KubeApiError, keyOf, Pod, systemClock } from '@sluice/runtime';
import { beforeAll, describe, type ExpectStatic, test } from 'vitest';
import { createScreen, during } from '../../cli/screen/screen.ts';
import { installAddon } from '../../hack/local/cluster/addons/install.ts';
import { OPERATOR_NAMESPACE } from '../../hack/local/deploy/operator.ts';
import { gateway, installGateway, throughGateway } from '../../hack/local/gateway/install.ts';
import { type Cluster, waitFor } from '../fixtures/cluster.ts';
import { complete, podsOf, reasonIs, type Scene, scene, spec, useShop } from '../fixtures/shop.ts';
import { Clients } from './evictions/clients.ts';

const tagged = { tags: ['app-deployment'] };
const defaultDeadlines = { drain: {}, progressDeadlineSeconds: 600 };
const hostOf = (namespace: string): string => `shop.${namespace}.example.com`;
const isReady = ({ status }: Pod) => status?.conditions?.some((is) => is.type === 'Ready' && is.status === 'True');
let cluster: Cluster;

beforeAll(async () => {
  cluster = await useShop();
  const screen = createScreen(systemClock, process.stderr);
  await during(screen, 'gateway', (step) => installGateway(cluster.kubectl, step));
  await during(screen, 'metrics-server', (step) => installAddon('metrics-server', (line) => step.update(line)));
});

/** Applies an app with one replica behind the Gateway. Its pods need 15 s to start. */
function release({ namespace, apply }: Scene, version: string, more: object = {}): Promise<void> {
  const settings = { ...defaultDeadlines, replicas: 1, expose: throughGateway(hostOf(namespace)), ...more };
  return apply(spec(version, { START_AFTER: '15', KEEP_ALIVE: '1' }, settings));
}

/** Deploys version 1, and returns its pod. */
async function deploy(shop: Scene, more: object = {}): Promise<Pod> {
  await release(shop, '1', more);
  await shop.reaches('version 1', complete('1'));
  return readyPod(shop, '1');
}

function readyPod({ namespace }: Scene, version: string): Promise<Pod> {
  return waitFor(`a ready pod of version ${version}`, async () => (await podsOf(namespace, version)).find(isReady));
}

/** Retries an eviction for as long as the PodDisruptionBudget refuses it. Returns false if the pod is already gone. */
async function evict(pod: Pod): Promise<boolean> {
  const attempt = () =>
    cluster.client.evict(keyOf(pod)).then(
      () => 'evicted',
      (error) => (error instanceof KubeApiError && error.status === 404 ? 'gone' : Promise.reject(error)),
    );
  return (await waitFor(`the eviction of ${pod.metadata.name}`, attempt, undefined, 1_000)) === 'evicted';
}

function isGone(pod: Pod): Promise<boolean> {
  return waitFor(`the end of ${pod.metadata.name}`, async () => !(await cluster.client.get(Pod, keyOf(pod))));
}

async function expectUnharmed(expect: ExpectStatic, clients: Clients, figures: object = {}): Promise<void> {
  const records = await clients.finish();
  console.log(JSON.stringify({ test: expect.getState().currentTestName, ...records, ...figures }));
  expect(records).toMatchObject({ failures: [], cut: 0, returned: [] });
}

describe.concurrent('an eviction fails no request', tagged, () => {
  const canary = { type: 'Canary', canary: { steps: [{ weight: 50, autoPromote: false }] } };

  test.for([
    ['a Gateway', throughGateway],
    ['an Ingress', (host: string) => ({ host, ingressClassName: gateway.ingressClass })],
  ] as const)('the only pod of an application behind %s', ([, expose], { expect }) =>
    scene(async (shop) => {
      const pod = await deploy(shop, { expose: expose(hostOf(shop.namespace)) });
      await using clients = new Clients(hostOf(shop.namespace));
      await clients.start();
      await evict(pod);
      // The second eviction is requested while the first pod still drains.
      const replacement = await readyPod(shop, '1');
      await evict(replacement);
      await isGone(replacement);
      await expectUnharmed(expect, clients);
    }),
  );

  test.for([
    ['the only pod of a canary', '2'],
    ['the only stable pod beside a canary', '1'],
  ] as const)('%s', ([, version], { expect }) =>
    scene(async (shop) => {
      await deploy(shop, { strategy: canary });
      await using clients = new Clients(hostOf(shop.namespace));
      await clients.start();
      await release(shop, '2', { strategy: canary });
      await shop.reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      await waitFor('a response of the canary', async () => clients.versions.includes(2));
      const pod = await readyPod(shop, version);
      await evict(pod);
      await isGone(pod);
      await expectUnharmed(expect, clients);
    }),
  );

  test('the only active pod before and after a blue-green promotion', ({ expect }) =>
    scene(async (shop) => {
      const strategy = { type: 'BlueGreen', blueGreen: { autoPromote: false, scaleDownDelaySeconds: 20 } };
      const blue = await deploy(shop, { strategy });
      await using clients = new Clients(hostOf(shop.namespace));
      await clients.start();
      await release(shop, '2', { strategy });
      await shop.reaches('the preview', reasonIs('Progressing', 'StepInProgress'));
      await evict(blue);
      await isGone(blue);
      expect(clients.versions).not.toContain(2);
      await shop.order('promote');
      await waitFor('the promotion', async () => clients.versions.slice(-20).every((version) => version === 2));
      const green = await readyPod(shop, '2');
      await evict(green);
      await isGone(green);
      await expectUnharmed(expect, clients);
    }));

  test('the only pod of an application that has no client at that moment', ({ expect }) =>
    scene(async (shop) => {
      await evict(await deploy(shop));
      // Without clients, a drain would end after 5 s.
      await waitFor('a drain of 10 s', async () => {
        const { items } = await cluster.client.list(Pod, { namespace: shop.namespace });
        const started = items.map(({ status }) => status?.containerStatuses?.[0]?.state?.running?.startedAt);
        return started.length === 2 && started.every((time) => Date.parse(time ?? '') + 10_000 < Date.now());
      });
      await using clients = new Clients(hostOf(shop.namespace));
      await clients.request();
      await expectUnharmed(expect, clients);
    }));
});

test('kubectl drain moves the only pod of an application, and fails no request', tagged, ({ expect }) =>
  scene(async (shop) => {
    const node = (await deploy(shop)).spec?.nodeName ?? '';
    await using clients = new Clients(hostOf(shop.namespace));
    await clients.start();
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(async () => void (await cluster.kubectl('uncordon', node)));
    const onlyApps = '--pod-selector=sluice.dev/app-deployment=shop';
    await cluster.kubectl('drain', node, onlyApps, '--delete-emptydir-data', '--timeout=240s');
    await expectUnharmed(expect, clients);
  }),
);

test('an eviction succeeds and fails no request while the operator is down', tagged, ({ expect }) =>
  scene(async (shop) => {
    const pod = await deploy(shop);
    await using clients = new Clients(hostOf(shop.namespace));
    await clients.start();
    {
      const operator = ['-n', OPERATOR_NAMESPACE, 'deployment/sluice-operator'];
      const replicas = await cluster.kubectl('get', ...operator, '-o', 'jsonpath={.spec.replicas}');
      await using cleanUp = new AsyncDisposableStack();
      cleanUp.defer(async () => void (await cluster.kubectl('scale', ...operator, `--replicas=${replicas}`)));
      await cluster.kubectl('scale', ...operator, '--replicas=0');
      const pods = { namespace: OPERATOR_NAMESPACE, labelSelector: 'app.kubernetes.io/name=sluice-operator' };
      await waitFor('no operator', async () => (await cluster.client.list(Pod, pods)).items.length === 0);
      await evict(pod);
      await readyPod(shop, '1');
    }
    await isGone(pod);
    await expectUnharmed(expect, clients);
  }),
);

// Three apps at once would saturate two cores.
describe('three quick releases with evictions and a doubling load', tagged, () => {
  test.for([
    { type: 'Rolling' },
    { type: 'Canary', canary: { steps: [25, 100].map((weight) => ({ weight, pauseSeconds: 10 })) } },
    { type: 'BlueGreen', blueGreen: { scaleDownDelaySeconds: 30 } },
  ])('$type: no request fails, no stream is cut, and no version returns', (strategy, { expect }) =>
    scene(async (shop) => {
      const { namespace, apply, reaches } = shop;
      const autoscaling = { minReplicas: 2, maxReplicas: 3, targetCPUUtilizationPercentage: 6 };
      const settings = { ...defaultDeadlines, expose: throughGateway(hostOf(namespace)), autoscaling, strategy };
      // The doubled load takes two pods above their target of 12m.
      const specOf = (version: number) =>
        spec(String(version), { KEEP_ALIVE: '1', WORK_MS: '1' }, { ...settings, replicas: undefined }, '200m');
      await apply(specOf(1));
      await reaches('version 1', complete('1'));
      await using clients = new Clients(hostOf(namespace));
      await clients.start();

      const evictions = [];
      for (const version of [2, 3, 4]) {
        await apply(specOf(version));
        if (version === 3) clients.addLoad();
        const old = (await podsOf(namespace, String(clients.versions.at(-1)))).find(isReady);
        if (old !== undefined) evictions.push(await evict(old));
        await waitFor(`a response of version ${version}`, async () => clients.versions.includes(version));
        evictions.push(await evict(await readyPod(shop, String(version))));
      }
      await reaches('version 4 on three pods', (app) => complete('4')(app) && app.status?.readyReplicas === 3);
      await expectUnharmed(expect, clients, { evictions: evictions.filter(Boolean).length });
    }),
  );
});
