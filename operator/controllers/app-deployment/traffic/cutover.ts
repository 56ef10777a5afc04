import { REVISION_LABEL } from '@sluice/contract';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import type { Revision } from '../revisions/revisions.ts';

/**
 * Returns the only revision that the app's Service selects after a blue-green promotion or abort, or undefined if the
 * Service selects all revisions. `sizes` has each revision's planned pod count.
 *
 * Some data planes close the connections of an endpoint that is removed from a Service. The selector is therefore
 * narrowed only if other ready pods are not deleted right away, and is widened again once they are terminating.
 */
export function exclusiveRevision(
  { app, services }: Observed,
  { isHeld, all, current, stepState: { step, rollbackTarget }, limits }: Model,
  sizes: ReadonlyMap<string, number>,
): string | undefined {
  const { strategy, analysis = [] } = app.spec;
  // A suspended rollout gives most pods to the stable revision, so the new pods could not take all traffic.
  if (strategy.type !== 'BlueGreen' || isHeld || step?.isHidden === true) return undefined;
  // A comparison with the stable revision has no data unless that revision receives traffic.
  if (step !== undefined && analysis.some(({ maxOfStable }) => maxOfStable !== undefined)) return undefined;
  const active = rollbackTarget ?? current;
  const others = all.filter((one) => one !== active);
  const selector = services.find(({ metadata }) => metadata.name === app.metadata.name)?.spec?.selector;
  const staysReady = ({ revision, ready }: Revision): boolean => ready > 0 && (sizes.get(revision) ?? 0) > 0;
  const isExclusive =
    selector?.[REVISION_LABEL] === active.revision
      ? active.ready > 0 && others.some(({ live }) => live > 0)
      : active.ready >= Math.max(1, limits.desired) && others.some(staysReady);
  return isExclusive ? active.revision : undefined;
}

/**
 * Restricts a pod selector to the `exclusive` revision, if there is one. The Service, the PodDisruptionBudget and the
 * scale subresource all use it, so that a pod without traffic never counts as serving.
 */
export function narrowed(
  selector: Readonly<Record<string, string>>,
  exclusive: string | undefined,
): Record<string, string> {
  return { ...selector, ...(exclusive !== undefined && { [REVISION_LABEL]: exclusive }) };
}
