import { backupReport, leaderDirectives, memberReport } from '@sluice/contract';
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
  const { backupLease, pause } = leaderDirectives.read(leader);
  const { fenceCheck: check, isFenced: isPresent, fenceLocation: location } = backupReport.read(backup);
  const isWaiting = (peer: Lease): boolean => memberReport.read(peer).checkRequest !== undefined;
  const hasLineage = (peer: Lease): boolean => (memberReport.read(peer).lineage ?? []).length > 0;
  return {
    ownerUid: leader.metadata.ownerReferences?.find(({ controller }) => controller === true)?.uid,
    hasBackups: backupLease !== undefined,
    check,
    isPeerWaiting: peers.some(isWaiting),
    // A peer that a fence has stopped needs no check either, but the same report then stops this member too.
    isPeerCleared: backup !== undefined && runningPeers.some((peer) => hasLineage(peer) && !isWaiting(peer)),
    fence:
      isPresent !== undefined && location !== undefined
        ? { isPresent, location, unfenced: check?.unfenced ?? [] }
        : undefined,
    pause,
  };
}
