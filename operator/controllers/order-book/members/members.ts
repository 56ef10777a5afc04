import type { OrderBook, OrderBookMember } from '@sluice/api';
import { failureLine, leaderReport, memberReport } from '@sluice/contract';
import type { Lease, Pod, StatefulSet } from '@sluice/runtime';
import { isReady } from '../../children/pod-ready.ts';
import { isValidText, reasonFrom, truncateMessage } from '../../sanitize-text.ts';

/** The state that the leader publishes in its Lease. */
export interface Report {
  /** The name of the pod that accepts orders, or '' if there is none. */
  readonly holder: string;
  readonly epoch: string;
  readonly sequence: string;
  readonly version: string;
  /** The state of trade publishing. Undefined if the leader publishes no trades or does not know the state yet. */
  readonly publication: Publication | undefined;
  /** Set while the leader rejects orders because its volume is full. */
  readonly isVolumeFull?: true;
}

interface Publication {
  /** `ok`, or the code of the error that prevents publishing trades to the broker. */
  readonly state: string;
  /** The number of trades that the broker has not acknowledged, as a decimal string. */
  readonly waiting: string;
  /** The error message, if `state` is not `ok`. */
  readonly sentence: string;
  /** The last command whose account events the broker has acknowledged. Absent unless the leader publishes them. */
  readonly eventsAcknowledged?: string;
}

/** Parses the leader's Lease. Returns undefined if no member has reported yet, or if the report is invalid. */
export function readReport(lease: Lease | undefined): Report | undefined {
  const { epoch, sequence, version, isVolumeFull } = leaderReport.read(lease);
  const holder = lease?.spec?.holderIdentity ?? '';
  if (version === undefined || epoch === undefined || sequence === undefined) return undefined;
  // Ignore a holder that would not fit in the status. A real member never writes one.
  if (holder !== '' && !isValidText(holder, 253)) return undefined;
  return {
    holder,
    epoch: String(epoch),
    sequence: String(sequence),
    version,
    publication: readPublication(lease),
    ...(isVolumeFull && { isVolumeFull }),
  };
}

function readPublication(lease: Lease | undefined): Publication | undefined {
  const { publishState: state, tradesWaiting, publishMessage = '', eventsAcknowledged } = leaderReport.read(lease);
  if (state === undefined || tradesWaiting === undefined) return undefined;
  return {
    state,
    waiting: String(tradesWaiting),
    sentence: truncateMessage(publishMessage),
    ...(eventsAcknowledged !== undefined && { eventsAcknowledged: String(eventsAcknowledged) }),
  };
}

export function isNumber(text: string | undefined): text is string {
  return text !== undefined && /^\d{1,20}$/.test(text);
}

/** Whether a member accepts requests. A pod that is being deleted does not, even if it is ready. */
export function isServing(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp === undefined && isReady(pod);
}

/** Returns the leader's pod, if it is serving. */
export function leaderOf(pods: readonly Pod[], report: Report | undefined): Pod | undefined {
  return pods.find((pod) => isServing(pod) && pod.metadata.name === report?.holder);
}

/** The last state that a follower reported, in the format of the status. */
export type Follower = Pick<OrderBookMember, 'version' | 'sequence' | 'lag'>;

/** Node topology labels, which Kubernetes 1.35 and later copies to pods. */
export const TOPOLOGY_LABELS = {
  region: 'topology.kubernetes.io/region',
  zone: 'topology.kubernetes.io/zone',
} as const;

function topologyOf({ metadata: { labels = {} }, spec }: Pod): Pick<OrderBookMember, 'node' | 'region' | 'zone'> {
  const topology = { node: spec?.nodeName, region: labels[TOPOLOGY_LABELS.region], zone: labels[TOPOLOGY_LABELS.zone] };
  return Object.fromEntries(
    Object.entries(topology).filter(([, name]) => name !== undefined && isValidText(name, 253)),
  );
}

