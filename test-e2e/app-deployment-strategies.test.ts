import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { PodDisruptionBudget } from '@sluice/runtime';
import { beforeAll, describe, expect, test } from 'vitest';
import { clusterEnv } from '../hack/local/cluster/env.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, conditionOf, waitFor, waitForKubectl } from './fixtures/cluster.ts';
import { complete, patient, podsOf, readyOf, reasonIs, scene, spec, useShop } from './fixtures/shop.ts';

// Tests canary and blue-green rollouts, controlled with `kubectl sluice` and observed by an in-cluster client.

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useShop();
});

const plugin = resolve(import.meta.dirname, '../kubectl-sluice');

/** Runs `kubectl sluice rollout …` and returns its output. Rejects on a nonzero exit code. */
async function rollout(namespace: string, ...args: string[]): Promise<string> {
  const { env, context } = await clusterEnv();
  const all = ['rollout', ...args, '--namespace', namespace, '--context', context];
  return (await promisify(execFile)(plugin, all, { env })).stdout;
}

/** Opens 40 new connections to a Service from the client pod, and returns the versions that responded. */
async function versionsBehind(namespace: string, service: string): Promise<string> {
  const code = `Promise.all(Array.from({ length: 40 }, () => fetch('http://${service}:8080/').then((one) => one.text())))
    .then((all) => console.log([...new Set(all)].sort().join()))`;
  return (await cluster.kubectl('-n', namespace, 'exec', 'load', '--', 'node', '-e', code)).trim();
}

const canary = (weight: number, more: object = {}) => ({
  strategy: { type: 'Canary', canary: { steps: [{ weight, pauseSeconds: 0, ...more }] } },
});

