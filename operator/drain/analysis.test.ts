import { expect, test } from 'vitest';
import { analyzeApp } from './analysis.ts';

function modesOf(...names: string[]) {
  const ports = names.map((name, index) => ({ name, containerPort: 7000 + index }));
  return analyzeApp({ ports } as never).ports.map(({ mode }) => mode);
}

test.each([
  ['stats-api', 'Connection'],
  ['health-api', 'Connection'],
  ['cluster-ui', 'Connection'],
  ['grpc-telemetry', 'Request'],
  ['order-stats', 'Request'],
])('one word of the name %s does not turn draining off', (name, mode) => {
  expect(modesOf(name)).toEqual([mode]);
  expect(modesOf('http', name)).toEqual(['Connection', mode]);
});

test.each(['metrics', 'http-metrics', 'telemetry', 'healthz', 'election', 'redis-sentinel'])(
  'a port named %s is ignored only beside a port for clients',
  (name) => {
    expect(modesOf(name, 'http')).toEqual(['Ignore', 'Connection']);
    expect(modesOf(name)).toEqual(['Request']);
    expect(modesOf(name, 'metrics2')).toEqual(['Request', 'Request']);
  },
);
