import { KubeApiError } from '../kube/client.ts';
import { selectsLabels } from '../kube/label-selector.ts';
import { controllerOf, type KubeObject, keyOf, type Resource } from '../kube/object.ts';
import type { Conditioned, ReconcileContext } from './context.ts';
import { assertNewest } from './newest.ts';
import { asObserved } from './observed.ts';
import {
  type ImpliedName,
  isBefore,
  isHandedTo,
  isLeftFor,
  isOwn,
  NAME_TAKEN,
  NameTakenError,
  nameReserved,
  nameTaken,
  notAdoptable,
} from './ownership.ts';
import type { PlannedApply } from './plan.ts';

/** The subset of `PlanSettings` that `claimNames` needs. */
export interface NameSettings {
  readonly adoptAnnotation: string;
  readonly rivals?: readonly Resource[];
  readonly willAdopt?: (primary: KubeObject, object: KubeObject) => boolean;
}

/** An object to apply, with the existing object of that name, which the primary owns or may adopt. */
export interface ClaimedName {
  readonly planned: PlannedApply;
  /** The existing object, or undefined if there is none. */
  readonly basis: KubeObject | undefined;
}

/**
 * Verifies before any write that every name in `applies` is free, owned by the primary, or annotated for adoption, and
 * rejects with `NameTakenError` otherwise.
 *
 * An object is read from the API server if a cache with a label selector lacks it, because that omits foreign objects,
 * or if the cache shows it as foreign, because the cache may be stale. No request is needed when all children exist and are
 * owned. While the primary's status reports `NameTaken`, all objects are read, because a stale cache could still show
 * them as owned.
 */
export async function claimNames(
  ctx: ReconcileContext,
  resource: Resource,
  primary: KubeObject,
  applies: readonly PlannedApply[],
  settings: NameSettings,
): Promise<ClaimedName[]> {
  const cachedClaims = applies.map((planned): ClaimedName => {
    const { resource, object, belongs } = planned;
    if (belongs === undefined && controllerOf(object)?.uid !== primary.metadata.uid) {
      throw new Error(
        `${object.kind} ${object.metadata.name} has no controller reference to the resource being reconciled: add controllerReference(primary) to its ownerReferences`,
      );
    }
    return { planned, basis: 'observed' in planned ? planned.observed : ctx.cache.get(resource, keyOf(object)) };
  });
  const isOwned = ({ planned, basis }: ClaimedName): boolean =>
    basis !== undefined && isOwn(primary, basis, planned.belongs);
  const trustsCache = !reportsNameTaken(primary);
  try {
    const claims = await allOf(
      cachedClaims.map(async (one) =>
        trustsCache && (isOwned(one) || isFreeInCache(ctx, one))
          ? one
          : verifyWithApiServer(ctx, primary, one, settings),
      ),
    );
    const isFirst = !claims.some(isOwned) && claims.some(({ basis }) => basis === undefined);
    // Check for an older resource of another kind with the same name only if the primary has no children yet. A primary
    // that already has a child claimed the name first.
    if (isFirst) await assertNoOlderNamesake(ctx, primary, settings);
    return claims;
  } catch (error) {
    // Before reporting a name conflict, verify that the cached primary has not been changed or deleted since.
    if (error instanceof NameTakenError) await assertNewest(ctx, resource, primary);
    throw error;
  }
}

/**
 * Reports whether a cache that also holds foreign objects shows the name as free. If the cache is stale, the creation
 * fails with 409, so nothing is overwritten.
 */
function isFreeInCache({ cache }: ReconcileContext, { planned, basis }: ClaimedName): boolean {
  const { resource, object, implies = [] } = planned;
  if (basis !== undefined || implies.length > 0) return false;
  const key = keyOf(object);
  return cache.isUnfiltered?.(resource, key) === true && cache.get(resource, key) === undefined;
}

/** Waits for all promises to settle. A `NameTakenError` takes precedence over other errors, which may be transient. */
async function allOf<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  const ends = await Promise.allSettled(promises);
  const errors: unknown[] = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []));
  if (errors.length > 0) throw errors.find((error) => error instanceof NameTakenError) ?? errors[0];
  return ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value] : []));
}

