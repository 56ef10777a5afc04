import type { OrderBook } from '@sluice/api';
import { leaderReport, MAX_VOTERS } from '@sluice/contract';
import type { ConditionInput, Pod, StatefulSet } from '@sluice/runtime';
import type { PodSpec } from '../../children/pod-settings.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Effective } from '../observed.ts';
import { bookLabels, claimName } from '../spec/names.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import { named, schedulingFailureOf } from './pods.ts';

// Keeps the members of a replicated OrderBook apart, and reports when they are not.

type Constraint = NonNullable<PodSpec['topologySpreadConstraints']>[number];

/** Node topology labels, which Kubernetes 1.35 and later copies to pods. */
export const TOPOLOGY_LABELS = {
  region: 'topology.kubernetes.io/region',
  zone: 'topology.kubernetes.io/zone',
} as const;
export const HOSTNAME_LABEL = 'kubernetes.io/hostname';

/** With fewer domains, the scheduler puts one member into each. With as many, an even spread gives none a quorum. */
const MIN_DOMAINS = 3;
/** Members that start together can wait briefly for each other, until the emptier nodes have their members back. */
const RELAX_AFTER_MS = 60_000;

/** The topology key of `spec.spread` is required, or else the node, unless `mayShareNodes`. The others are best effort. */
export function spreadOf(book: OrderBook, mayShareNodes = false): Constraint[] {
  const { metadata, spec } = book;
  const keys = spec.spread === undefined ? [TOPOLOGY_LABELS.region, TOPOLOGY_LABELS.zone] : [spec.spread.topologyKey];
  const labelSelector = { matchLabels: bookLabels(metadata.name) };
  const isPrevious = runsPreviousRelease(book);
  return [...keys, HOSTNAME_LABEL].map((topologyKey, index) => {
    const constraint = { maxSkew: 1, topologyKey, whenUnsatisfiable: 'DoNotSchedule', labelSelector };
    const isNamed = topologyKey === spec.spread?.topologyKey && (index === 0 || isPrevious);
    if (isNamed) return isPrevious ? constraint : { ...constraint, minDomains: MIN_DOMAINS };
    const preferred = { ...constraint, whenUnsatisfiable: 'ScheduleAnyway' };
    if (topologyKey !== HOSTNAME_LABEL || spec.spread !== undefined || isPrevious) return preferred;
    // A node that the members cannot use, such as that of the control plane, must not count as an empty one.
    return { ...(mayShareNodes ? preferred : constraint), nodeTaintsPolicy: 'Honor' };
  });
}

/**
 * Whether separate nodes are only preferred. A volume can tie a member to the node that it shares with another, and the
 * member could then never restart. `isUnchanged` means that nothing else replaces the pods.
 */
export function mayShareNodes(observed: Effective, isUnchanged: boolean, nowMs: number): boolean {
  const { statefulSet, pods } = observed;
  if (statefulSet === undefined) return false;
  if (requiredConstraint(statefulSet, HOSTNAME_LABEL) !== undefined) return relaxInMs(observed, nowMs) === 0;
  const nodes = pods.flatMap((pod) => pod.spec?.nodeName ?? []);
  const isRelaxed = constraintsOf(statefulSet).some(({ nodeTaintsPolicy }) => nodeTaintsPolicy === 'Honor');
  return (isRelaxed && isUnchanged) || new Set(nodes).size < nodes.length;
}

/** Returns how much longer a member may be kept from its volume by the spreading, or undefined if none is. */
export function relaxInMs({ pods, claims }: Effective, nowMs: number): number | undefined {
  const delays = pods.flatMap((pod) => {
    const isBound = named(claims, claimName(pod.metadata.name))?.spec?.volumeName !== undefined;
    // The scheduler names the failed constraint only in its message.
    const isKeptApart = schedulingFailureOf(pod)?.message?.includes('pod topology spread constraints') === true;
    if (!isBound || !isKeptApart) return [];
    return [Math.max(0, Date.parse(pod.metadata.creationTimestamp ?? '') + RELAX_AFTER_MS - nowMs)];
  });
  return delays.length === 0 ? undefined : Math.min(...delays);
}

