import { AppDeployment } from '@sluice/api';
import { Pod } from '@sluice/runtime';
import { beforeAll, describe, expect, test } from 'vitest';
import { LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, conditionOf, useCluster, waitFor, waitForKubectl, withNamespace } from './fixtures/cluster.ts';

// Tests pod creation and termination on real kubelets: quotas, probes, SIGTERM and sidecars.

let cluster: Cluster;
let image: string;

beforeAll(async () => {
  cluster = await useCluster();
  image = cluster.images['node-app'];
});

const server = `require('node:http').createServer((_, answer) => answer.end('ok')).listen(8080);`;
const ends = `process.on('SIGTERM', () => process.exit(0));`;
/**
 * A script that ignores SIGTERM only until its container has restarted, so that the test's cleanup does not wait for
 * the grace period.
 */
const ignoresOnce = `
  const fs = require('node:fs');
  const hasRestarted = fs.existsSync('/dev/shm/started');
  fs.writeFileSync('/dev/shm/started', '');
  process.on('SIGTERM', () => hasRestarted && process.exit(0));`;
const failsOnce = `
  const fs = require('node:fs');
  process.exitCode = fs.existsSync('/dev/shm/probed') ? 0 : 1;
  fs.writeFileSync('/dev/shm/probed', '');`;

/** Sends ten requests a second for `seconds`, each on a new connection, and prints how many failed. */
const sendFor = (url: string, seconds: number): string => `
  const counts = { sent: 0, failed: 0 };
  const fail = () => counts.failed++;
  const timer = setInterval(() => {
    counts.sent++;
    require('node:http').get('${url}', { agent: false }, (response) => response.resume()).on('error', fail);
  }, 100);
  require('node:fs').writeFileSync('/dev/shm/sending', '');
  setTimeout(() => clearInterval(timer), ${1_000 * seconds});
  process.on('exit', () => console.log(JSON.stringify(counts)));`;

const restrictedPod = { runAsNonRoot: true, runAsUser: 65_532, seccompProfile: { type: 'RuntimeDefault' } };
const restrictedContainer = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };

function container(name: string, code: string, more: object = {}): object {
  return { name, image, command: ['node', '-e', code], ...more };
}

function spec(containers: readonly object[], more: object = {}): object {
  return {
    version: '1',
    image,
    ports: [{ name: 'http', containerPort: 8080 }],
    // The deadline exceeds every timeout in this file, so a pod that drains until its deadline fails the test.
    drain: { deadlineSeconds: 900 },
    template: { spec: { terminationGracePeriodSeconds: 10, containers } },
    ...more,
  };
}

/** Test fixture for an AppDeployment in its own namespace. */
interface AppFixture {
  readonly namespace: string;
  apply(spec: object): Promise<void>;
  /** Resolves when the rollout of the latest spec is complete. */
  complete(): Promise<AppDeployment>;
  kubectl(...args: string[]): Promise<string>;
  onlyPod(): Promise<Pod>;
  /** Waits until the named pod is deleted and returns the elapsed seconds. */
  gone(name: string): Promise<number>;
}

