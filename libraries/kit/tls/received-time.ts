import type { IncomingMessage } from 'node:http';
import type { Clock } from '@sluice/runtime/clock';
import { isFromPeer } from './peer-port.ts';

/** The header in which a peer that forwards a request reports when it received it. */
export const RECEIVED_HEADER = 'sluice-received-time';

const times = new WeakMap<IncomingMessage, number>();

/**
 * Returns when the process that the client contacted received the request, so that waiting for an election does not age
 * a signed request. The first call, after the body has been read, fixes the time. Only a peer's header is trusted.
 */
export function receivedTimeOf(request: IncomingMessage, clock: Clock): number {
  const reported = isFromPeer(request) ? Number(request.headers[RECEIVED_HEADER]) : Number.NaN;
  return times.getOrInsertComputed(request, () => (Number.isFinite(reported) ? reported : clock.now()));
}
