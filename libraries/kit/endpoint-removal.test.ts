import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { awaitEndpointRemoval } from './endpoint-removal.ts';

test.for([
  { name: 'an idle pod', routedMs: 0, isAlone: false, endsAtMs: 3_000 },
  { name: 'a pod behind a slow proxy', routedMs: 5_000, isAlone: false, endsAtMs: 8_000 },
  { name: 'a pod with a direct client', routedMs: 60_000, isAlone: false, endsAtMs: 12_000 },
  { name: 'the only pod', routedMs: 60_000, isAlone: true, endsAtMs: 3_000 },
])('$name stops listening after $endsAtMs virtual ms', async ({ routedMs, isAlone, endsAtMs }) => {
  const clock = new VirtualClock();
  const startMs = clock.monotonic();
  const health = {
    get lateRequests() {
      return Math.min(clock.monotonic() - startMs, routedMs);
    },
  };
  const ended = Promise.resolve(awaitEndpointRemoval(clock, health, 3_000, isAlone).run());
  const elapsed = ended.then(() => clock.monotonic() - startMs);
  await clock.advance(20_000);
  expect(await elapsed).toBe(endsAtMs);
});
