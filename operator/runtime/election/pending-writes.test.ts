import { expect, test } from 'vitest';
import type { CallOptions, KubeClient } from '../kube/client.ts';
import { trackPendingWrites } from './pending-writes.ts';

const pod = { namespace: 'ns', name: 'a' };

/** The fake client never responds, and records the signal of each request. */
function setUp() {
  const requests: (AbortSignal | undefined)[] = [];
  const evict = (_key: unknown, { signal }: CallOptions) => new Promise(() => requests.push(signal));
  const stopping = new AbortController();
  const { client } = trackPendingWrites({ evict } as unknown as KubeClient, stopping.signal);
  return { client, requests, stopping };
}

test.each([
  { when: 'before shutdown cancels its request', isStopping: false },
  { when: 'during shutdown lets its request continue', isStopping: true },
])('a write that is aborted $when, and rejects immediately', async ({ isStopping }) => {
  const { client, requests, stopping } = setUp();
  const caller = new AbortController();
  const write = client.evict(pod, { signal: caller.signal });
  if (isStopping) stopping.abort();
  caller.abort(new Error('interrupted'));
  await expect(write).rejects.toThrow('interrupted');
  expect(requests.map((signal) => signal?.aborted)).toEqual([!isStopping]);
});

test('a write whose signal has already aborted is not sent during shutdown', async () => {
  const { client, requests, stopping } = setUp();
  stopping.abort(new Error('interrupted'));
  await expect(client.evict(pod, { signal: stopping.signal })).rejects.toThrow('interrupted');
  expect(requests).toEqual([]);
});
