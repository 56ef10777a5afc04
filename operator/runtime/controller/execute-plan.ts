import type { EventInput } from '../events/event.ts';
import { isConflict } from '../kube/client.ts';
import { type KubeObject, keyOf, type Resource } from '../kube/object.ts';
import { covers, sameJson, withDigest } from './applied.ts';
import { contested, type FieldContestedError } from './contested.ts';
import type { ReconcileContext } from './context.ts';
import { addFinalizer, finalizerState, removeFinalizer } from './finalizer.ts';
import { claimNames } from './names.ts';
import { assertNewest } from './newest.ts';
import { asObserved } from './observed.ts';
import { isOwn, nameTaken } from './ownership.ts';
import type { Plan, PlannedApply, PlannedDelete } from './plan.ts';

/** The names under which `executePlan` writes. Keep them for the life of an operator: objects carry them. */
export interface PlanSettings {
  /** Owner of our fields in managedFields. */
  readonly fieldManager: string;
  readonly finalizer: string;
  /** Annotation on applied objects that holds the digest of what we want. */
  readonly digestAnnotation: string;
  /**
   * Annotation that lets a primary adopt an existing object, with `<Kind>/<name>` of the primary as its value. Default:
   * `sluice.dev/adopt-by`.
   */
  readonly adoptAnnotation?: string;
  /** Kinds of primaries that make children of the same names: of two of one name the first has them. */
  readonly rivals?: readonly Resource[];
}

/** The settings of Sluice. Give other operators their own. */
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
 * No object has this resourceVersion, for the first write to an etcd makes revision 2. An apply that carries it makes an
 * object that does not exist, and is rejected with 409 by one that does: what a POST is, but with our fields owned by an
 * apply, so that a field that we no longer declare goes away.
 */
const NOT_THERE = '1';

/**
 * Carries out a plan: a finalizer to add, applies, deletes, status, events, a finalizer to remove. Nothing is written that
 * is already so, so a world that is as planned costs no call. Every resource that is applied or deleted must be a source of
 * the controller. Every write names the state that it is based on, and the server rejects it with 409 when that is no
 * longer the state there is: neither a late cache nor a deposed leader takes back what was decided since. Rejects at the
 * first failure; what was done stays done, and the next plan starts from there.
 *
 * Only what is absent, what this very primary controls, and what was handed to it by annotation is ever written or deleted. A
 * name that belongs to something else rejects with `NameTakenError`, before the first write as far as can be known then. A
 * field that somebody else changes back again and again rejects with `FieldContestedError`, after all else but the status.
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
  if (plan.finalizer === true && state === 'absent') {
    current = await addFinalizer(ctx, resource, primary, finalizer);
  }
  // Who has just written to it knows that it is the newest.
  let known = plan.finalizer !== true || state === 'absent';
  const assure = async (): Promise<void> => {
    if (!known) await assertNewest(ctx, resource, primary);
    known = true;
  };
  const fights: FieldContestedError[] = [];
  for (const { planned, basis } of steps) {
    const fight = await applyOne(ctx, primary, planned, basis, settings, assure);
    if (fight !== undefined) fights.push(fight);
  }
  for (const unwanted of plan.delete) await deleteOne(ctx, primary, unwanted, settings, assure);
  const [fight] = fights;
  if (fight !== undefined) throw fight;
  if (plan.status !== undefined && !sameJson(primary.status, plan.status)) {
    current = await applyStatus(ctx, resource, current, plan.status, fieldManager);
  }
  for (const event of plan.events) ctx.event(primary, event);
  if (plan.finalizer === false && held) {
    await removeFinalizer(ctx, resource, current, finalizer);
  }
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

/** `live`: the object as it was found, ours or handed to us; undefined: there is none. */
async function applyOne(
  ctx: ReconcileContext,
  primary: KubeObject,
  planned: PlannedApply,
  live: KubeObject | undefined,
  settings: ResolvedSettings,
  assure: () => Promise<void>,
): Promise<FieldContestedError | undefined> {
  const { resource, object, belongs } = planned;
  if (planned.once) {
    if (live === undefined) await makeOnce(ctx, primary, planned, settings, assure);
    return undefined;
  }
  const desired = withDigest(object, settings.digestAnnotation);
  // What is going cannot be kept: its end will wake us, and then it is made anew.
  if (live?.metadata.deletionTimestamp !== undefined) return undefined;
  if (live !== undefined && isAsWanted(live, desired)) return undefined;
  await assure();
  ctx.log.debug({ object: `${object.kind}/${object.metadata.name}`, had: live !== undefined }, 'apply');
  const basis = live === undefined ? { resourceVersion: NOT_THERE } : asObserved(live);
  const body = { ...desired, metadata: { ...desired.metadata, ...basis } };
  const digest = desired.metadata.annotations?.[settings.digestAnnotation] ?? '';
  const uid = live?.metadata.uid;
  // A context that a program for release a1a18c6 built by hand has no `repairs`.
  const force = uid === undefined || (ctx.repairs?.pauseMs(uid, digest, ctx.nowMs) ?? 0) === 0;
  try {
    const { fieldManager } = settings;
    const { metadata } = await ctx.client.apply(resource, body, { fieldManager, force, signal: ctx.signal });
    if (metadata.uid !== undefined) ctx.repairs?.wrote(metadata.uid, digest, ctx.nowMs);
    if (live !== undefined && !isOwn(primary, live, belongs)) ctx.event(primary, adopted(live));
    return undefined;
  } catch (error) {
    const fight = force ? undefined : contested(object, error);
    if (fight !== undefined) return fight;
    throw live === undefined ? await takenBefore(ctx, primary, planned, error, settings) : error;
  }
}

