import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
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
import type { Rejection } from './acceptance.ts';
import { cut } from './foreign-text.ts';

// How a reconcile of any of our kinds ends when it fails: with a condition, as far as the failure is not one that passes by
// itself and could not be written down anyway, as when the API server is away.

/** The settings of every plan of ours. The three kinds make children of the same names. */
export const planSettings = {
  ...defaultPlanSettings,
  rivals: [AppDeployment, SequenceCounter, OrderBook],
} satisfies PlanSettings;

/** What is rejected for a reason outside our sight (a quota, a webhook, a name that is taken) is tried again so often. */
const REJECTED_MS = 30_000;
/** What has the name is going. */
const PASSING_MS = 1_000;

/** The two halves of a reconcile. */
export interface Attempt<Made extends Plan<unknown>> {
  /** Pure. `rejection`: why spec is not carried out, beside what the plan finds out by itself. */
  readonly plan: (rejection: Rejection | undefined) => Made;
  readonly carryOut: (made: Made) => Promise<void>;
}

/**
 * Carries out a plan; one that the server rejects, or whose names belong to somebody else, is made again with that reason: then the
 * status says so, and what does not depend on it goes on, as pods that drain.
 */
export async function carryOutOrSay<Made extends Plan<unknown>>(
  { plan, carryOut }: Attempt<Made>,
  known?: Rejection,
): Promise<Result> {
  let made = plan(known);
  let retryMs: number | undefined;
  try {
    await carryOut(made);
  } catch (error) {
    const rejection = rejectionBy(error);
    if (rejection === undefined) throw error;
    made = plan(known ?? rejection);
    await carryOutOrOnlySay(carryOut, made);
    retryMs = error instanceof NameTakenError && error.isPassing ? PASSING_MS : REJECTED_MS;
  }
  const moments = [retryMs, made.requeueAfterMs].filter((ms) => ms !== undefined);
  return moments.length === 0 ? done() : requeueAfter(Math.min(...moments));
}

/** What was rejected once may be part of the second plan too, as a field that is contested: then the status is all that is written. */
async function carryOutOrOnlySay<Made extends Plan<unknown>>(
  carryOut: (made: Made) => Promise<void>,
  made: Made,
): Promise<void> {
  try {
    await carryOut(made);
  } catch (error) {
    if (rejectionBy(error) === undefined) throw error;
    await carryOut({ ...made, apply: [], delete: [] });
  }
}

/** Why nothing is made in this namespace; undefined where it may be. */
export function namespaceRejection({ namespace }: ObjectKey, excluded: ReadonlySet<string>): Rejection | undefined {
  if (!excluded.has(namespace)) return undefined;
  return {
    reason: 'NamespaceExcluded',
    message: `Namespace ${namespace} is excluded by the operator's --exclude-namespaces: nothing is created in it.`,
  };
}

/** Why a plan cannot be carried out although it was tried; undefined for what may pass by itself. */
export function rejectionBy(error: unknown): Rejection | undefined {
  if (error instanceof NameTakenError) return { reason: NAME_TAKEN, message: cut(error.message) };
  if (error instanceof FieldContestedError) return { reason: 'FieldContested', message: cut(error.message) };
  if (!(error instanceof KubeApiError)) return undefined;
  const reason = reasonOf(error);
  return reason === undefined ? undefined : { reason, message: cut(error.message) };
}

/**
 * A wrong template gets 422 when a rule is broken, and 500 with one of these texts when a field is unknown or has the wrong type,
 * because server-side apply finds that before validation does (seen in 1.34). A webhook that does not answer, and a range of
 * addresses that is full, are 500 too.
 */
function reasonOf({ status, message }: KubeApiError): string | undefined {
  const ofTemplate = /^(ReplicaSet|StatefulSet)\.|Kind=(ReplicaSet|StatefulSet)\b/.test(message);
  if (status === 500 && /^failed to (create typed patch|convert new) object/.test(message)) {
    return ofTemplate ? 'InvalidTemplate' : 'Rejected';
  }
  if (status === 500) return /failed calling webhook|range is full/.test(message) ? 'Rejected' : undefined;
  if (status === 403) return message.endsWith('because it is being terminated') ? 'NamespaceTerminating' : 'Forbidden';
  // 401, 404, 408, 409 and 429 pass, or are no fault of this resource.
  if (status < 400 || status >= 500 || [401, 404, 408, 409, 429].includes(status)) return undefined;
  return ofTemplate ? 'InvalidTemplate' : 'Rejected';
}

/**
 * `reconcile` with a condition for what nobody foresaw, such as a spec of a shape that no schema could keep out. The error goes on
 * to where its stack is logged, it is counted, and the key is tried again later and later.
 */
export function sayingWhatFails<T extends Conditioned>(resource: Resource<T>, reconcile: Reconcile): Reconcile {
  return async (key, ctx) => {
    try {
      return await reconcile(key, ctx);
    } catch (error) {
      const primary = ctx.cache.get(resource, key);
      if (primary !== undefined && isBug(error) && !ctx.signal.aborted) await sayBroken(ctx, resource, primary, error);
      throw error;
    }
  };
}

function isBug(error: unknown): error is Error {
  return [TypeError, RangeError, ReferenceError, SyntaxError].some((type) => error instanceof type);
}

async function sayBroken<T extends Conditioned>(
  ctx: ReconcileContext,
  resource: Resource<T>,
  primary: T,
  error: Error,
): Promise<void> {
  const reason = 'ReconcileFailed';
  const message = cut(`Reconciling failed: ${error.name}: ${error.message}. Running pods are left unchanged.`);
  const known = primary.status?.conditions?.find(({ type }) => type === 'Accepted')?.reason === reason;
  const status = {
    ...primary.status,
    observedGeneration: primary.metadata.generation ?? 1,
    conditions: ctx.conditions(primary, [{ type: 'Accepted', status: 'Unknown', reason, message }]),
  };
  const event = { type: 'Warning', reason, action: 'Reconcile', note: message } as const;
  const plan = { apply: [], delete: [], status, events: known ? [] : [event] };
  try {
    await executePlan<T & KubeObject, typeof status>(ctx, resource, primary, plan);
  } catch (failure) {
    ctx.log.warn({ err: failure }, 'the condition of a failure could not be written');
  }
}
