import { expect, test } from 'vitest';
import { drawFailover } from './failover.ts';

test('the picture names each step with its pause, and each role that a member had', () => {
  const responses = [0, 4_000, 10_000].map((atMs) => ({ atMs, latencyMs: atMs === 4_000 ? 620 : 5 }));
  const steps = [{ title: 'Kill the leader', startMs: 3_000, endMs: 10_000, pauseMs: 610 }];
  const roles = [
    { atMs: 0, role: 'leader' },
    { atMs: 2_000, role: 'leader' },
    { atMs: 4_000, role: 'not ready' },
    { atMs: 7_000, role: 'follower' },
  ] as const;
  const picture = drawFailover(
    { responses, steps },
    roles.map((one) => ({ ...one, name: 'spot-0', version: '1.0.0' })),
  );
  const texts = [...picture.matchAll(/>([^<\n]+)<\/text>/g)].map(([, text]) => text);
  expect(texts.slice(0, 6)).toEqual([
    'Kill the leader',
    'max. pause 0.61 s',
    'spot-0',
    'leader 1.0.0',
    'not ready',
    'follower 1.0.0',
  ]);
  expect(texts).toContain('1000 ms');
});
