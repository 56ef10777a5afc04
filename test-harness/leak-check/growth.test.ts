import { expect, test } from 'vitest';
import { growthOf, type ThreadMemory } from './growth.ts';

const main: ThreadMemory = { thread: 'main', threadId: 0, heapBytes: 100e6, externalBytes: 100e6 };
const worker: ThreadMemory = { thread: 'worker', threadId: 1, heapBytes: 5e6, externalBytes: 1e6 };

test.for<[string, Partial<ThreadMemory>, boolean]>([
  ['heap growth below 10 %', { heapBytes: 5.49e6 }, false],
  ['heap growth of 10 %', { heapBytes: 5.5e6 }, true],
  ['leaked buffers', { externalBytes: 2e6 }, true],
  ['a smaller heap', { heapBytes: 4e6 }, false],
])('each thread is compared with its own baseline: %s', ([, change, leaks]) => {
  const growth = growthOf([main, worker], [main, { ...worker, ...change }]);
  expect(growth.map((one) => one.leaks)).toEqual([false, leaks]);
});

test('a restarted thread fails the check', () => {
  expect(() => growthOf([worker], [{ ...worker, threadId: 2 }])).toThrow('Thread worker exited');
});
