/** Tells a normal start from a failure. */
import type { KubeObject } from '@sluice/runtime';

/** A new resource, pod, volume or container is expected to be unready for this long. */
export const STARTUP_MS = 60_000;

export function isNew({ metadata }: Pick<KubeObject, 'metadata'>, nowMs: number): boolean {
  return nowMs - Date.parse(metadata.creationTimestamp ?? '') < STARTUP_MS;
}

/** The reasons of problems that only mean that pods are not ready yet, or that the operator has yet to see them. */
export const startupReasons = [
  'NotReconciled',
  'TooFewReady',
  'Progressing',
  'NotExposed',
  'LedgerPending',
  'NoHolder',
  'NoLeader',
  'NoQuorum',
  'QuorumAtRisk',
  'CheckingFence',
  'NoMember',
  'PodNotReady',
];
