import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import { LONG_TAG } from '../tier.ts';
import { type ControlPlane, startControlPlane } from './control-plane.ts';

let plane: ControlPlane;

beforeAll(async () => {
  plane = await startControlPlane();
});

afterAll(() => plane.stop());

test('the shared control plane serves the Sluice resources', { tags: LONG_TAG }, async () => {
  const resources = await plane.kubectl(
    '--kubeconfig',
    inject('kubeconfig'),
    'api-resources',
    '--api-group=sluice.dev',
    '-o',
    'name',
  );
  expect(resources.trim().split('\n').sort()).toEqual([
    'appdeployments.sluice.dev',
    'backups.sluice.dev',
    'fleetupgrades.sluice.dev',
    'orderbooks.sluice.dev',
    'sequencecounters.sluice.dev',
  ]);
});

test('the built-in controllers create the pods of a ReplicaSet although there are no nodes', {
  tags: LONG_TAG,
}, async () => {
  await plane.kubectl('create', 'deployment', 'web', '--image=web', '--replicas=2');
  await expect
    .poll(() => plane.kubectl('get', 'pods', '-l', 'app=web', '-o', 'name'), { timeout: 30_000, interval: 100 })
    .toMatch(/pod\/.+\npod\/.+\n/);
});

test('a killed API server restarts on the same port with the same data', { tags: LONG_TAG }, async () => {
  await plane.kubectl('create', 'configmap', 'kept', '--from-literal=a=1');
  await plane.restartApiServer();
  expect(await plane.kubectl('get', 'configmap', 'kept', '-o', 'jsonpath={.data.a}')).toBe('1');
});

test('a second control plane runs alongside the first and cleans up when it stops', { tags: LONG_TAG }, async () => {
  const second = await startControlPlane();
  expect(second.server).not.toBe(plane.server);
  const folder = second.directory.slice(tmpdir().length + 1);
  expect(readdirSync(tmpdir())).toContain(folder);
  await second.stop();
  expect(readdirSync(tmpdir())).not.toContain(folder);
  await expect(second.kubectl('get', 'namespaces')).rejects.toThrow();
});
