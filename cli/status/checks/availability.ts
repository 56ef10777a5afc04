/** Decides whether a resource serves. Pods take precedence over the status, which is stale while the operator is down. */
import { MAX_VOTERS, memberName } from '@sluice/contract';
import { isBackupChild, isServing } from '../../inventory/pods.ts';
import type { SluiceResource } from '../../inventory/resources.ts';
import { advice, type Finding, problem } from '../finding.ts';
import type { Observed } from '../observed.ts';
import { conditionOf } from './conditions.ts';
import { adviceFor } from './next-steps.ts';

/** Reasons of `Ready=False` with which even ready pods reject requests. */
const stoppedReasons = [
  'DataLost',
  'QuorumLost',
  'RestoreUnverified',
  'Fenced',
  'VolumeFull',
  'CheckingFence',
  'NoLeader',
  'NoHolder',
  'StoreUnavailable',
  'Exhausted',
];

export function isHibernated(resource: SluiceResource): boolean {
  return (
    conditionOf(resource, 'Ready')?.reason === 'Hibernated' || conditionOf(resource, 'Hibernated')?.status === 'True'
  );
}

function isStandby(resource: SluiceResource): boolean {
  return resource.kind === 'OrderBook' && resource.status?.recovery?.phase === 'Standby';
}

export function desiredPods(resource: SluiceResource): number {
  const isStopped = isHibernated(resource) || isStandby(resource) || resource.metadata.deletionTimestamp !== undefined;
  return resource.kind === 'Backup' || isStopped ? 0 : resource.spec.replicas;
}

export function readyPods({ resource, pods }: Observed): number {
  if (resource.kind === 'Backup') return 0;
  return pods?.filter((pod) => isServing(pod) && !isBackupChild(pod)).length ?? resource.status?.readyReplicas ?? 0;
}

export function isUnavailable(observed: Observed): boolean {
  const { resource } = observed;
  if (desiredPods(resource) === 0) return false;
  const quorum = quorumOf(observed);
  return (
    readyPods(observed) === 0 ||
    (quorum !== undefined && quorum.ready < quorum.majority) ||
    stoppedReasons.includes(conditionOf(resource, 'Ready')?.reason ?? '') ||
    conditionOf(resource, 'LedgerRegressed')?.status === 'True'
  );
}

interface Quorum {
  readonly voters: number;
  readonly majority: number;
  readonly ready: number;
  readonly unready: readonly string[];
}

/** Returns undefined for an order book that has never had a leader. A member without a pod is assumed to vote. */
function quorumOf({ resource, pods }: Observed): Quorum | undefined {
  if (resource.kind !== 'OrderBook' || desiredPods(resource) < 2 || resource.status?.epoch === undefined)
    return undefined;
  const members = new Map(resource.status.members?.map((member) => [member.name, member]));
  const desired = Array.from({ length: resource.spec.replicas }, (_, ordinal) =>
    memberName(resource.metadata.name, ordinal),
  );
  const names = [...new Set([...desired, ...members.keys()])].filter((name) => members.get(name)?.votes !== false);
  const unready = names.filter((name) => {
    return !(pods?.some((pod) => pod.metadata.name === name && isServing(pod)) ?? members.get(name)?.ready);
  });
  const voters = Math.min(names.length, MAX_VOTERS);
  return { voters, majority: Math.floor(voters / 2) + 1, ready: names.length - unready.length, unready };
}

export function quorumFinding(observed: Observed): Finding | undefined {
  const quorum = quorumOf(observed);
  if (quorum === undefined || quorum.unready.length === 0 || quorum.ready > quorum.majority) return undefined;
  const { voters, majority, ready, unready } = quorum;
  const count = `${ready} of ${voters} voting members are ready (not ready: ${unready.join(', ')})`;
  const command = `kubectl sluice book members ${observed.resource.metadata.name}`;
  if (ready < majority) {
    const next = advice('Restore the members that are not ready. Do not delete their volumes.', command);
    return problem('NoQuorum', `${count}, but a quorum needs ${majority}.`, next);
  }
  const next = advice('Do not restart or drain another member until all are ready.', command);
  return problem('QuorumAtRisk', `${count}. One more failure loses the quorum.`, next);
}

/** Explains missing pods of a counter. The other kinds report rejected pods in their conditions. */
export function rejectedPodFinding({ resource, pods, events }: Observed): Finding | undefined {
  if (resource.kind !== 'SequenceCounter' || pods === undefined || pods.length >= desiredPods(resource))
    return undefined;
  const event = events.find(({ reason, involvedObject: { kind, name } }) => {
    return reason === 'FailedCreate' && kind === 'StatefulSet' && name === resource.metadata.name;
  });
  return (
    event && problem('PodRejected', event.message ?? '', adviceFor(resource, { type: 'Ready', reason: 'PodRejected' }))
  );
}
