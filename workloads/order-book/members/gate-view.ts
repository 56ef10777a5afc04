import { fenceKeys, parseFenceCheck, quorumKeys, transitionKeys } from '@sluice/contract';
import type { Lease } from '@sluice/runtime/kube';
import type { GateView } from './command-gate.ts';

export interface GateLeases {
  readonly leader: Lease;
  readonly backup: Lease | undefined;
  /** The Leases of the other members, and of those among them that are known to run. */
  readonly peers: readonly Lease[];
  readonly runningPeers: readonly Lease[];
}

export function gateView({ leader, backup, peers, runningPeers }: GateLeases): GateView {
  const of = (lease: Lease | undefined, key: string): string => lease?.metadata.annotations?.[key] ?? '';
  const check = parseFenceCheck(of(backup, fenceKeys.check));
  const [isPresent, location] = [of(backup, fenceKeys.isPresent), of(backup, fenceKeys.location)];
  const isWaiting = (peer: Lease): boolean => of(peer, fenceKeys.checkRequest) !== '';
  return {
    ownerUid: leader.metadata.ownerReferences?.find(({ controller }) => controller === true)?.uid,
    hasBackups: of(leader, quorumKeys.backup) !== '',
    check,
    isPeerWaiting: peers.some(isWaiting),
    // A peer that a fence has stopped needs no check either, but the same report then stops this member too.
    isPeerCleared:
      backup !== undefined && runningPeers.some((peer) => of(peer, fenceKeys.lineage) !== '' && !isWaiting(peer)),
    fence:
      isPresent && location
        ? { isPresent: isPresent !== 'false', location, unfenced: check?.unfenced ?? [] }
        : undefined,
    pause: of(leader, transitionKeys.pause) || undefined,
  };
}
