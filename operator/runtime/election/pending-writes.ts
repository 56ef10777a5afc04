import type { KubeClient } from '../kube/client.ts';
import { unlessAborted } from '../kube/deadline.ts';
import { interceptWrites } from './intercept-writes.ts';

/**
 * The writes that await a response. Canceling a request does not stop the API server from committing it, so a stopping
 * leader must wait for these responses before it releases the Lease.
 */
export interface PendingWrites {
  /** The client whose writes are tracked. */
  readonly client: KubeClient;
  /** Resolves when no write is pending. */
  settled(): Promise<void>;
}

/**
 * Tracks the writes of `client`. Once `stopping` has aborted, a write whose own signal aborts still rejects immediately,
 * but its request continues until the API server responds.
 */
export function trackPendingWrites(client: KubeClient, stopping: AbortSignal): PendingWrites {
  const pending = new Set<Promise<unknown>>();
  const tracked = interceptWrites(client, async (options, send) => {
    const { signal = new AbortController().signal } = options;
    signal.throwIfAborted();
    const request = new AbortController();
    const cancel = (): void => {
      if (!stopping.aborted) request.abort(signal.reason);
    };
    signal.addEventListener('abort', cancel, { once: true });
    const response = send({ ...options, signal: request.signal });
    pending.add(response);
    const forget = (): void => {
      pending.delete(response);
      signal.removeEventListener('abort', cancel);
    };
    response.then(forget, forget);
    return unlessAborted(response, signal);
  });
  return {
    client: tracked,
    async settled() {
      while (pending.size > 0) await Promise.allSettled(pending);
    },
  };
}
