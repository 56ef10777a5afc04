import type { EventInput } from '../events/event.ts';
import { isConflict } from '../kube/client.ts';
import { type KubeObject, keyOf, type Resource } from '../kube/object.ts';
import { covers, hasNarrowedSelector, sameJson, withDigest } from './applied.ts';
import { contested, type FieldContestedError } from './contested.ts';
import type { ReconcileContext } from './context.ts';
import { addFinalizer, finalizerState, removeFinalizer } from './finalizer.ts';
import { claimNames } from './names.ts';
import { assertNewest } from './newest.ts';
import { asObserved } from './observed.ts';
import { isOwn, nameTaken } from './ownership.ts';
import type { Plan, PlannedApply, PlannedDelete } from './plan.ts';

/**
 * The names that `executePlan` uses in its writes. They are stored in objects, so an operator must never change them.
 */
export interface PlanSettings {
  /** The field manager for server-side apply. */
  readonly fieldManager: string;
  readonly finalizer: string;
  /** Annotation on applied objects that holds the digest of their desired state. */
  readonly digestAnnotation: string;
  /**
   * Annotation that lets a primary adopt an existing object, with `<Kind>/<name>` of the primary as its value. Default:
   * `sluice.dev/adopt-by`.
   */
  readonly adoptAnnotation?: string;
  /**
   * Primary kinds whose children have the same names. If two primaries share a name, the first one gets the children.
   */
  readonly rivals?: readonly Resource[];
  /**
   * Whether the controller adopts `object` with `adoptOrphans` once its cache shows it. A plan that finds such an object under one
   * of its names rejects with 409 instead of `NameTakenError`. Default: no object is adopted.
   */
  readonly willAdopt?: (primary: KubeObject, object: KubeObject) => boolean;
}

/** The plan settings of the Sluice operator. Other operators should define their own. */
export const defaultPlanSettings: PlanSettings & { readonly adoptAnnotation: string } = {
  fieldManager: 'sluice-operator',
  finalizer: 'sluice.dev/finalizer',
  digestAnnotation: 'sluice.dev/applied',
  adoptAnnotation: 'sluice.dev/adopt-by',
};

/** `PlanSettings` with the defaults applied. */
type ResolvedSettings = typeof defaultPlanSettings;

type Primary = KubeObject & { status?: unknown };

/**
 * A resourceVersion that no object has, because the first write to etcd creates revision 2. An apply that carries it
 * creates a missing object and fails with 409 for an existing one. This behaves like a POST, except that server-side
 * apply owns the fields, so a field that is no longer declared is removed.
 */
const CREATE_ONLY_VERSION = '1';

/**
 * Executes a plan in this order: adding the finalizer and annotations, applies, deletes, status, events, removing the
 * finalizer. Writes that would change nothing are skipped, so a cluster that matches the plan costs no request. An
 * object that admission mutates is applied once per leadership term, and then only after it or the plan changes. Every
 * resource that is applied or deleted must be a source of the controller.
 *
 * Every write carries preconditions, and the API server rejects it with 409 if the object has changed, so neither a
 * stale cache nor a former leader can revert a newer decision. Execution rejects at the first failure. Completed writes
 * are not rolled back, and the next plan starts from them.
 *
 * An object is written or deleted only if it is absent, controlled by this primary, or annotated for adoption by it. A
 * name that a foreign object uses rejects with `NameTakenError`, before the first write if the conflict is detectable
 * then. A field that another writer keeps reverting rejects with `FieldContestedError`, after the applies and deletes
 * and before the status.
 */
