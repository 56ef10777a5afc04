import { truncateMessage } from '../../sanitize-text.ts';
import { conflictOf, explainConflict } from '../backup/ownership.ts';
import { isRecovering, withMissingBackupsRemedy } from '../backup/recovery.ts';
import { foreignVolumes } from '../members/foreign-volumes.ts';
import { isServing, podFailureOf } from '../members/members.ts';
import type { Facts } from '../model.ts';
import type { Effective, Observed } from '../observed.ts';
import type { Explanation } from './explanation.ts';

// What the pods and the leader's report say about an order book that no request or safety stop affects.

/** Returns why a pod cannot run. A standby's pod is never ready, so an earlier exit of its running init container does not count. */
export function podProblem({ book, pods, podRejection }: Observed, isStandby = false): Explanation | undefined {
  if (podRejection !== undefined) return { reason: 'PodRejected', message: podRejection };
  const starting = isStandby ? pods.filter((pod) => !isRecovering(pod)) : pods;
  const failure = starting.map(podFailureOf).find((one) => one !== undefined);
  const isTargetFixed = book.status?.transition?.type === 'Restore';
  return failure && { ...failure, message: withMissingBackupsRemedy(failure.message, isTargetFixed) };
}

/** Explains a data loss. Once it is accepted, the members should start, so the message also says why one does not. */
export function dataStop(observed: Observed, { data: { stop } }: Facts): Explanation | undefined {
  // Accepting the loss would not let the order book start while its ownership is in doubt.
  const conflict = stop && conflictOf(observed);
  if (conflict !== undefined) return explainConflict(observed, conflict);
  const problem = stop?.reason === 'DataLossAccepted' ? podProblem(observed) : undefined;
  const foreign = foreignVolumes(observed);
  if (stop && foreign) return { ...stop, message: truncateMessage(`${foreign.message} ${stop.message}`) };
  return stop && problem ? { ...stop, message: truncateMessage(`${stop.message} ${problem.message}`) } : stop;
}

export function pendingMembers(observed: Observed): Explanation {
  const { book, pods } = observed;
  const message = `${pods.filter(isServing).length} of ${book.spec.replicas} members are ready. Waiting for all members to run the current spec.`;
  return foreignVolumes(observed) ?? podProblem(observed) ?? { reason: 'Progressing', message };
}

export function volumeFull(_: Observed, { leader, report }: Facts): Explanation | undefined {
  if (leader === undefined || report?.isVolumeFull !== true) return undefined;
  const { name } = leader.metadata;
  const message = `SLUICE_DISK_FULL: ${name} rejects orders, because its volume data-${name} is full. Increase spec.storage.size.`;
  return { reason: 'VolumeFull', message };
}

/** Returns the reason `LeaderServes` if the order book runs the current spec and version, and has a leader. */
export function serving(observed: Effective, { complete, leader, report }: Facts): Explanation {
  const { book, pods } = observed;
  if (pods.filter(isServing).length < book.spec.replicas || !complete) return pendingMembers(observed);
  if (leader === undefined) return { reason: 'NoLeader', message: 'Waiting for a member to become the leader.' };
  const { name } = leader.metadata;
  if (report?.version !== book.spec.version) {
    const message = `Leader ${name} still reports version ${report?.version} instead of ${book.spec.version}.`;
    return { reason: 'Progressing', message };
  }
  return { reason: 'LeaderServes', message: `Leader ${name} is accepting orders.` };
}
