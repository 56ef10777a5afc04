import type { KubeClient } from '../kube/client.ts';
import { interceptWrites } from './intercept-writes.ts';
import { type Leadership, unopposed } from './leadership.ts';

/**
 * Wraps `client` so that every write checks that leadership is still held. The check runs when the method is called and
 * again right before each attempt is sent, because the request may have waited for a connection or a retry. Reads are
 * not fenced. Without leader election, `client` is returned unchanged, and writes share the connection used for reads.
 */
export function fenced(client: KubeClient, leadership: Pick<Leadership, 'assertMayWrite'>): KubeClient {
  if (leadership === unopposed) return client;
  return interceptWrites(client, async (options, send) => {
    leadership.assertMayWrite();
    const beforeSend = (): void => {
      options.beforeSend?.();
      leadership.assertMayWrite();
    };
    return send({ ...options, beforeSend });
  });
}