export async function executePlan<T extends Primary, Status>(
  ctx: ReconcileContext,
  resource: Resource<T>,
  primary: T,
  plan: Plan<Status>,
  given: PlanSettings = defaultPlanSettings,
): Promise<void> {
  const settings = { ...given, adoptAnnotation: given.adoptAnnotation ?? defaultPlanSettings.adoptAnnotation };
  const { finalizer, fieldManager } = settings;
  const state = finalizerState(primary, finalizer);
  const held = state === 'present' || state === 'cleaning';
  let current = primary;
  const steps = await claimNames(ctx, resource, primary, plan.apply, settings);
  const annotations = changedAnnotations(primary, plan.annotations);
  if (plan.finalizer === true && state === 'absent') {
    current = await addFinalizer(ctx, resource, primary, finalizer, annotations);
  } else if (annotations !== undefined) {
    const patch = { metadata: { ...asObserved(primary), annotations } };
    current = await ctx.client.mergePatch(resource, keyOf(primary), patch, { signal: ctx.signal });
  }
  // If the finalizer was just added, that write has already proved that the cached primary is current.
  let isPrimaryVerified = plan.finalizer !== true || state === 'absent';
  const assertPrimaryIsCurrent = async (): Promise<void> => {
    if (!isPrimaryVerified) await assertNewest(ctx, resource, primary);
    isPrimaryVerified = true;
  };
  const fieldConflicts: FieldContestedError[] = [];
  for (const { planned, basis } of steps) {
    const fieldConflict = await applyOne(ctx, primary, planned, basis, settings, assertPrimaryIsCurrent);
    if (fieldConflict !== undefined) fieldConflicts.push(fieldConflict);
  }
  for (const unwanted of plan.delete) await deleteOne(ctx, primary, unwanted, settings, assertPrimaryIsCurrent);
  const [fieldConflict] = fieldConflicts;
  if (fieldConflict !== undefined) throw fieldConflict;
  if (plan.status !== undefined && !sameJson(primary.status, plan.status)) {
    current = await applyStatus(ctx, resource, current, plan.status, fieldManager);
  }
  for (const event of plan.events) ctx.event(primary, event);
  if (plan.finalizer === false && held) {
    await removeFinalizer(ctx, resource, current, finalizer);
  }
}

/** The entries of `wanted` that differ from the primary's annotations, or undefined if none does. */
function changedAnnotations(
  { metadata }: KubeObject,
  wanted: Plan<unknown>['annotations'] = {},
): Plan<unknown>['annotations'] {
  const changed = Object.entries(wanted).filter(([key, value]) => (metadata.annotations?.[key] ?? null) !== value);
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}

function applyStatus<T extends KubeObject>(
  ctx: ReconcileContext,
  resource: Resource<T>,
  primary: T,
  status: unknown,
  fieldManager: string,
): Promise<T> {
  const { apiVersion, kind } = primary;
  const { name, namespace } = primary.metadata;
  const metadata = { name, ...(namespace === undefined ? {} : { namespace }), ...asObserved(primary) };
  const body: KubeObject & { status: unknown } = { apiVersion, kind, metadata, status };
  return ctx.client.apply(resource, body, { fieldManager, subresource: 'status', signal: ctx.signal });
}

/**
 * Applies one object. `live` is the existing object, which the primary owns or may adopt, or undefined if there is
 * none.
 */
async function applyOne(
  ctx: ReconcileContext,
  primary: KubeObject,
  planned: PlannedApply,
  live: KubeObject | undefined,
  settings: ResolvedSettings,
  assertPrimaryIsCurrent: () => Promise<void>,
): Promise<FieldContestedError | undefined> {
  const { resource, object, belongs } = planned;
  if (planned.once) {
    if (live === undefined) await createOnce(ctx, primary, planned, settings, assertPrimaryIsCurrent);
    return undefined;
  }
  const desired = withDigest(object, settings.digestAnnotation);
  // A terminating object cannot be kept. Its deletion triggers a reconcile, which recreates it.
  if (live?.metadata.deletionTimestamp !== undefined) return undefined;
  const digest = desired.metadata.annotations?.[settings.digestAnnotation] ?? '';
  const { admitted } = ctx.repairs;
  if (live !== undefined && (matchesDesired(live, desired) || admitted.isUnchanged(live, digest))) return undefined;
  await assertPrimaryIsCurrent();
  ctx.log.debug({ object: `${object.kind}/${object.metadata.name}`, had: live !== undefined }, 'applying object');
  const basis = live === undefined ? { resourceVersion: CREATE_ONLY_VERSION } : asObserved(live);
  const body = { ...desired, metadata: { ...desired.metadata, ...basis } };
  const uid = live?.metadata.uid;
  const force = uid === undefined || ctx.repairs.pauseMs(uid, digest, ctx.nowMs) === 0;
  try {
    const { fieldManager } = settings;
    const stored = await ctx.client.apply(resource, body, { fieldManager, force, signal: ctx.signal });
    const { metadata } = stored;
    if (!matchesDesired(stored, desired)) admitted.record(stored, digest);
    if (metadata.uid !== undefined) ctx.repairs.wrote(metadata.uid, digest, ctx.nowMs);
    if (live !== undefined && !isOwn(primary, live, belongs)) ctx.event(primary, adoptedEvent(live));
    return undefined;
  } catch (error) {
    const fieldConflict = force ? undefined : contested(object, error);
    if (fieldConflict !== undefined) return fieldConflict;
    throw live === undefined ? await explainCreateFailure(ctx, primary, planned, error, settings) : error;
  }
}

