import { expect, test } from 'vitest';
import { tracingSettings } from './settings.ts';

const on = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318' };
const ratio = { ...on, OTEL_TRACES_SAMPLER: 'traceidratio' };

test.for([
  {},
  { OTEL_EXPORTER_OTLP_ENDPOINT: '' },
  { ...on, OTEL_SDK_DISABLED: 'TRUE' },
  { ...on, OTEL_TRACES_EXPORTER: 'none' },
])('tracing is off with %j', (env) => {
  expect(tracingSettings(env)).toEqual({ kind: 'off' });
});

test.for([
  [on, { ratio: 1, isParentBased: true }],
  [{ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://collector/spans' }, { ratio: 1, isParentBased: true }],
  [
    { ...on, OTEL_TRACES_SAMPLER: 'parentbased_always_off' },
    { ratio: 0, isParentBased: true },
  ],
  [
    { ...ratio, OTEL_TRACES_SAMPLER_ARG: '0.01' },
    { ratio: 0.01, isParentBased: false },
  ],
] as const)('tracing is on with %j', ([env, sampling]) => {
  expect(tracingSettings(env)).toEqual({ kind: 'on', sampling });
});

test.for([
  ['OTEL_EXPORTER_OTLP_ENDPOINT', 'collector:4318'],
  ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc'],
  ['OTEL_BSP_MAX_EXPORT_BATCH_SIZE', '0'],
  ['OTEL_TRACES_EXPORTER', 'zipkin'],
  ['OTEL_TRACES_SAMPLER', 'xray'],
  ['OTEL_TRACES_SAMPLER_ARG', '1%'],
  ['OTEL_TRACES_SAMPLER_ARG', '10'],
] as const)('%s=%s is reported by name', ([name, value]) => {
  expect(tracingSettings({ ...ratio, [name]: value })).toEqual({
    kind: 'invalid',
    message: expect.stringContaining(`${name} must be`),
  });
});
