import type { OrderBookMember, SuspectNode } from '@sluice/api';
import { memberReport } from '@sluice/contract';
import { type ConditionInput, rfc3339 } from '@sluice/runtime';
import { isValidText, truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';
import { EVIDENCE_MS, type Member, readinessLossesOf, signals } from './node-signals.ts';
import { isServing, named } from './pods.ts';

// An OrderBook acts only on the evidence of its own members, so one namespace cannot move the leaders of another.

/** How often lasting evidence is rewritten to the status, and how often its expiry is checked. */
const REFRESH_MS = 60_000;
const MAX_SUSPECTS = 9;

export interface NodeHealth {
  readonly members: readonly Member[];
  /** Includes nodes that the members have left, until their evidence expires. */
  readonly suspects: SuspectNode[];
  /** The `NodeSuspect` condition, or undefined for a single member. */
  readonly condition: ConditionInput | undefined;
  /** The members on suspect nodes, which should not lead. Undefined if there are none. */
  readonly suspectPods?: readonly string[] | undefined;
  readonly recheckMs?: number | undefined;
}

/** Decides which of an OrderBook's nodes show signs of failure. Has no side effects. */
export function assessNodes(observed: Observed, nowMs: number): NodeHealth {
  const { spec, status } = observed.book;
  if (spec.replicas === 1) return { members: [], suspects: [], condition: undefined };
  const members = scheduledMembers(observed, nowMs);
  const suspects = updateSuspects(status?.suspectNodes ?? [], members, nowMs);
  const affected = members.filter((member) => suspects.some(({ node }) => node === member.node));
  const canExpire = suspects.length > 0 || members.some(({ readinessLosses }) => readinessLosses.length > 0);
  return {
    members,
    suspects,
    condition: nodeSuspect(suspects.filter(({ node }) => affected.some((member) => member.node === node))),
    suspectPods: affected.length === 0 ? undefined : affected.map(({ pod }) => pod.metadata.name),
    recheckMs: canExpire ? REFRESH_MS : undefined,
  };
}

/** Adds the readiness losses to an entry of `status.members`. */
export function withReadinessLosses(entry: OrderBookMember, { members }: NodeHealth): OrderBookMember {
  const { readinessLosses = [] } = members.find(({ pod }) => pod.metadata.name === entry.name) ?? {};
  return readinessLosses.length === 0 ? entry : { ...entry, readinessLosses: [...readinessLosses] };
}

function scheduledMembers({ book, pods, members }: Observed, nowMs: number): Member[] {
  return pods.flatMap((pod) => {
    const { name } = pod.metadata;
    const node = pod.spec?.nodeName;
    if (node === undefined || !isValidText(node, 253)) return [];
    // Until a pod is ready, its Lease may hold the report of its predecessor on another node.
    const lease = isServing(pod) ? named(members, name) : undefined;
    const stored = book.status?.members?.find((member) => member.name === name);
    const { fsyncMs } = memberReport.read(lease);
    return { pod, node, fsyncMs, readinessLosses: readinessLossesOf(pod, pods, stored, nowMs) };
  });
}

function updateSuspects(stored: readonly SuspectNode[], members: readonly Member[], nowMs: number): SuspectNode[] {
  const suspects = new Map(stored.map((suspect) => [suspect.node, suspect]));
  const observedMs = (suspect: SuspectNode | undefined): number => Date.parse(suspect?.lastObservedTime ?? '') || 0;
  for (const member of members) {
    const { node } = member;
    const others = members.filter((other) => other.node !== node);
    for (const { atMs, ...found } of signals.flatMap((signal) => signal(member, others, nowMs) ?? [])) {
      if (atMs - observedMs(suspects.get(node)) >= REFRESH_MS)
        suspects.set(node, { node, ...found, lastObservedTime: rfc3339(atMs) });
    }
  }
  return [...suspects.values()].filter((suspect) => nowMs - observedMs(suspect) < EVIDENCE_MS).slice(-MAX_SUSPECTS);
}

function nodeSuspect(suspects: readonly SuspectNode[]): ConditionInput {
  const type = 'NodeSuspect';
  const [first] = suspects;
  if (first === undefined)
    return { type, status: 'False', reason: 'NodesHealthy', message: 'No member’s node shows signs of failure.' };
  const message = suspects.map(({ node, evidence }) => `Node ${node} may be failing. ${evidence}`).join(' ');
  return { type, status: 'True', reason: first.reason, message: truncateMessage(message) };
}