async function createOnce(
  ctx: ReconcileContext,
  primary: KubeObject,
  planned: PlannedApply,
  settings: ResolvedSettings,
  assertPrimaryIsCurrent: () => Promise<void>,
): Promise<void> {
  const { resource, object } = planned;
  await assertPrimaryIsCurrent();
  ctx.log.debug({ object: `${object.kind}/${object.metadata.name}` }, 'creating object');
  try {
    await ctx.client.create(resource, object, { signal: ctx.signal });
  } catch (error) {
    throw await explainCreateFailure(ctx, primary, planned, error, settings);
  }
}

/**
 * Returns the error for a failed creation: `NameTakenError` if a foreign object has just taken the name, or else
 * `error`.
 */
async function explainCreateFailure(
  ctx: ReconcileContext,
  primary: KubeObject,
  { resource, object, belongs }: PlannedApply,
  error: unknown,
  { adoptAnnotation, willAdopt }: ResolvedSettings,
): Promise<unknown> {
  if (!isConflict(error)) return error;
  const found = await ctx.client.get(resource, keyOf(object), { signal: ctx.signal });
  if (found !== undefined && willAdopt?.(primary, found) === true) return error;
  return found === undefined || isOwn(primary, found, belongs) ? error : nameTaken(primary, found, adoptAnnotation);
}

function adoptedEvent({ kind, metadata }: KubeObject): EventInput {
  const note = `Adopted ${kind} ${metadata.name}, as requested by its adoption annotation.`;
  return { type: 'Normal', reason: 'Adopted', action: 'Adopt', note };
}

/** Reports whether `live` matches `desired`. The digest is one of the annotations, so it is compared too. */
function matchesDesired(live: KubeObject, desired: KubeObject): boolean {
  // A metadata-only cache has no spec, so only the metadata, including the digest, is compared.
  const onlyMetadata = Object.keys(live).every((key) => key === 'apiVersion' || key === 'kind' || key === 'metadata');
  if (onlyMetadata) return covers(live, { metadata: desired.metadata });
  return covers(live, desired) && !hasNarrowedSelector(live, desired);
}

async function deleteOne(
  ctx: ReconcileContext,
  primary: KubeObject,
  planned: PlannedDelete,
  settings: ResolvedSettings,
  assertPrimaryIsCurrent: () => Promise<void>,
): Promise<void> {
  const { resource, object, belongs, gracePeriodSeconds, propagationPolicy } = planned;
  const preconditions = asObserved(object);
  if (!isOwn(primary, object, belongs)) throw nameTaken(primary, object, settings.adoptAnnotation);
  // Deleting a terminating pod again can shorten its grace period.
  const shortening = object.metadata.deletionTimestamp !== undefined && gracePeriodSeconds !== undefined;
  if (object.metadata.deletionTimestamp !== undefined && !shortening) return;
  await assertPrimaryIsCurrent();
  ctx.log.debug({ object: `${object.kind}/${object.metadata.name}` }, 'deleting object');
  await ctx.client.delete(resource, keyOf(object), {
    preconditions,
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(propagationPolicy === undefined ? {} : { propagationPolicy }),
    signal: ctx.signal,
  });
}