async function makeOnce(
  ctx: ReconcileContext,
  primary: KubeObject,
  planned: PlannedApply,
  settings: ResolvedSettings,
  assure: () => Promise<void>,
): Promise<void> {
  const { resource, object } = planned;
  await assure();
  ctx.log.debug({ object: `${object.kind}/${object.metadata.name}` }, 'create');
  try {
    await ctx.client.create(resource, object, { signal: ctx.signal });
  } catch (error) {
    throw await takenBefore(ctx, primary, planned, error, settings);
  }
}

/** Why an object was not made: what has its name may have been made by somebody else a moment ago. */
async function takenBefore(
  ctx: ReconcileContext,
  primary: KubeObject,
  { resource, object, belongs }: PlannedApply,
  error: unknown,
  { adoptAnnotation }: ResolvedSettings,
): Promise<unknown> {
  if (!isConflict(error)) return error;
  const found = await ctx.client.get(resource, keyOf(object), { signal: ctx.signal });
  return found === undefined || isOwn(primary, found, belongs) ? error : nameTaken(primary, found, adoptAnnotation);
}

function adopted({ kind, metadata }: KubeObject): EventInput {
  const note = `${kind} ${metadata.name} was handed over by its annotation, and belongs to this resource now.`;
  return { type: 'Normal', reason: 'Adopted', action: 'Adopt', note };
}

/** The digest is among the annotations of `desired`, so it is compared with the rest. */
function isAsWanted(live: KubeObject, desired: KubeObject): boolean {
  // A metadata-only cache knows no spec: then the digest and the metadata decide.
  const onlyMetadata = Object.keys(live).every((key) => key === 'apiVersion' || key === 'kind' || key === 'metadata');
  return covers(live, onlyMetadata ? { metadata: desired.metadata } : desired);
}

async function deleteOne(
  ctx: ReconcileContext,
  primary: KubeObject,
  planned: PlannedDelete,
  settings: ResolvedSettings,
  assure: () => Promise<void>,
): Promise<void> {
  const { resource, object, belongs, gracePeriodSeconds, propagationPolicy } = planned;
  const preconditions = asObserved(object);
  if (!isOwn(primary, object, belongs)) throw nameTaken(primary, object, settings.adoptAnnotation);
  // A second delete of a pod that is already going may cut its grace period.
  const shortening = object.metadata.deletionTimestamp !== undefined && gracePeriodSeconds !== undefined;
  if (object.metadata.deletionTimestamp !== undefined && !shortening) return;
  await assure();
  ctx.log.debug({ object: `${object.kind}/${object.metadata.name}` }, 'delete');
  await ctx.client.delete(resource, keyOf(object), {
    preconditions,
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(propagationPolicy === undefined ? {} : { propagationPolicy }),
    signal: ctx.signal,
  });
}
