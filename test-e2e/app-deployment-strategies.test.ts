import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { clusterEnv } from '../hack/cluster/env.ts';
import { LONG_TAG } from '../hack/test/tier.ts';
import { conditionOf } from './cluster.ts';
import { complete, readyOf, reasonIs, scene, spec, useShop } from './shop.ts';

// Canaries, and blue and green, as a client inside the cluster sees them, moved by `kubectl sluice`.

beforeAll(async () => {
  await useShop();
});

const plugin = resolve(import.meta.dirname, '../kubectl-sluice');

/** What `kubectl sluice rollout …` says; rejects when it ends with another code than 0. */
async function rollout(namespace: string, ...args: string[]): Promise<string> {
  const { env, context } = await clusterEnv();
  const all = ['rollout', ...args, '--namespace', namespace, '--context', context];
  return (await promisify(execFile)(plugin, all, { env })).stdout;
}

const canary = (weight: number, more: object = {}) => ({
  strategy: { type: 'Canary', canary: { steps: [{ weight, pauseSeconds: 0, ...more }] } },
});

describe.concurrent('a rollout in steps', () => {
  test('a canary: a part of the pods until it is promoted, back when it is aborted, and no request lost', async () => {
    await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
      // The streams of the first pod that goes are held until the end.
      const patient = { progressDeadlineSeconds: 300, drain: { deadlineSeconds: 110 } };
      await apply(spec('1', {}, { ...canary(34), ...patient }));
      await reaches('version 1', complete('1'));
      await load({ HOLD: '6' });
      await apply(spec('2', {}, { ...canary(34, { autoPromote: false }), ...patient }));
      const waiting = await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      expect([readyOf(waiting, '1'), readyOf(waiting, '2')]).toEqual([2, 1]);
      expect(await rollout(namespace, 'status', 'shop', '--no-watch')).toContain('until it is promoted');
      await rollout(namespace, 'abort', 'shop');
      await reaches('the way back', (app) => {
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

  test('a canary that never gets ready is taken back by itself, and undo brings spec back too', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, read, reaches, load, seesMore }) => {
      await apply(spec('1', {}, canary(34)));
      await reaches('version 1', complete('1'));
      await load();
      await apply(spec('2', { START_BAD: '1' }, canary(34)));
      const back = await reaches('the way back', reasonIs('Progressing', 'RolloutAborted'));
      expect(conditionOf(back, 'Progressing')?.message).toContain('ProgressDeadlineExceeded');
      await expect(rollout(namespace, 'status', 'shop')).rejects.toThrow('aborted');
      await rollout(namespace, 'undo', 'shop');
      expect((await read()).spec.version).toBe('1');
      await reaches('version 1 alone', (app) => complete('1')(app) && app.status?.readyReplicas === 3);
      expect(await seesMore(20)).toMatchObject({ failed: 0 });
    });
  });

  test('blue and green: the new pods are ready without a client until the switch, and no request is lost by it', {
    tags: LONG_TAG,
  }, async () => {
    await scene(async ({ namespace, apply, reaches, load, seesMore }) => {
      const strategy = {
        strategy: { type: 'BlueGreen', blueGreen: { autoPromote: false } },
        progressDeadlineSeconds: 300,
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
});