function reportsNameTaken({ status }: Conditioned): boolean {
  const { conditions } = status ?? {};
  return Array.isArray(conditions) && conditions.some((condition) => condition?.reason === NAME_TAKEN);
}

/** Checks a name against the API server when the cache cannot confirm that the primary owns it. */
async function verifyWithApiServer(
  ctx: ReconcileContext,
  primary: KubeObject,
  { planned, basis }: ClaimedName,
  { adoptAnnotation, willAdopt }: NameSettings,
): Promise<ClaimedName> {
  const { resource, object, belongs } = planned;
  const live = await ctx.client.get(resource, keyOf(object), { signal: ctx.signal });
  if (live === undefined && basis === undefined) {
    await assertImpliedNamesFree(ctx, primary, planned, adoptAnnotation);
    return { planned, basis: undefined };
  }
  // The controller will adopt this object, but the plan was computed without it. Reject the plan as stale, so that the
  // next reconcile adopts the object first.
  if (live !== undefined && willAdopt?.(primary, live) === true) throw stalePlanError(planned);
  if (live !== undefined && isHandedTo(primary, live, adoptAnnotation)) {
    if (planned.once) throw notAdoptable(live);
    // The object was annotated for adoption after the plan was computed. The next plan sees it and may delay the
    // adoption.
    if (wasPlannedWithout(planned, live)) throw stalePlanError(planned);
    return { planned, basis: live };
  }
  if (live !== undefined && !isOwn(primary, live, belongs)) throw nameTaken(primary, live, adoptAnnotation);
  if (live !== undefined && live.metadata.resourceVersion === basis?.metadata.resourceVersion)
    return { planned, basis };
  // The cache may lack the existing object because its selector labels were removed. Restore the labels, so that the
  // next reconcile finds the object in the cache.
  const { labels = {} } = object.metadata;
  if (live !== undefined && basis === undefined) await restoreSelectorLabels(ctx, { resource, labels }, live);
  throw stalePlanError(planned);
}

/** Reports whether the plan records an observed object, or its absence, that differs from `live`. */
function wasPlannedWithout(planned: PlannedApply, live: KubeObject): boolean {
  return 'observed' in planned && planned.observed?.metadata.uid !== live.metadata.uid;
}

function stalePlanError({ object: { kind, metadata } }: PlannedApply): KubeApiError {
  return new KubeApiError(
    409,
    'Conflict',
    `${kind} ${metadata.name} has changed since the reconcile read it; the reconcile will be retried`,
  );
}

/** Adds the labels by which the cache selects children. Without them, no plan would see the object. */
async function restoreSelectorLabels(
  { client, signal }: ReconcileContext,
  { resource, labels }: Pick<ImpliedName, 'resource' | 'labels'>,
  live: KubeObject,
): Promise<void> {
  if (live.metadata.deletionTimestamp !== undefined || selectsLabels(labels, live.metadata.labels)) return;
  await client.mergePatch(resource, keyOf(live), { metadata: { ...asObserved(live), labels } }, { signal });
}

async function assertImpliedNamesFree(
  ctx: ReconcileContext,
  primary: KubeObject,
  { object, implies = [] }: PlannedApply,
  adoptAnnotation: string,
): Promise<void> {
  for (const implied of implies) {
    const live = await ctx.client.get(implied.resource, implied.key, { signal: ctx.signal });
    if (live === undefined || isLeftFor(object, implied, live)) continue;
    if (!isHandedTo(primary, live, adoptAnnotation)) throw nameTaken(primary, live, adoptAnnotation);
    await restoreSelectorLabels(ctx, implied, live);
  }
}

async function assertNoOlderNamesake(
  ctx: ReconcileContext,
  primary: KubeObject,
  { rivals = [] }: NameSettings,
): Promise<void> {
  const others = rivals.filter(({ kind }) => kind !== primary.kind);
  const found = await Promise.all(others.map((one) => ctx.client.get(one, keyOf(primary), { signal: ctx.signal })));
  const first = found.find((rival) => rival !== undefined && isBefore(rival, primary));
  if (first !== undefined) throw nameReserved(primary, first);
}
