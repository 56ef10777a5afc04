import { AppDeployment, type AppDeploymentSpec } from '@sluice/api';
import { Deployment, type KubeObject, Pod, PodDisruptionBudget, ReplicaSet, Service } from '@sluice/runtime';
import { beforeAll, describe, expect, test } from 'vitest';
import { LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, conditionOf, waitFor } from './fixtures/cluster.ts';
import { complete, patient, podsOf, readinessProbe, readyOf, reasonIs, scene, spec, useShop } from './fixtures/shop.ts';

// Tests what an in-cluster client observes when an AppDeployment has a faulty spec.

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useShop();
});

const web = { ports: [{ name: 'web', containerPort: 8080 }] };

const servicePorts = (namespace: string) =>
  cluster.kubectl('-n', namespace, 'get', 'service/shop', '-o', 'jsonpath={range .spec.ports[*]}{.name} {.port};{end}');

describe.concurrent('an app behind a client', () => {
  test('a renamed port: nothing lost when it rolls out, is rejected, paused, or never gets ready', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load: start, seesMore }) => {
      await apply(spec('1'));
      await reaches('version 1', complete('1'));
      await start();
      // Only the API server can detect that this template is invalid.
      const rejected = spec('2', {}, { ...web, disruption: { maxUnavailable: 2 } });
      const [container] = (rejected as AppDeploymentSpec).template?.spec?.containers ?? [];
      if (container === undefined) throw new Error('no container');
      container.resources = { requests: { cpu: '200m' }, limits: { cpu: '100m' } };
      await apply(rejected);
      await reaches('the rejection', reasonIs('Accepted', 'InvalidTemplate'));
      await seesMore(20);
      await apply(spec('2', {}, { ...web, paused: true }));
      await reaches('the pause', reasonIs('Progressing', 'Paused'));
      await seesMore(20);
      expect(await servicePorts(namespace)).toBe('http 8080;');
      await apply(spec('2', { START_BAD: '1' }, web));
      await reaches('the stall', reasonIs('Progressing', 'ProgressDeadlineExceeded'));
      await seesMore(20);
      await apply(spec('3', {}, web));
      const { status } = await reaches('version 3', complete('3'));
      expect(status?.lastRollout).toMatchObject({ from: '1', to: '3' });
      expect(await servicePorts(namespace)).toBe('web 8080;');
      const seen = await seesMore(20);
      console.log(`renamed port: ${seen.ok} answers, ${seen.failed} failed`);
      expect(seen).toMatchObject({ failed: 0, errors: {} });
    });
  });

  test('a renumbered port is served at both numbers until the old pods are gone, and streams stay open', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load: start, seesMore }) => {
      await apply(spec('1', {}, patient));
      await reaches('version 1', complete('1'));
      await start({ HOLD: '6' });
      await apply(spec('2', { PORT: '9090' }, { ports: [{ name: 'http', containerPort: 9090 }], ...probed(9090) }));
      await reaches('the new pods', (found) => readyOf(found, '2') === 3 && readyOf(found, '1') === 0);
      const seen = await seesMore(20);
      console.log(
        `renumbered port: ${seen.ok} answers, ${seen.failed} failed, ${seen.broken} of ${seen.held} streams broken`,
      );
      expect(seen).toMatchObject({ failed: 0, held: 6, broken: 0 });
      expect(await servicePorts(namespace)).toContain('http 8080;');
      await reaches('a count of all streams', ({ status }) => (status?.openConnections ?? 0) >= 6);
      await cluster.kubectl('-n', namespace, 'delete', 'pod/load', '--wait=false');
      await reaches('version 2', complete('2'));
      expect(await servicePorts(namespace)).toBe('http 9090;');
    });
  });

  test('in Hook mode, the app disconnects its clients and no connection is severed', { tags: LONG_TAG }, async () => {
    await scene(async ({ apply, reaches, load }) => {
      // The drain deadline exceeds the test's timeout, so the rollout completes in time only if the drain hook works.
      const drain = { mode: 'Hook', hook: { path: '/drain', portName: 'http' }, deadlineSeconds: 900 };
      await apply(spec('1', {}, { drain }));
      await reaches('version 1', complete('1'));
      await load({ HOLD: '6' });
      await apply(spec('2', {}, { drain }));
      const { status } = await reaches('version 2', complete('2'));
      console.log(
        `mode Hook: ${status?.lastRollout?.durationSeconds} s, ${JSON.stringify(status?.lastRollout?.connections)}`,
      );
      expect(status?.lastRollout?.connections).toMatchObject({ severedByDeadline: 0, severedByNode: 0, unknown: 0 });
      expect(status?.lastRollout?.connections.drained).toBeGreaterThanOrEqual(6);
    });
  });

  test('a version whose pods all become unready is replaced at once even if maxDraining is reached', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load: start, counts }) => {
      const drain = { drain: { deadlineSeconds: 900, maxDraining: 3 } };
      await apply(spec('1', {}, drain));
      await reaches('version 1', complete('1'));
      await start({ HOLD: '30' });
      await apply(spec('2', {}, drain));
      await reaches('streams on all old pods', ({ status }) => status?.drainingPods === 3);
      await reaches('version 2', (found) => readyOf(found, '2') === 3);
      for (const { metadata } of await podsOf(namespace, '2')) {
        await cluster.kubectl(
          '-n',
          namespace,
          'exec',
          metadata.name,
          '-c',
          'app',
          '--',
          'node',
          '-e',
          'process.kill(1, "SIGUSR2")',
        );
      }
      await reaches('no pod that serves', ({ status }) => status?.readyReplicas === 0);
      const began = performance.now();
      await apply(spec('1', {}, drain));
      await reaches('version 1 again', (found) => readyOf(found, '1') === 3);
      console.log(`back on three pods after ${Math.round(performance.now() - began)} ms`);
      expect((await counts()).broken).toBe(0);
      await cluster.kubectl('-n', namespace, 'delete', 'pod/load', '--wait=false');
    });
  });

  test('with minReadySeconds, a version that crashes 6 s after startup replaces no pod', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ apply, read, reaches, load: start, seesMore, namespace }) => {
      const soaked = { minReadySeconds: 15, progressDeadlineSeconds: 20 };
      await apply(spec('1', {}, soaked));
      await reaches('version 1', complete('1'));
      await start();
      await apply(spec('2', { CRASH_AFTER: '6' }, soaked));
      const stalled = await reaches('the stall', reasonIs('Progressing', 'ProgressDeadlineExceeded'));
      expect(conditionOf(stalled, 'Progressing')?.message).toMatch(/0 of 1 pods of version 2 are available/);
      expect(readyOf(await read(), '1')).toBe(3);
      expect(await podsOf(namespace, '1')).toHaveLength(3);
      const { ok, failed, errors } = await seesMore(10);
      console.log(`crashing version: ${ok} answers, ${failed} failed ${JSON.stringify(errors)}`);
      expect(errors).toEqual({});
      expect(failed).toBe(0);
    });
  });

  test('an image that cannot be pulled leaves room to evict; a rejected spec is scaled; the budget can be off', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load: start, seesMore }) => {
      await apply(spec('1'));
      await reaches('version 1', complete('1'));
      await start();
      await apply(spec('2', {}, { image: 'nowhere.invalid/shop:2' }));
      await waitFor('a pod of version 2', async () => (await podsOf(namespace, '2')).length > 0);
      const key = { namespace, name: 'shop' };
      const budget = await waitFor('the budget', async () => {
        const found = await cluster.client.get(PodDisruptionBudget, key);
        return found?.status?.expectedPods === 4 ? found : undefined;
      });
      expect(budget.status).toMatchObject({ desiredHealthy: 2, disruptionsAllowed: 1 });
      const [victim] = await podsOf(namespace, '1');
      const eviction = {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name: victim?.metadata.name, namespace },
      };
      await cluster.client.raw(
        'POST',
        `/api/v1/namespaces/${namespace}/pods/${victim?.metadata.name}/eviction`,
        eviction,
      );
      await reaches('its successor', (found) => readyOf(found, '1') === 3);

      await apply(spec('3', {}, { template: { spec: { hostNetwork: true } } }));
      await reaches('the rejection', reasonIs('Accepted', 'UnsupportedTemplate'));
      await cluster.kubectl('-n', namespace, 'scale', 'appd/shop', '--replicas=5');
      const scaled = await reaches('five pods of version 1', (found) => readyOf(found, '1') === 5);
      expect(conditionOf(scaled, 'Ready')?.message).toContain('5 of 5 pods are ready');
      expect((await seesMore(10)).failed).toBe(0);
      await cluster.kubectl('-n', namespace, 'scale', 'appd/shop', '--replicas=3');

      await apply(spec('1', {}, { disruption: { enabled: false } }));
      await waitFor('no budget', async () => (await cluster.client.get(PodDisruptionBudget, key)) === undefined);
    });
  });

  test('enabling autoscaling never scales below minReplicas', { tags: LONG_TAG }, async () => {
    await scene(async ({ namespace, apply, reaches }) => {
      await apply(spec('1', {}, { replicas: 4 }));
      await reaches('version 1', complete('1'));
      const { replicas, ...rest } = spec('1') as AppDeploymentSpec;
      expect(replicas).toBe(3);
      const fewest: number[] = [];
      const watch = async () => {
        const { items } = await cluster.client.list(ReplicaSet, { namespace });
        fewest.push(items.reduce((sum, set) => sum + (set.spec?.replicas ?? 0), 0));
      };
      await apply({ ...rest, autoscaling: { minReplicas: 4, maxReplicas: 6 } });
      // Keep sampling until the autoscaler has set `spec.replicas`.
      await waitFor('the autoscaler to write the number of replicas', async () => {
        await watch();
        return (await cluster.client.get(AppDeployment, { namespace, name: 'shop' }))?.spec.replicas === 4;
      });
      await watch();
      expect(Math.min(...fewest)).toBe(4);
    });
  });

  test('the Service of a Deployment is reported as a conflict, then adopted without a failed request', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load: start, seesMore }) => {
      await applyTheirs(namespace, 'apps/v1', 'Deployment', {
        replicas: 3,
        selector: { matchLabels: { app: 'shop' } },
        template: {
          metadata: { labels: { app: 'shop' } },
          spec: {
            securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
            ...(spec('0') as AppDeploymentSpec).template?.spec,
            containers: ((spec('0') as AppDeploymentSpec).template?.spec?.containers ?? []).map((container) => ({
              ...container,
              image: (spec('0') as AppDeploymentSpec).image,
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
            })),
          },
        },
      });
      await applyTheirs(namespace, 'v1', 'Service', {
        selector: { app: 'shop' },
        ports: [{ port: 80, targetPort: 8080 }],
      });
      await cluster.kubectl('-n', namespace, 'rollout', 'status', 'deployment/shop', '--timeout=240s');
      await start({ PORTS: '80' });
      const wanted = spec('1', {}, { ports: [{ name: 'http', containerPort: 8080, servicePort: 80 }] });
      await apply(wanted);
      const rejected = await reaches('the rejection', reasonIs('Accepted', 'NameTaken'));
      expect(conditionOf(rejected, 'Accepted')?.message).toContain('sluice.dev/adopt-by: AppDeployment/shop');
      await cluster.kubectl('-n', namespace, 'annotate', 'service/shop', 'sluice.dev/adopt-by=AppDeployment/shop');
      await reaches('version 1', complete('1'));
      await seesMore(20);
      await cluster.kubectl('-n', namespace, 'delete', 'deployment/shop', '--wait=false');
      await waitFor('the old pods to be gone', async () => {
        return (await cluster.client.list(Pod, { namespace, labelSelector: 'app=shop' })).items.length === 0;
      });
      const seen = await seesMore(20);
      console.log(`taken over: ${seen.ok} answers, ${seen.failed} failed`);
      expect(seen).toMatchObject({ failed: 0, errors: {} });
    });
  });

  test('pods that a LimitRange rejects are reported immediately', async () => {
    await scene(async ({ namespace, apply, reaches }) => {
      const limits = [{ type: 'Container', max: { memory: '16Mi' } }];
      await cluster.client.raw('POST', `/api/v1/namespaces/${namespace}/limitranges`, {
        apiVersion: 'v1',
        kind: 'LimitRange',
        metadata: { name: 'small' },
        spec: { limits },
      });
      await apply(spec('1', {}, { progressDeadlineSeconds: 600 }));
      const failing = await reaches('the failure', reasonIs('Progressing', 'ReplicaFailure'));
      expect(conditionOf(failing, 'Progressing')).toMatchObject({ status: 'False' });
      expect(conditionOf(failing, 'Progressing')?.message).toMatch(/Pods of version 1 cannot be created: .*memory/);
      expect(conditionOf(failing, 'Ready')?.status).toBe('False');
    });
  });
});

async function applyTheirs(namespace: string, apiVersion: string, kind: string, some: object): Promise<void> {
  const resource = kind === 'Service' ? Service : Deployment;
  const object: KubeObject & { spec: object } = { apiVersion, kind, metadata: { name: 'shop', namespace }, spec: some };
  await cluster.client.apply<KubeObject>(resource, object, { fieldManager: 'test' });
}

/** Returns a template whose app and readiness probe use the given port. */
function probed(port: number): object {
  const { template } = spec('2', { PORT: String(port) }) as AppDeploymentSpec;
  const [container] = template?.spec?.containers ?? [];
  if (container !== undefined) {
    container.readinessProbe = readinessProbe(port);
  }
  return { template };
}
