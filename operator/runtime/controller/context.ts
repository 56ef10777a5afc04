import type { CacheReader } from '../cache/informer.ts';
import type { EventInput } from '../events/event.ts';
import type { KubeClient } from '../kube/client.ts';
import type { KubeObject } from '../kube/object.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Condition, ConditionInput } from './conditions.ts';
import type { RepairLog } from './contested.ts';

/** An object with conditions in its status, as far as it has any yet. */
export type Conditioned = KubeObject & {
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined;
};

/** What a reconcile function gets beside its key. */
export interface ReconcileContext {
  readonly client: KubeClient;
  readonly cache: CacheReader;
  /** Records an event on `object`; equal ones are aggregated, never lost silently: dropped ones are counted. */
  readonly event: (object: KubeObject, event: EventInput) => void;
  /** The conditions of `object` with `inputs` set in them, at its generation and the time of this reconcile. */
  readonly conditions: (object: Conditioned, inputs: readonly ConditionInput[]) => Condition[];
  /** What this controller wrote again and again, for `executePlan`. */
  readonly repairs: RepairLog;
  /** Child logger with reconcile id, controller, key and reason. */
  readonly log: Logger;
  /** Aborted on stop and on loss of leadership. */
  readonly signal: AbortSignal;
  /** Leadership epoch (`leaseTransitions` of the election Lease); 0 when election is off. */
  readonly epoch: number;
  /** Wall-clock milliseconds at the start of this reconcile. */
  readonly nowMs: number;
  /** Which source and object asked for this reconcile. For logs and traces, not for decisions. */
  readonly reason: string;
}
