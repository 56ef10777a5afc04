import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import type { Target } from '../deploy/prometheus-api.ts';
import { choosePrometheus, targetsFigure } from './monitoring.ts';

function pod(name: string, phase = 'Running', metadata = {}, port = 'metrics'): Pod {
  const containers = [{ name: 'main', ports: [{ name: port, containerPort: 9090 }] }];
  return { metadata: { namespace: 'demo', name, ...metadata }, spec: { containers }, status: { phase } } as Pod;
}

function target(name: string, lastError = ''): Target {
  return { labels: { namespace: 'demo', pod: name, container: 'main' }, health: lastError ? 'down' : 'up', lastError };
}

test('a running pod whose target is down or missing fails the check, although another target is up', () => {
  expect(targetsFigure([target('a'), target('b', 'refused')], [pod('a'), pod('b'), pod('c')])).toMatchObject({
    value: '3, 1; demo/b/main: refused; demo/c/main: not scraped',
    passed: false,
  });
});

test('pods that are starting, terminating, deleted or without metrics are not counted', () => {
  const pods = [
    pod('a'),
    pod('starting', 'Pending'),
    pod('terminating', 'Running', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
    pod('plain', 'Running', {}, 'http'),
  ];
  const targets = [target('a'), ...['starting', 'terminating', 'deleted'].map((name) => target(name, 'refused'))];
  expect(targetsFigure(targets, pods)).toMatchObject({ value: '1, 1', passed: true });
});

test('the check fails without any target', () => {
  expect(targetsFigure([], []).passed).toBe(false);
});

test('make demo compiles Prometheus only on request', () => {
  const firstRun = { mustCompile: true, mayCompile: false, canDownload: true };
  expect(choosePrometheus(firstRun)).toBe('prebuilt');
  expect(choosePrometheus({ ...firstRun, canDownload: false })).toBe('none');
  expect(choosePrometheus({ ...firstRun, mayCompile: true })).toBe('compile');
  expect(choosePrometheus({ ...firstRun, mustCompile: false })).toBe('ready');
});