describe.concurrent('a rollout in steps', () => {
  test('a blue-green rollout has a preview Service, restarts at its gate, and protects the pods with traffic', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
      const blueGreen = { autoPromote: false, scaleDownDelaySeconds: 900, previewService: 'shop-preview' };
      const settings = { ...patient, replicas: 2, strategy: { type: 'BlueGreen', blueGreen } };
      const podNames = async (...versions: string[]): Promise<string[]> =>
        (await Promise.all(versions.map((version) => podsOf(namespace, version))))
          .flat()
          .map(({ metadata }) => metadata.name);
      await apply(spec('1', {}, settings));
      await reaches('version 1', complete('1'));
      await load();
      await apply(spec('2', {}, settings));
      await reaches('the gate', reasonIs('Progressing', 'StepInProgress'));
      await waitForKubectl('the preview', async () => (await versionsBehind(namespace, 'shop-preview')) === '2');

      const before = await podNames('1', '2');
      await rollout(namespace, 'restart', 'shop');
      await waitFor('new pods', async () => (await podNames('1', '2')).every((name) => !before.includes(name)));
      await waitFor('four pods', async () => (await podNames('1', '2')).length === 4);
      await reaches(
        'the gate again',
        (app) => reasonIs('Progressing', 'StepInProgress')(app) && readyOf(app, '1') === 2,
      );
      expect(await versionsBehind(namespace, 'shop')).toBe('1');

      await rollout(namespace, 'promote', 'shop');
      await waitFor('the budget of the new pods', async () => {
        const { metadata, status } = (await cluster.client.get(PodDisruptionBudget, { namespace, name: 'shop' })) ?? {};
        const isCurrent = metadata?.generation === 2 && status?.observedGeneration === 2;
        return isCurrent && status.currentHealthy === 2;
      });
      const evictions = (await podNames('2')).map((name) => cluster.client.evict({ namespace, name }));
      const outcomes = await Promise.allSettled(evictions);
      expect(outcomes.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
      expect(await seesMore(20)).toMatchObject({ failed: 0 });
    });
  });

  test('a canary waits for promotion and can be aborted and retried without a failed request', async () => {
    await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
      // The client keeps its streams to the first terminating pod open until the end of the test.
      await apply(spec('1', {}, { ...canary(34), ...patient }));
      await reaches('version 1', complete('1'));
      await load({ HOLD: '6' });
      await apply(spec('2', {}, { ...canary(34, { autoPromote: false }), ...patient }));
      const waiting = await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      expect([readyOf(waiting, '1'), readyOf(waiting, '2')]).toEqual([2, 1]);
      expect(await rollout(namespace, 'status', 'shop', '--no-watch')).toContain('waiting for manual promotion');
      await rollout(namespace, 'abort', 'shop');
      await reaches('the rollback', (app) => {
        return reasonIs('Progressing', 'RolloutAborted')(app) && readyOf(app, '1') === 3 && readyOf(app, '2') === 0;
      });
      await rollout(namespace, 'retry', 'shop');
      await reaches('the step again', reasonIs('Progressing', 'StepInProgress'));
      await rollout(namespace, 'promote', 'shop');
      await reaches('the new pods', (app) => readyOf(app, '2') === 3 && readyOf(app, '1') === 0);
      const seen = await seesMore(20);
      console.log(`canary: ${seen.ok} answers, ${seen.failed} failed, ${seen.broken} of ${seen.held} streams broken`);
      expect(seen).toMatchObject({ failed: 0, broken: 0 });
    });
  });

  test('a canary that never becomes ready is rolled back automatically, and undo restores the spec', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, read, reaches, load, seesMore }) => {
      await apply(spec('1', {}, canary(34)));
      await reaches('version 1', complete('1'));
      await load();
      await apply(spec('2', { START_BAD: '1' }, canary(34)));
      const back = await reaches('the rollback', reasonIs('Progressing', 'RolloutAborted'));
      expect(conditionOf(back, 'Progressing')?.message).toContain('ProgressDeadlineExceeded');
      await expect(rollout(namespace, 'status', 'shop')).rejects.toThrow('aborted');
      await rollout(namespace, 'undo', 'shop');
      expect((await read()).spec.version).toBe('1');
      await reaches('version 1 alone', (app) => complete('1')(app) && app.status?.readyReplicas === 3);
      expect(await seesMore(20)).toMatchObject({ failed: 0 });
    });
  });

  test('blue-green pods receive no traffic until promotion, and the switch fails no request', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
      const strategy = {
        strategy: { type: 'BlueGreen', blueGreen: { autoPromote: false } },
        ...patient,
      };
      await apply(spec('1', {}, strategy));
      await reaches('version 1', complete('1'));
      await load({ HOLD: '6' });
      await apply(spec('2', {}, strategy));
      const waiting = await reaches('the new pods', reasonIs('Progressing', 'StepInProgress'));
      expect([readyOf(waiting, '1'), readyOf(waiting, '2'), waiting.status?.replicas]).toEqual([3, 0, 6]);
      await rollout(namespace, 'promote', 'shop');
      await reaches('the switch', (app) => readyOf(app, '2') === 3 && readyOf(app, '1') === 0);
      const seen = await seesMore(20);
      console.log(`switch: ${seen.ok} answers, ${seen.failed} failed, ${seen.broken} of ${seen.held} streams broken`);
      expect(seen).toMatchObject({ failed: 0, broken: 0 });
    });
  });

  test('blue-green pods can be previewed, and promotion moves all new connections while old pods keep theirs', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, read, reaches, load, seesMore }) => {
      const blueGreen = { autoPromote: false, scaleDownDelaySeconds: 3600 };
      const strategy = { strategy: { type: 'BlueGreen', blueGreen }, ...patient };
      const serves = (service: string, version: string) =>
        waitForKubectl(
          `only version ${version} behind ${service}`,
          async () => (await versionsBehind(namespace, service)) === version,
        );
      await apply(spec('1', {}, strategy));
      await reaches('version 1', complete('1'));
      await load({ HOLD: '6' });
      await apply(spec('2', {}, strategy));
      const waiting = await reaches('the new pods', reasonIs('Progressing', 'StepInProgress'));
      await serves(`shop-${waiting.status?.currentRevision}`, '2');
      expect(await versionsBehind(namespace, 'shop')).toBe('1');
      await rollout(namespace, 'promote', 'shop');
      await serves('shop', '2');
      expect(readyOf(await read(), '1')).toBe(3);
      await rollout(namespace, 'abort', 'shop');
      await serves('shop', '1');
      expect(await seesMore(20)).toMatchObject({ failed: 0, broken: 0 });
    });
  });

  test('a template that adds its own recommended labels rolls out without a failed request', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
      const kubectl = (...args: string[]) => cluster.kubectl('-n', namespace, ...args);
      const more = { ...canary(34, { autoPromote: false }), ...patient };
      await apply(spec('1', {}, more));
      await reaches('version 1', complete('1'));
      await load({ HOLD: '6' });
      const next = spec('2', {}, more) as { template: object };
      const labels = { 'app.kubernetes.io/name': 'podinfo', 'app.kubernetes.io/instance': 'prod' };
      await apply({ ...next, template: { ...next.template, metadata: { labels } } });
      await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      await waitForKubectl('both versions', async () => (await versionsBehind(namespace, 'shop')) === '1,2');
      await rollout(namespace, 'promote', 'shop');
      await reaches('the new pods', (app) => readyOf(app, '2') === 3 && readyOf(app, '1') === 0);
      const pods = await kubectl('get', 'pods', '-l', 'app.kubernetes.io/name=podinfo', '-o', 'name');
      expect(pods.trim().split('\n')).toHaveLength(3);
      expect(await seesMore(20)).toMatchObject({ failed: 0, broken: 0 });
    });
  });
});
