import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { every, pause } from './clock.ts';
import { VirtualClock } from './testing/virtual-clock.ts';

test('an interval that its own callback stops is not called again', async () => {
  const clock = new VirtualClock();
  let calls = 0;
  const stop = every(clock, 100, () => ++calls === 2 && stop());
  await clock.advance(1_000);
  expect(calls).toBe(2);
});

test('a pause resolves after its duration and removes its listener from the signal', async () => {
  const clock = new VirtualClock();
  const { signal } = new AbortController();
  const paused = pause(clock, 500, signal);
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  await clock.advance(500);
  await paused;
  expect(getEventListeners(signal, 'abort')).toHaveLength(0);
});

test('an abort rejects a pause with its reason and cancels the timer', async () => {
  const clock = new VirtualClock();
  const controller = new AbortController();
  const paused = pause(clock, 500, controller.signal);
  controller.abort(new Error('stop'));
  await expect(paused).rejects.toThrow('stop');
  expect(clock.pending).toBe(0);
  await expect(pause(clock, 500, controller.signal)).rejects.toThrow('stop');
  expect(clock.pending).toBe(0);
});
