import {
  adoptOrphans,
  type Conditioned,
  done,
  executePlan,
  type ObjectKey,
  type Plan,
  type Reconcile,
  type ReconcileContext,
  type Resource,
  type Result,
  requeueAfter,
} from '@sluice/runtime';
import type { Rejection } from './acceptance.ts';
import {
  applyOrReport,
  namespaceRejection,
  planSettings,
  REJECTED_MS,
  rejectionBy,
  reportingFailures,
} from './failure-reporting.ts';
import { withoutDefaultStatus } from './kstatus.ts';
import { restoredChildren } from './restored-children.ts';

// Every kind is reconciled in the same steps: adopt, observe, plan, write. A kind supplies only what differs.

/** A plan with effects that server-side apply cannot express, such as changing a ledger or removing a pod's finalizer. */
export interface KindPlan<Status, Effect> extends Plan<Status> {
  /** Effects that are performed in order before any of the plan's writes. */
  readonly before: readonly Effect[];
  /** Effects that are performed in order after the status is written. */
  readonly after: readonly Effect[];
}

/** A plan that writes nothing. */
export const emptyPlan = { before: [], apply: [], delete: [], status: undefined, events: [], after: [] } as const;

/** The kind-specific steps of a reconcile. */
export interface Kind<Primary extends Conditioned, Observed, Status, Effect> {
  readonly resource: Resource<Primary>;
  /** Removes the operator's finalizers from objects that an earlier resource of this name left behind. */
  readonly releaseLeftovers?: (ctx: ReconcileContext, key: ObjectKey) => Promise<void>;
  /** Reads everything that the plan needs, and returns it as one value. */
  readonly observe: (ctx: ReconcileContext, primary: Primary) => Promise<Observed>;
  /**
   * Computes the plan, without side effects. `rejection` is the reason why an earlier plan of this reconcile could not
   * be executed.
   */
  readonly plan: (observed: Observed, nowMs: number, rejection?: Rejection) => KindPlan<Status, Effect>;
  /**
   * Performs one effect. It must be idempotent: after a crash or a conflict, the next plan requests the effect again.
   */
  readonly perform: (ctx: ReconcileContext, primary: Primary, effect: Effect) => Promise<unknown>;
}

/** The delay before the reconcile that follows an adoption. The runtime also waits until the caches show the writes. */
const AFTER_ADOPTION_MS = 50;

/** Returns the reconcile function for `kind`. `excluded` lists the namespaces in which the operator creates nothing. */
export function reconcileKind<Primary extends Conditioned, Observed, Status, Effect>(
  kind: Kind<Primary, Observed, Status, Effect>,
  excluded: ReadonlySet<string>,
): Reconcile {
  async function converge(ctx: ReconcileContext, primary: Primary, known: Rejection | undefined): Promise<Result> {
    const observed = await kind.observe(ctx, primary);
    return applyOrReport(
      {
        plan: (rejection) => kind.plan(observed, ctx.nowMs, rejection),
        async execute(planned) {
          for (const effect of planned.before) await kind.perform(ctx, primary, effect);
          await executePlan(ctx, kind.resource, primary, planned, planSettings);
          for (const effect of planned.after) await kind.perform(ctx, primary, effect);
        },
      },
      known,
    );
  }

  return reportingFailures(kind.resource, async (key, ctx) => {
    await kind.releaseLeftovers?.(ctx, key);
    const cached = ctx.cache.get(kind.resource, key);
    if (cached === undefined) return done();
    const primary = withoutDefaultStatus(cached);
    const exclusion = namespaceRejection(key, excluded);
    const mayAdopt = exclusion === undefined && primary.metadata.deletionTimestamp === undefined;
    const orphans = mayAdopt ? restoredChildren(ctx, primary) : [];
    if (orphans.length === 0) return converge(ctx, primary, exclusion);
    try {
      // `observe` ignores children that the primary does not control, so nothing is planned until they are adopted.
      await adoptOrphans(ctx, kind.resource, primary, orphans, planSettings);
      return requeueAfter(AFTER_ADOPTION_MS);
    } catch (error) {
      const rejection = rejectionBy(error);
      if (rejection === undefined) throw error;
      const result = await converge(ctx, primary, rejection);
      return result.kind === 'requeueAfter' && result.ms < REJECTED_MS ? result : requeueAfter(REJECTED_MS);
    }
  });
}
