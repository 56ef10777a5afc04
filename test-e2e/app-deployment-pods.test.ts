import { AppDeployment } from '@sluice/api';
import { Pod } from '@sluice/runtime';
import { beforeAll, describe, expect, test } from 'vitest';
import { LONG_TAG } from '../hack/test/tier.ts';
import { type Cluster, conditionOf, useCluster, waitFor, waitForKubectl, withNamespace } from './cluster.ts';

// How pods are made and how they end, on real kubelets: quotas, probes, SIGTERM, what programs beside the app do.

let cluster: Cluster;
let image: string;

beforeAll(async () => {
  cluster = await useCluster();
  image = cluster.images['node-app'];
});

const server = `require('node:http').createServer((_, answer) => answer.end('ok')).listen(8080);`;
const ends = `process.on('SIGTERM', () => process.exit(0));`;
const ignores = `process.on('SIGTERM', () => {});`;
/** Ignores SIGTERM until its container has restarted, so that cleaning up does not wait for the grace period. */
const ignoresOnce = `
  const fs = require('node:fs');
  const hasRestarted = fs.existsSync('/dev/shm/started');
  fs.writeFileSync('/dev/shm/started', '');
  process.on('SIGTERM', () => hasRestarted && process.exit(0));`;

function container(name: string, code: string, more: object = {}): object {
  return { name, image, command: ['node', '-e', code], ...more };
}

function spec(containers: readonly object[], more: object = {}): object {
  return {
    version: '1',
    image,
    ports: [{ name: 'http', containerPort: 8080 }],
    // Beyond the time that any test here waits: a pod that is held until its deadline fails the test.
    drain: { deadlineSeconds: 900 },
    template: { spec: { terminationGracePeriodSeconds: 10, containers } },
    ...more,
  };
}

/** An app in a namespace of its own. */
interface Scene {
  readonly namespace: string;
  apply(spec: object): Promise<void>;
  /** Resolves when the rollout of the newest spec is over. */
  complete(): Promise<AppDeployment>;
  kubectl(...args: string[]): Promise<string>;
  onlyPod(): Promise<Pod>;
  /** Seconds until the app's pod of that name is gone. */
  gone(name: string): Promise<number>;
}

function scene(body: (scene: Scene) => Promise<void>): Promise<void> {
  return withNamespace(cluster, async (namespace) => {
    const key = { namespace, name: 'shop' };
    await body({
      namespace,
      kubectl: (...args) => cluster.kubectl('-n', namespace, ...args),
      apply: async (some) => {
        const object = { apiVersion: 'sluice.dev/v1alpha1', kind: 'AppDeployment', metadata: key, spec: some };
        await cluster.client.apply(AppDeployment, object, { fieldManager: 'test' });
      },
      complete: () =>
        waitFor('the rollout', async () => {
          const found = await cluster.client.get(AppDeployment, key);
          return conditionOf(found, 'Progressing')?.reason === 'RolloutComplete' && found;
        }),
      onlyPod: async () => {
        const { items } = await cluster.client.list(Pod, { namespace });
        const [pod, ...others] = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
        if (pod === undefined || others.length > 0) throw new Error(`${others.length + 1} pods`);
        return pod;
      },
      gone: async (name) => {
        const start = performance.now();
        await waitFor(`the end of ${name}`, async () => {
          return (await cluster.client.get(Pod, { namespace, name })) === undefined;
        });
        return (performance.now() - start) / 1000;
      },
    });
  });
}

