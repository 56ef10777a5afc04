import { PEER_PORT, podOf } from '@sluice/contract';
import { CodedError, type PeerKeys, type Place } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import type { MemberStatus } from '../../log/book-store.ts';

/** The dependencies that are needed to reach the leader. */
export interface LeaderRoute {
  readonly clock: Clock;
  readonly keys: PeerKeys;
  readonly member: () => MemberStatus;
  /** Returns the host name of a member's pod. */
  readonly hostOf: (pod: string) => string;
  readonly port?: number;
}

/** The maximum time that a request waits for a leader. It is longer than an election takes. */
export const ELECTION_MS = 8_000;
export const RETRY_MS = 25;

export function isReplaced({ isConnected, leader }: MemberStatus, id: string): boolean {
  return isConnected && leader !== '' && leader !== id;
}

export function addressOf(id: string, { hostOf, port = PEER_PORT }: LeaderRoute): Place {
  return { host: hostOf(podOf(id)), port };
}

/**
 * Returns the leader's ID, or undefined if there is no leader. A member whose sidecar is unavailable tries the other
 * members in turn, which is safe because followers reject the request.
 */
export function leaderOf(route: LeaderRoute, tries: number): string | undefined {
  const { leader, others, isConnected } = route.member();
  const id = isConnected ? leader : others[tries % others.length];
  return id === '' ? undefined : id;
}

/** The rejection of a request that has waited ELECTION_MS for a leader, or for a paused leader to resume. */
export class NoLeaderError extends CodedError {
  constructor() {
    super(errors.notLeader, 'The request was rejected because no leader accepted it in time. Retry later.');
  }
}