/** Parses a follower's Lease. Returns undefined if the member has not reported yet, or if the report is invalid. */
export function readFollower(lease: Lease, leader: Report | undefined): Follower | undefined {
  const { sequence, version } = memberReport.read(lease);
  if (version === undefined || sequence === undefined) return undefined;
  const behind = BigInt(leader?.sequence ?? '0') - sequence;
  return { version, sequence: String(sequence), lag: String(behind > 0n ? behind : 0n) };
}

function diskOf(lease: Lease | undefined): Pick<OrderBookMember, 'diskUsed'> {
  const { diskUsed } = memberReport.read(lease);
  return diskUsed === undefined ? {} : { diskUsed };
}

/**
 * Builds status.members. `followers` is keyed by pod name, and `leases` are the members' Leases. `voters` lists pod
 * names, and is empty if the voters are unknown.
 */
export function membersOf(
  pods: readonly Pod[],
  report: Report | undefined,
  followers: ReadonlyMap<string, Follower>,
  leases: readonly Lease[],
  voters: readonly string[],
): OrderBookMember[] {
  return pods.map((pod): OrderBookMember => {
    const { name } = pod.metadata;
    const ready = isServing(pod);
    const leads = report?.holder === name;
    const follower = followers.get(name);
    const role = leads ? 'Leader' : follower === undefined ? 'Unknown' : 'Follower';
    return {
      name,
      role: ready ? role : 'Starting',
      ready,
      ...(voters.length > 0 && { votes: voters.includes(name) }),
      ...(leads ? { version: report.version, sequence: report.sequence, lag: '0' } : follower),
      ...topologyOf(pod),
      ...diskOf(leases.find((lease) => lease.metadata.name === name)),
    };
  });
}

/** Whether all pods run the StatefulSet's latest template and are ready. */
export function rolledOut({ spec }: OrderBook, statefulSet: StatefulSet | undefined): boolean {
  const { status, metadata } = statefulSet ?? {};
  const { readyReplicas = 0, replicas = 0, updatedReplicas = 0, observedGeneration = 0 } = status ?? {};
  const settled = observedGeneration >= (metadata?.generation ?? 1);
  return settled && [replicas, updatedReplicas, readyReplicas].every((count) => count === spec.replicas);
}

/** Returns why a pod is not running, as reported by Kubernetes or the container. Undefined if it is just starting. */
export function podFailureOf(pod: Pod): { readonly reason: string; readonly message: string } | undefined {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  // Check init containers first: the Raft sidecar starts first, and the order book cannot start without it.
  const container = [...initContainerStatuses, ...containerStatuses].find(({ ready }) => !ready);
  const waiting = container?.state?.waiting;
  const ended = container?.lastState?.terminated ?? container?.state?.terminated;
  if (ended !== undefined && ended.exitCode !== 0) {
    // If the process exited by itself, its output gives the reason. If a signal killed it, the output is unrelated.
    const cause = ended.exitCode < 128 ? failureLine(ended.message) : ended.reason;
    return {
      reason: 'MemberFails',
      message: truncateMessage(
        `A container of pod ${pod.metadata.name} exited with code ${ended.exitCode}: ${cause ?? 'no reason given'}`,
      ),
    };
  }
  if (waiting?.reason !== undefined && !['ContainerCreating', 'PodInitializing'].includes(waiting.reason)) {
    const message = truncateMessage(`${pod.metadata.name}: ${waiting.message ?? waiting.reason}`);
    return { reason: reasonFrom(waiting.reason, 'MemberWaits'), message };
  }
  const unscheduled = pod.status?.conditions?.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  if (unscheduled === undefined) return undefined;
  return {
    reason: reasonFrom(unscheduled.reason ?? '', 'Unschedulable'),
    message: truncateMessage(
      `${pod.metadata.name}: ${unscheduled.message ?? 'the pod cannot be scheduled on any node'}`,
    ),
  };
}
