/** Reads and writes the record of takeovers. It is on the ReplicaSets, so it outlasts the status. */
import type { AppDeployment } from '@sluice/api';
import type { ReplicaSet } from '@sluice/runtime';
import { TAKEOVER_ANNOTATION } from '../names.ts';
import { revisionOfSet } from './revision-hash.ts';

/** Returns the revision of the last rollout if its takeover is on record. Without a status, that of the last takeover. */
export function recordedSuccessor({ status }: AppDeployment, replicaSets: readonly ReplicaSet[]): string | undefined {
  const recorded = lastTakeover(replicaSets).revision;
  if (status?.lastRollout === undefined) return recorded;
  return status.lastRollout.aborted === undefined && recorded === status.currentRevision ? recorded : undefined;
}

/** Returns the annotation that records the takeover of `revision`, or undefined if that is the last one on record. */
export function takeoverRecord(
  revision: string,
  replicaSets: readonly ReplicaSet[],
): Record<string, string> | undefined {
  const last = lastTakeover(replicaSets);
  return last.revision === revision ? undefined : { [TAKEOVER_ANNOTATION]: String(last.number + 1) };
}

function lastTakeover(replicaSets: readonly ReplicaSet[]): { revision?: string; number: number } {
  let last: { revision?: string; number: number } = { number: 0 };
  for (const replicaSet of replicaSets) {
    const number = Number(replicaSet.metadata.annotations?.[TAKEOVER_ANNOTATION]);
    if (Number.isSafeInteger(number + 1) && number > last.number)
      last = { revision: revisionOfSet(replicaSet), number };
  }
  return last;
}
