import { workloadResources } from '@sluice/api';
import {
  type Conditioned,
  defaultPlanSettings,
  done,
  executePlan,
  FieldContestedError,
  KubeApiError,
  type KubeObject,
  NAME_TAKEN,
  NameTakenError,
  type ObjectKey,
  type Plan,
  type PlanSettings,
  type Reconcile,
  type ReconcileContext,
  type Resource,
  type Result,
  requeueAfter,
} from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';
import type { Rejection } from './acceptance.ts';
import { isRestoredChild } from './restored-children.ts';

// Handles failed reconciles for all kinds. A failure is reported in a condition, unless it is transient and the status
// could not be written anyway, as during an API server outage.

/** The settings for executing any plan. The `rivals` can conflict, because their children have the same names. */
export const planSettings = {
  ...defaultPlanSettings,
  rivals: workloadResources,
  willAdopt: isRestoredChild,
} satisfies PlanSettings;

/**
 * The retry interval after a rejection whose cause the operator does not watch, such as a quota, a webhook or a name
 * conflict.
 */
export const REJECTED_MS = 30_000;
/** The retry interval after a name conflict with an object that is being deleted. */
const TERMINATING_MS = 1_000;

/** The two phases of a reconcile: computing a plan and executing it. */
export interface Attempt<Planned extends Plan<unknown>> {
  /**
   * Computes the plan, without side effects. `rejection` is a reason why the spec cannot be applied, in addition to
   * those that the plan detects itself.
   */
  readonly plan: (rejection: Rejection | undefined) => Planned;
  readonly execute: (planned: Planned) => Promise<void>;
}

/**
 * Computes and executes a plan. If the API server rejects it or a name belongs to a foreign object, plans again with
 * that rejection. The status then reports the rejection, and unaffected work, such as draining pods, continues.
 */
export async function applyOrReport<Planned extends Plan<unknown>>(
  { plan, execute }: Attempt<Planned>,
  known?: Rejection,
): Promise<Result> {
  let planned = plan(known);
  let retryMs: number | undefined;
  try {
    await execute(planned);
  } catch (error) {
    const rejection = rejectionBy(error);
    if (rejection === undefined) throw error;
    planned = plan(known ?? rejection);
    await executeOrWriteStatus(execute, planned);
    retryMs = error instanceof NameTakenError && error.isPassing ? TERMINATING_MS : REJECTED_MS;
  }
  const delays = [retryMs, planned.requeueAfterMs].filter((ms) => ms !== undefined);
  return delays.length === 0 ? done() : requeueAfter(Math.min(...delays));
}

/**
 * Executes the plan that was computed after the first plan was rejected. If it is rejected too, for example because
 * another writer keeps reverting a field, executes it again without applying or deleting children, so that the status
 * is still written.
 */
async function executeOrWriteStatus<Planned extends Plan<unknown>>(
  execute: (planned: Planned) => Promise<void>,
  planned: Planned,
): Promise<void> {
  try {
    await execute(planned);
  } catch (error) {
    if (rejectionBy(error) === undefined) throw error;
    await execute({ ...planned, apply: [], delete: [] });
  }
}

/** Returns a rejection if the namespace is excluded, and undefined otherwise. */
export function namespaceRejection({ namespace }: ObjectKey, excluded: ReadonlySet<string>): Rejection | undefined {
  if (!excluded.has(namespace)) return undefined;
  return {
    reason: 'NamespaceExcluded',
    message: `Namespace ${namespace} is excluded by the operator's --exclude-namespaces flag, so no objects are created in it. Use another namespace.`,
  };
}

/** Converts an error from executing a plan to a rejection. Returns undefined for an error that may be transient. */
export function rejectionBy(error: unknown): Rejection | undefined {
  if (error instanceof NameTakenError) return { reason: NAME_TAKEN, message: truncateMessage(error.message) };
  if (error instanceof FieldContestedError)
    return { reason: 'FieldContested', message: truncateMessage(error.message) };
  if (!(error instanceof KubeApiError)) return undefined;
  const reason = reasonOf(error);
  return reason === undefined ? undefined : { reason, message: truncateMessage(error.message) };
}

/**
 * Returns the condition reason for an API error, or undefined if it is not a rejection. An invalid template gets 422 if
 * it fails validation. It gets 500 with one of the messages below if a field is unknown or has the wrong type, because
 * server-side apply detects that before validation (observed in Kubernetes 1.34). An unresponsive webhook and an
 * exhausted IP range also cause a 500.
 */
function reasonOf({ status, message }: KubeApiError): string | undefined {
  const ofTemplate = /^(ReplicaSet|StatefulSet)\.|Kind=(ReplicaSet|StatefulSet)\b/.test(message);
  if (status === 500 && /^failed to (create typed patch|convert new) object/.test(message)) {
    return ofTemplate ? 'InvalidTemplate' : 'Rejected';
  }
  if (status === 500) return /failed calling webhook|range is full/.test(message) ? 'Rejected' : undefined;
  if (status === 403) return message.endsWith('because it is being terminated') ? 'NamespaceTerminating' : 'Forbidden';
  // 401, 404, 408, 409 and 429 are transient, or are not caused by this resource.
  if (status < 400 || status >= 500 || [401, 404, 408, 409, 429].includes(status)) return undefined;
  return ofTemplate ? 'InvalidTemplate' : 'Rejected';
}

/**
 * Wraps `reconcile` to report unexpected errors in a condition, such as those caused by a malformed spec that the
 * schema cannot reject. The error is rethrown, so the runtime logs its stack, counts it, and retries the key with
 * backoff.
 */
export function reportingFailures<T extends Conditioned>(resource: Resource<T>, reconcile: Reconcile): Reconcile {
  return async (key, ctx) => {
    try {
      return await reconcile(key, ctx);
    } catch (error) {
      const primary = ctx.cache.get(resource, key);
      if (primary !== undefined && isBug(error) && !ctx.signal.aborted)
        await reportReconcileFailure(ctx, resource, primary, error);
      throw error;
    }
  };
}

function isBug(error: unknown): error is Error {
  return [TypeError, RangeError, ReferenceError, SyntaxError].some((type) => error instanceof type);
}

async function reportReconcileFailure<T extends Conditioned>(
  ctx: ReconcileContext,
  resource: Resource<T>,
  primary: T,
  error: Error,
): Promise<void> {
  const reason = 'ReconcileFailed';
  const message = truncateMessage(
    `Reconciling failed: ${error.name}: ${error.message}. Running pods are left unchanged.`,
  );
  const known = primary.status?.conditions?.find(({ type }) => type === 'Accepted')?.reason === reason;
  const conditions = ctx.conditions(primary, [
    { type: 'Accepted', status: 'Unknown', reason, message },
    // Without this, the new observedGeneration and an earlier Ready=True would report the spec as applied.
    { type: 'Stalled', status: 'True', reason, message },
  ]);
  const status = {
    ...primary.status,
    observedGeneration: primary.metadata.generation ?? 1,
    conditions: conditions.filter(({ type }) => type !== 'Reconciling'),
  };
  const event = { type: 'Warning', reason, action: 'Reconcile', note: message } as const;
  const plan = { apply: [], delete: [], status, events: known ? [] : [event] };
  try {
    await executePlan<T & KubeObject, typeof status>(ctx, resource, primary, plan);
  } catch (failure) {
    ctx.log.warn({ err: failure }, 'failed to report the reconcile error in the Accepted condition');
  }
}
