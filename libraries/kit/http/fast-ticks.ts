import { executionAsyncResource } from 'node:async_hooks';

const kept: object[] = [];

/**
 * Keeps one entry of the `process.nextTick` queue alive, which retains the hidden classes of all entries. If the
 * garbage collector frees these classes while the queue is empty, Node 24 creates every later entry on a slow path for
 * the life of the process. Each request needs several entries, and the slow path takes a seventh of the sequence
 * counter service's time.
 */
export function keepTicksFast(): void {
  process.nextTick(() => {
    kept[0] ??= executionAsyncResource();
  });
}
