import type { ReadableSpan } from '@opentelemetry/sdk-trace';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { createHealth } from '../health.ts';
import { createService } from '../http/service.ts';
import { recordAccess } from '../testing/record-access.ts';
import { createRecorder } from './otel-sdk.ts';
import type { Sampling } from './settings.ts';
import { Tracing } from './tracing.ts';

const TRACE_ID = 'a'.repeat(32);
const parent = (flags: string) => ({ traceparent: `00-${TRACE_ID}-${'b'.repeat(16)}-${flags}` });

/** Sends one failing request, and shuts down. The collector never responds, which must block neither. */
async function traceRequest(sampling: Sampling, headers: Record<string, string>) {
  const spans: ReadableSpan[] = [];
  const clock = new VirtualClock();
  const common = { name: 'test', version: '1', log: createLogger('test', 'silent') };
  const exporter = { export: (batch: ReadableSpan[]) => void spans.push(...batch), shutdown: async () => undefined };
  const tracing = new Tracing(createRecorder({ ...common, clock }, exporter), sampling, () => 0.5);
  const { accessLog, lines } = recordAccess();
  const app = createService({ ...common, registry: createRegistry(), health: createHealth(), accessLog, tracing });
  app.post('/keys/:key', () => {
    const work = Promise.reject(new Error('secret'));
    tracing.observe('work', work);
    return work;
  });
  await app.inject({ method: 'POST', url: '/keys/secret?signature=secret', headers, body: { key: 'secret' } });
  await Promise.all([tracing.stopStep.run(), clock.advance(1_000)]);
  return { spans, lines };
}

test('spans continue the client’s trace without secrets, and the access log has the trace ID', async () => {
  const headers = { ...parent('01'), authorization: 'Bearer secret', tracestate: 'key=secret' };
  const { spans, lines } = await traceRequest({ ratio: 0, isParentBased: true }, headers);
  expect(spans).toMatchObject([
    { name: 'work', parentSpanContext: spans[1]?.spanContext() },
    { name: 'POST /keys/:key', parentSpanContext: { traceId: TRACE_ID }, attributes: { 'error.type': '500' } },
  ]);
  expect(lines).toMatchObject([{ traceId: TRACE_ID }]);
  const contents = spans.map((span) => [
    span.attributes,
    span.events,
    span.status,
    span.spanContext().traceState?.serialize(),
  ]);
  expect(JSON.stringify(contents)).not.toContain('secret');
});

test.for([
  { ratio: 0.6, isParentBased: true, headers: {}, isTraced: true },
  { ratio: 0.4, isParentBased: true, headers: {}, isTraced: false },
  { ratio: 1, isParentBased: true, headers: parent('00'), isTraced: false },
  { ratio: 1, isParentBased: true, headers: { traceparent: 'malformed' }, isTraced: true },
  { ratio: 0.4, isParentBased: false, headers: parent('01'), isTraced: false },
])('sampling with a random number of 0.5: %j', async ({ headers, isTraced, ...sampling }) => {
  const { spans, lines } = await traceRequest(sampling, headers);
  expect(spans.length > 0).toBe(isTraced);
  expect(lines[0]?.traceId).toBe(spans[0]?.spanContext().traceId);
});
