import { FAULTS_KEY } from '@sluice/contract';
import type { ConditionInput, Lease } from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';

/** Returns the persistent errors that a pod reports in `lease`, or undefined if it reports none. */
export function readFaults(lease: Lease | undefined): string | undefined {
  return lease?.metadata.annotations?.[FAULTS_KEY];
}

/** Returns the `Degraded` condition from the Leases of the existing pods, or undefined if no pod reports an error. */
export function degraded(leases: readonly (readonly [pod: string, Lease | undefined])[]): ConditionInput | undefined {
  const failing = leases.filter(([, lease]) => readFaults(lease) !== undefined);
  if (failing.length === 0) return undefined;
  const messages = [...Map.groupBy(failing, ([, lease]) => readFaults(lease))].map(([faults, group]) => {
    const pods = group.map(([pod]) => pod).toSorted();
    return `${pods.join(', ')}: ${faults}`;
  });
  const message = truncateMessage(messages.toSorted().join(' '));
  return { type: 'Degraded', status: 'True', reason: 'PersistentError', message };
}