describe.concurrent('pods of an app', () => {
  test('a quota on limits.cpu and a LimitRange that take the app take its pods', async () => {
    await scene(async ({ kubectl, apply, complete }) => {
      await kubectl('create', 'quota', 'small', '--hard=limits.cpu=1');
      const resources = { requests: { cpu: '10m' }, limits: { cpu: '200m' } };
      await apply(spec([container('app', server + ends, { resources })]));
      expect((await complete()).status?.readyReplicas).toBe(1);
    });
  });

  test('a startup probe that fails restarts the app long before the drain would be over', async () => {
    await scene(async ({ kubectl, apply, onlyPod }) => {
      const startupProbe = { tcpSocket: { port: 8081 }, periodSeconds: 1, failureThreshold: 1 };
      await apply(spec([container('app', server + ignoresOnce, { startupProbe })]));
      const restarted = await waitFor('a restart', async () => {
        const status = (await onlyPod().catch(() => undefined))?.status?.containerStatuses?.[0];
        return status !== undefined && status.restartCount > 0 && status.lastState?.terminated;
      });
      const seconds = (Date.parse(restarted.finishedAt ?? '') - Date.parse(restarted.startedAt ?? '')) / 1000;
      console.log(`failing startup probe: ended after ${seconds} s`);
      expect(restarted.exitCode).toBe(137);
      await kubectl('delete', 'appd/shop', '--wait=false');
    });
  });

  test('an app that ignores SIGTERM is named in an event', { tags: LONG_TAG }, async () => {
    await scene(async ({ kubectl, apply, complete, onlyPod, gone }) => {
      const drain = { deadlineSeconds: 10 };
      await apply(spec([container('app', server + ignores)], { drain }));
      await complete();
      const { name } = (await onlyPod()).metadata;
      await kubectl('delete', 'pod', name, '--wait=false');
      await gone(name);
      const note = await waitForKubectl('the event', async () => {
        return kubectl('get', 'events', '-o', 'jsonpath={.items[?(@.reason=="SigtermIgnored")].message}');
      });
      expect(note).toContain(`The app in pod ${name} did not end on SIGTERM`);
    });
  });

  test('a pool that a proxy beside the app keeps is nobody who is waited for', async () => {
    await scene(async ({ kubectl, apply, complete, onlyPod, gone }) => {
      const pool = `setTimeout(() => require('node:net').connect(8080, '127.0.0.1').on('close', () => {}), 2000);`;
      const idle = `setInterval(() => {}, 1000);`;
      await apply(spec([container('app', server + ends), container('proxy', pool + idle + ends)]));
      await complete();
      const { name } = (await onlyPod()).metadata;
      await kubectl('delete', 'pod', name, '--wait=false');
      const seconds = await gone(name);
      console.log(`idle pod with a proxy: gone after ${seconds.toFixed(1)} s`);
      const { status } = await complete();
      const counts = { drained: 0, closedByApp: 0, severedByDeadline: 0, severedByNode: 0, unknown: 0 };
      expect(status?.revisions?.[0]?.connections).toMatchObject(counts);
    });
  });

  test('what means the same starts no rollout, and an orphaning delete leaves all but the app', async () => {
    await scene(async ({ kubectl, apply, complete, onlyPod, gone, namespace }) => {
      const sized = (cpu: string, more: object) =>
        spec([container('app', server + ends, { resources: { requests: { cpu, memory: '32Mi' } }, ...more })]);
      await apply(sized('10m', {}));
      const before = await complete();
      const { name } = (await onlyPod()).metadata;
      await apply(sized('0.010', { imagePullPolicy: 'IfNotPresent' }));
      const after = await complete();
      expect(after.status?.currentRevision).toBe(before.status?.currentRevision);
      expect((await onlyPod()).metadata.name).toBe(name);
      await kubectl('delete', 'appd/shop', '--cascade=orphan', '--timeout=20s');
      expect(await kubectl('get', 'replicaset,pod,service', '-o', 'name')).toContain(`pod/${name}`);
      expect(await kubectl('get', 'service', '-o', 'name')).toContain('service/shop');
      await kubectl('delete', 'replicaset', '--all', '--wait=false');
      await gone(name);
      expect((await cluster.client.list(Pod, { namespace })).items).toEqual([]);
    });
  });
});
