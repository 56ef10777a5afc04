import { executionAsyncResource } from 'node:async_hooks';

const kept: object[] = [];

/**
 * Keeps one entry of the queue of `process.nextTick` alive, and with it the hidden classes of all. When the collector of garbage takes these
 * while the queue is empty, Node 24 makes each later entry the slow way, as long as the process lives. A request needs several of them: that
 * was a seventh of the time of a counter.
 */
export function keepTicksFast(): void {
  process.nextTick(() => {
    kept[0] ??= executionAsyncResource();
  });
}