function withApp(body: (withApp: AppFixture) => Promise<void>): Promise<void> {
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
  test('a quota on limits.cpu that admits the app container admits the whole pod', async () => {
    await withApp(async ({ kubectl, apply, complete }) => {
      await kubectl('create', 'quota', 'small', '--hard=limits.cpu=1');
      const resources = { requests: { cpu: '10m' }, limits: { cpu: '200m' } };
      await apply(spec([container('app', server + ends, { resources })]));
      expect((await complete()).status?.readyReplicas).toBe(1);
    });
  });

  test('a startup probe that fails restarts the app long before the drain would be over', async () => {
    await withApp(async ({ kubectl, apply, onlyPod }) => {
      const command = ['node', '-e', failsOnce];
      const startupProbe = { exec: { command }, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1 };
      await apply(spec([container('app', server + ignoresOnce, { startupProbe })]));
      // The kubelet's garbage collection can remove the killed container, and with it `lastState`, at any time.
      const restarted = await waitFor('a restart', async () => {
        const status = (await onlyPod().catch(() => undefined))?.status?.containerStatuses?.[0];
        return status?.started === true && status;
      });
      expect(restarted.restartCount).toBe(1);
      await kubectl('delete', 'appd/shop', '--wait=false');
    });
  });

  test('an app that ignores SIGTERM costs only its own grace period, and is named in an event', {
    tags: LONG_TAG,
  }, async () => {
    await withApp(async ({ kubectl, apply, complete, onlyPod, gone }) => {
      // As PID 1, Node.js ignores SIGTERM unless the program has a handler.
      await apply(spec([container('app', server)]));
      await complete();
      const { name } = (await onlyPod()).metadata;
      await kubectl('delete', 'pod', name, '--wait=false');
      await gone(name);
      const note = await waitForKubectl('the event', async () => {
        return kubectl('get', 'events', '-o', 'jsonpath={.items[?(@.reason=="SigtermIgnored")].message}');
      });
      expect(note).toContain(`The app in pod ${name} did not exit on SIGTERM`);
    });
  });

  test.for([
    ['a load balancer that keeps sending to a deleted pod', 'pod', 0, 25],
    ['the Service, while the only replica is replaced by one that needs 25 s', 'service', 25, 50],
  ] as const)(
    'no fast request fails through %s, and a probe holds no drain',
    { tags: LONG_TAG },
    async ([, way, startSeconds, seconds]) => {
      await withApp(async ({ kubectl, apply, complete, onlyPod, gone }) => {
        const readinessProbe = { httpGet: { path: '/', port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 };
        const code = `setTimeout(() => { ${server} }, ${1_000 * startSeconds}); ${ends}`;
        await apply(spec([container('app', code, { readinessProbe })]));
        await complete();
        const { metadata, status } = await onlyPod();
        const idle = container('client', `setInterval(() => {}, 1000); ${ends}`, {
          securityContext: restrictedContainer,
        });
        await kubectl(
          'run',
          'client',
          '--image',
          image,
          '--overrides',
          JSON.stringify({ spec: { securityContext: restrictedPod, containers: [idle] } }),
        );
        await kubectl('wait', '--for=condition=Ready', '--timeout=120s', 'pod/client');
        const url = `http://${way === 'pod' ? status?.podIP : 'shop'}:8080/`;
        const sending = kubectl('exec', 'client', '--', 'node', '-e', sendFor(url, seconds));
        const isSending = ['exec', 'client', '--', 'node', '-e', `require('node:fs').statSync('/dev/shm/sending')`];
        await waitForKubectl('the first request', () => kubectl(...isSending).then(() => true));
        await kubectl('delete', 'pod', metadata.name, '--wait=false');
        const counts = JSON.parse(await sending);
        console.log(`${way}: ${JSON.stringify(counts)}, pod gone ${(await gone(metadata.name)).toFixed(1)} s later`);
        expect(counts.failed).toBe(0);
      });
    },
  );

  test('the drain does not wait for pooled connections from a sidecar proxy', async () => {
    await withApp(async ({ kubectl, apply, complete, onlyPod, gone }) => {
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

  test("each container's own preStop hook runs after the drain", { tags: LONG_TAG }, async () => {
    await withApp(async ({ kubectl, apply, complete, onlyPod }) => {
      // The hooks of the old pod call the Service, so the log of the new pod records them.
      const call = (path: string) => `fetch('http://shop:8080${path}').catch(() => {})`;
      const relay = `require('node:http').createServer(async ({ url }, response) => {
        console.log(url);
        if (url === '/quit') await ${call('/from-http-hook')};
        response.writeHead(200, { connection: 'close' }).end();
      }).listen(8080);`;
      const exec = { command: ['node', '-e', call('/from-exec-hook')] };
      const containers = [
        container('app', relay + ends, { lifecycle: { preStop: { httpGet: { path: '/quit', port: 'http' } } } }),
        container('sidecar', `setInterval(() => {}, 1000);${ends}`, { lifecycle: { preStop: { exec } } }),
      ];
      await apply(spec(containers));
      await complete();
      await apply(spec(containers, { version: '2' }));
      expect((await complete()).status?.lastRollout?.connections.podsWithoutReport).toBe(0);
      const log = await kubectl('logs', (await onlyPod()).metadata.name, '-c', 'app');
      expect(log.trim().split('\n').sort()).toEqual(['/from-exec-hook', '/from-http-hook']);
    });
  });

  test('a worker without ports rolls out and has no Service', { tags: LONG_TAG }, async () => {
    await withApp(async ({ kubectl, apply, complete }) => {
      const containers = [container('app', `setInterval(() => {}, 1000);${ends}`)];
      await apply(spec(containers, { ports: [] }));
      await complete();
      await apply(spec(containers, { ports: [], version: '2' }));
      expect((await complete()).status).toMatchObject({
        version: '2',
        lastRollout: { connections: { podsWithoutReport: 0 } },
      });
      expect((await kubectl('get', 'services', '-o', 'name')).trim()).toBe('');
    });
  });

  test('an equivalent spec starts no rollout, and --cascade=orphan keeps the children', async () => {
    await withApp(async ({ kubectl, apply, complete, onlyPod, gone, namespace }) => {
      const sized = (cpu: string, more: object) =>
        spec([container('app', server + ends, { resources: { requests: { cpu, memory: '32Mi' } }, ...more })]);
      await apply(sized('10m', {}));
      const before = await complete();
      const { name } = (await onlyPod()).metadata;
      await apply(sized('0.010', { imagePullPolicy: 'IfNotPresent' }));
      const after = await complete();
      expect(after.status?.currentRevision).toBe(before.status?.currentRevision);
      expect((await onlyPod()).metadata.name).toBe(name);
      await kubectl('delete', 'appd/shop', '--cascade=orphan', '--timeout=120s');
      expect(await kubectl('get', 'replicaset,pod,service', '-o', 'name')).toContain(`pod/${name}`);
      expect(await kubectl('get', 'service', '-o', 'name')).toContain('service/shop');
      await kubectl('delete', 'replicaset', '--all', '--wait=false');
      await gone(name);
      expect((await cluster.client.list(Pod, { namespace })).items).toEqual([]);
    });
  });
});
