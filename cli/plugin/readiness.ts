import type { Condition, Conditioned, KubeObject } from '@sluice/runtime';
import type { Progress } from './wait.ts';

/** Returns a condition, unless it describes an earlier generation of the spec. */
export function currentCondition({ metadata, status }: KubeObject & Conditioned, type: string): Condition | undefined {
  return status?.conditions?.find((one) => one.type === type && one.observedGeneration === metadata.generation);
}

/** Reports whether the resource is hibernated with its current spec. */
export function isCurrentlyHibernated(object: KubeObject & Conditioned): boolean {
  return currentCondition(object, 'Hibernated')?.status === 'True';
}

/** Reports a condition as the reason to keep waiting. */
export function waitingOn(condition: Condition | undefined): Progress<never> {
  return { waiting: condition?.message ?? 'The operator has not reported on this change yet.' };
}

/** Throws if the operator cannot make progress until a user intervenes. */
export function rejectStalled(object: KubeObject & Conditioned): void {
  const stalled = currentCondition(object, 'Stalled');
  if (stalled?.status !== 'True') return;
  throw new Error(`${object.kind} ${object.metadata.name} is stalled (${stalled.reason}): ${stalled.message}`);
}

/** Is done when the resource is ready with its current spec. Throws if it is stalled. */
export function readiness<T extends KubeObject & Conditioned>(object: T): Progress<T> {
  rejectStalled(object);
  const ready = currentCondition(object, 'Ready');
  return ready?.status === 'True' ? { done: object } : waitingOn(ready);
}
