import type { StatefulSet } from '@sluice/runtime';
import { hasPodSettings } from '../children/platform.ts';
import { isUpdating } from '../children/stateful-set-update.ts';
import { type Report, readReport } from './members/leader-report.ts';
import { hasRecoverContainer, isServing } from './members/pods.ts';
import { assessNodes, type NodeHealth } from './members/suspect-nodes.ts';
import type { Effective } from './observed.ts';
import { matchesSpec } from './spec/settings.ts';
import { type ThrottledStatus, throttledStatus } from './status/members.ts';
import { published } from './status/publishing.ts';

/** The observed state, with the facts about the members that hold in every state of the order book. */
export interface Model extends Effective {
  readonly nowMs: number;
  /** Undefined if the catalog has no image for the version. */
  readonly image: string | undefined;
  readonly report: Report | undefined;
  /** The name of the leader's pod, if that is serving. */
  readonly leader: string | undefined;
  /** Whether all pods run the current spec and are ready. */
  readonly isRolledOut: boolean;
  /** Whether the members or the backup pod are being replaced, or are about to be. */
  readonly isRollingOut: boolean;
  readonly nodes: NodeHealth;
  readonly throttled: ThrottledStatus;
}

export function assess(observed: Effective, nowMs: number): Model {
  const { book, statefulSet, pods, backup } = observed;
  const image = observed.images[book.spec.version];
  const report = readReport(observed.lease);
  const leader = pods.find((pod) => isServing(pod) && pod.metadata.name === report?.holder)?.metadata.name;
  const isCurrent = matchesSpec(book, image, statefulSet) && hasPodSettings(statefulSet, book.spec.pod);
  const isRolledOut = isCurrent && !hasRecoverContainer(statefulSet) && areAllReady(statefulSet, book.spec.replicas);
  const isRollingOut = !isCurrent || isUpdating(statefulSet, pods) || isUpdating(backup.statefulSet);
  // Trust the reported publishing state only if it comes from a member that runs the current spec.
  const currentReport = isRolledOut && leader !== undefined ? report : undefined;
  const throttled = throttledStatus(observed, report, published(book, currentReport));
  const nodes = assessNodes(observed, nowMs);
  return { ...observed, nowMs, image, report, leader, isRolledOut, isRollingOut, nodes, throttled };
}

/** Whether the StatefulSet has exactly `count` pods, and all of them run its latest template and are ready. */
function areAllReady(statefulSet: StatefulSet | undefined, count: number): boolean {
  const { replicas, updatedReplicas, readyReplicas, observedGeneration = 0 } = statefulSet?.status ?? {};
  const isObserved = observedGeneration >= (statefulSet?.metadata.generation ?? 1);
  return isObserved && replicas === count && updatedReplicas === count && readyReplicas === count;
}