/** Rejects an upgrade after which a running member could not be scheduled again, because there are too few domains. */
export function spreadRejection({ book, statefulSet, domains = new Map() }: Effective): Rejection | undefined {
  const { spread, version } = book.spec;
  const live = spread && requiredConstraint(statefulSet, spread.topologyKey);
  if (live === undefined || live.minDomains !== undefined || runsPreviousRelease(book)) return undefined;
  const used = new Set(domains.values()).size;
  if (used >= Math.min(MIN_DOMAINS, domains.size)) return undefined;
  const message = `Version ${version} needs ${MIN_DOMAINS} values of the node label ${live.topologyKey}, so that none holds a quorum, but the members run in ${used}. Remove spec.spread, or set the version back until a member has moved to another one.`;
  return { reason: 'TooFewDomains', message: truncateMessage(message) };
}

function constraintsOf(statefulSet: StatefulSet | undefined): readonly Constraint[] {
  return statefulSet?.spec?.template.spec?.topologySpreadConstraints ?? [];
}

function requiredConstraint(statefulSet: StatefulSet | undefined, key: string): Constraint | undefined {
  return constraintsOf(statefulSet).find(
    ({ topologyKey, whenUnsatisfiable }) => topologyKey === key && whenUnsatisfiable === 'DoNotSchedule',
  );
}

/**
 * Returns the anti-affinity that spreads the members over nodes that lack a region or zone label. The scheduler ignores
 * all best-effort constraints of `spreadOf` on such a node, whereas it scores each anti-affinity term separately.
 * Returns undefined if the spec defines the spreading.
 */
export function antiAffinityOf({ metadata, spec }: OrderBook): PodSpec['affinity'] {
  if (spec.spread !== undefined || spec.pod?.topologySpreadConstraints !== undefined) return undefined;
  const labelSelector = { matchLabels: bookLabels(metadata.name) };
  const terms = [HOSTNAME_LABEL, TOPOLOGY_LABELS.zone].map((topologyKey) => ({
    weight: 100,
    podAffinityTerm: { topologyKey, labelSelector },
  }));
  return { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: terms } };
}

/** Returns the `MembersSpread` condition, or undefined for a single member. */
export function membersSpread(observed: Effective): ConditionInput | undefined {
  if (observed.book.spec.replicas === 1) return undefined;
  return quorumInOneDomain(observed) ?? sharedNodes(observed.pods);
}

function quorumInOneDomain({ book, pods, lease, domains = new Map() }: Effective): ConditionInput | undefined {
  const { spread, replicas } = book.spec;
  if (spread === undefined) return undefined;
  const type = 'MembersSpread';
  const voterNames = replicas > MAX_VOTERS ? (leaderReport.read(lease).voters ?? []) : pods.map(nameOf);
  const voters = pods.filter((pod) => pod.spec?.nodeName !== undefined && voterNames.includes(nameOf(pod)));
  const quorum = Math.floor(Math.min(replicas, MAX_VOTERS) / 2) + 1;
  for (const [domain, members] of Map.groupBy(voters.map(nameOf).toSorted(), (name) => domains.get(name))) {
    if (domain === undefined || members.length < quorum) continue;
    const message = `Members ${members.join(', ')} are a quorum and share ${spread.topologyKey}=${domain}, so its failure stops the order book. Add nodes with another value, and move one of these members there.`;
    return { type, status: 'False', reason: 'SharedDomain', message: truncateMessage(message) };
  }
  const isEnforced = (pod: Pod): boolean =>
    pod.spec?.topologySpreadConstraints?.some(({ minDomains }) => minDomains !== undefined) === true;
  if (voters.every((pod) => domains.has(nameOf(pod)) || isEnforced(pod))) return undefined;
  const message = `The operator cannot read the label ${spread.topologyKey} of the members' nodes.`;
  return { type, status: 'Unknown', reason: 'DomainsUnknown', message };
}

function sharedNodes(pods: readonly Pod[]): ConditionInput {
  const type = 'MembersSpread';
  const scheduled = pods.filter((pod) => pod.spec?.nodeName !== undefined);
  const shared = [...Map.groupBy(scheduled, (pod) => pod.spec?.nodeName)]
    .filter(([, members]) => members.length > 1)
    .map(([node, members]) => `${members.map(nameOf).toSorted().join(', ')} share node ${node}`)
    .toSorted();
  if (shared.length === 0)
    return { type, status: 'True', reason: 'SeparateNodes', message: 'No members share a node.' };
  const message = `Members ${shared.join('; ')}, so one node failure stops several members. Add nodes, and move those members.`;
  return { type, status: 'False', reason: 'SharedNode', message: truncateMessage(message) };
}

function nameOf({ metadata }: Pod): string {
  return metadata.name;
}
