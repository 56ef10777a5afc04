import type { OrderBook, SequenceCounter, Workload } from '@sluice/api';
import { MAX_VALUE, MAX_VOTERS, memberName } from '@sluice/contract';
import { Cron } from 'croner';

// Derives the values that alerts need from a resource. No function throws, because one malformed resource must not fail
// the scrape for all others.

/** Whether the resource is expected to serve: it is not hibernated, a healthy standby, scaled to zero or being deleted. */
export function isActive({ metadata, spec, status }: Workload): boolean {
  const isHibernated = status?.conditions?.some((one) => one.type === 'Hibernated' && one.status === 'True') ?? false;
  const isStandby = status?.conditions?.some((one) => one.type === 'Ready' && one.reason === 'Standby') ?? false;
  return metadata.deletionTimestamp === undefined && spec.replicas !== 0 && !isHibernated && !isStandby;
}

/** Returns whether each node of the members is suspect. */
export function nodeSuspicion({ status }: OrderBook): [node: string, isSuspect: boolean][] {
  const nodes = new Set(status?.members?.flatMap(({ node }) => node ?? []));
  return [...nodes].map((node) => [node, status?.suspectNodes?.some((suspect) => suspect.node === node) ?? false]);
}

/** Returns the readiness of each desired member, including members that have no pod and are not in the status. */
export function memberReadiness({ metadata, spec, status }: OrderBook): [member: string, ready: boolean][] {
  return Array.from({ length: spec.replicas }, (_, ordinal) => {
    const member = memberName(metadata.name, ordinal);
    return [member, status?.members?.some(({ name, ready }) => name === member && ready) ?? false];
  });
}

/** Returns the number of ready voters beyond a majority. A member whose vote is unknown is assumed to have one. */
export function failureTolerance({ spec, status }: OrderBook): number | undefined {
  if (status?.members === undefined) return undefined;
  const listed = status.members.filter(({ votes }) => votes !== false);
  const withoutPod = Math.max(spec.replicas - status.members.length, 0);
  const voters = Math.min(listed.length + withoutPod, MAX_VOTERS);
  const readyVoters = Math.min(listed.filter(({ ready }) => ready).length, voters);
  return readyVoters - (Math.floor(voters / 2) + 1);
}

/** Returns the first scheduled time after the latest snapshot, as a Unix timestamp in seconds. */
export function backupDueSeconds({ spec, status }: OrderBook): number | undefined {
  if (spec.backup === undefined || status?.lastBackupTime === undefined) return undefined;
  try {
    // A named time zone would build an Intl formatter for every order book on every scrape.
    const due = new Cron(spec.backup.schedule, { utcOffset: 0, paused: true }).nextRun(new Date(status.lastBackupTime));
    return due === null ? undefined : due.getTime() / 1000;
  } catch {
    // The Accepted condition reports an invalid schedule.
    return undefined;
  }
}

/** Returns the reserved fraction of each counter that can be exhausted. */
export function usedRatios({ spec, status }: SequenceCounter): [counter: string, ratio: number][] {
  return spec.counters.flatMap(({ name, start, step, max = Number(MAX_VALUE), cycle }): [string, number][] => {
    const remaining = Number(status?.counters?.find((entry) => entry.name === name)?.remaining);
    if (cycle === true || Number.isNaN(remaining)) return [];
    const capacity = Math.floor((max - start) / step) + 1;
    // After `max` is lowered, the status briefly has more remaining numbers than the capacity.
    return [[name, Math.max(1 - remaining / capacity, 0)]];
  });
}
