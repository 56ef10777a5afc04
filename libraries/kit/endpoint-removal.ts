import type { Clock } from '@sluice/runtime/clock';
import type { Health } from './health.ts';
import { untilQuiet } from './quiet.ts';
import type { ShutdownStep } from './shutdown.ts';

/** Limits the wait for clients that address the pod directly. The rest of a shutdown must fit in the grace period. */
const MAX_WAIT_MS = 12_000;

/**
 * Returns a shutdown step that waits until the Service has stopped routing to this pod. A pod cannot observe the proxies
 * of other nodes, so the step ends when no request has arrived for `quietMs`. If `isAlone`, no other pod can take the
 * requests, and the step ends after `quietMs` so that the replacement can start.
 */
export function awaitEndpointRemoval(
  clock: Clock,
  health: Pick<Health, 'lateRequests'>,
  quietMs: number,
  isAlone = false,
): ShutdownStep {
  const requests = (): number => (isAlone ? 0 : health.lateRequests);
  return { name: 'wait for endpoint removal', run: () => untilQuiet(clock, requests, quietMs, MAX_WAIT_MS) };
}
