import { startTracing } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test, vi } from 'vitest';
import { recordAccess } from '../../../libraries/kit/testing/record-access.ts';
import { startOtlpReceiver } from '../../../test-harness/servers/otlp-receiver.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { until } from '../log/replicated/testing/until.ts';
import { leaderAmong, place, startPods } from '../members/testing/pods.ts';

test('an order has one trace across a follower and the leader', { tags: LONG_TAG, timeout: 900_000 }, async () => {
  const receiver = await startOtlpReceiver();
  onTestFinished(() => receiver.stop());
  vi.stubEnv('OTEL_EXPORTER_OTLP_ENDPOINT', receiver.url);
  vi.stubEnv('OTEL_BSP_SCHEDULE_DELAY', '20');
  onTestFinished(() => void vi.unstubAllEnvs());
  const tracing = await startTracing('order-book', 'test', createLogger('test', 'silent'), systemClock);
  onTestFinished(() => tracing?.stopStep.run());
  const { accessLog, lines } = recordAccess();
  const overLink = vi.spyOn(accessLog, 'logForwarded');
  const { members } = await startPods(3, undefined, undefined, { tracing, accessLog });
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
  const follower = members.find((member) => member !== leaderAmong(members)) ?? expect.unreachable();

  /** Returns the spans of the last request as an indented tree. */
  const lastTrace = async (): Promise<string[]> => {
    const spans = (await receiver.spans()).filter(({ traceId }) => traceId === lines.at(-1)?.traceId);
    const below = (parent: string, indent: string): string[] =>
      spans
        .filter(({ parentSpanId = '' }) => parentSpanId === parent)
        .flatMap(({ name, spanId }) => [indent + name, ...below(spanId, `${indent}  `)]);
    return below('', '');
  };

  await until('an order takes the command link', async () => {
    await place(follower, `order-${lines.length}`);
    return overLink.mock.calls.length > 0;
  });
  // That order may have needed two attempts, because the leader rejects a member's first command to report its clock.
  await place(follower, 'traced');
  await expect
    .poll(lastTrace, { timeout: 30_000 })
    .toEqual(['POST /v1/orders', '  forward', '    POST /v1/orders', '      queue', '      commit', '      apply']);
  expect(lines.at(-2)).toMatchObject({ forwarded: true, traceId: lines.at(-1)?.traceId });

  // A read is proxied over HTTP.
  await fetch(`${follower.book.address}/v1/orders`);
  await expect.poll(lastTrace, { timeout: 30_000 }).toEqual(['GET /v1/orders', '  forward', '    GET /v1/orders']);

  await receiver.stop();
  expect(await place(follower, 'without-collector')).toMatch(/^\d+$/);
});
