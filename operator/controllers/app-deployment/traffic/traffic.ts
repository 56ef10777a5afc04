/** Decides which pods receive traffic. The route, the Service's selector and the shares in the status all come from here. */
import { routeKindOf } from '../../children/exposure.ts';
import type { BackendRef } from '../../children/http-route.ts';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import type { Revision } from '../revisions/revisions.ts';
import { isSplit } from '../rollout/steps.ts';
import { exclusiveRevision, keepsAllTraffic } from './cutover.ts';
import { routedCanary, routedServices, routedWeight, serviceOf, weightOf } from './observed-route.ts';
import { mainPort } from './traffic-split.ts';

export interface Traffic {
  /** The only revision that the app's Service selects. Undefined if it selects all. */
  readonly exclusive: string | undefined;
  /** The backends of the HTTPRoute's last rule. Without an HTTPRoute, the app's Service. */
  readonly backends: readonly BackendRef[];
  /** The backend for requests that satisfy `canary.match`, while there is one. */
  readonly preview: BackendRef | undefined;
  /** Whether the existing route must stay as it is, because the rollout is suspended. */
  readonly isRouteKept: boolean;
  /** The percentages of new requests by revision: through `backends`, and through the app's Service. */
  readonly shares: ReadonlyMap<string, { readonly route: number; readonly service: number }>;
}

/**
 * Derives the routing from the ready pods, without side effects. No backend lacks a ready pod while another has one:
 * whenever the intended revision cannot take its traffic, the app's Service spreads it over all ready pods. `sizes` has
 * each revision's planned pod count.
 */
export function trafficOf(observed: Observed, model: Model, sizes: ReadonlyMap<string, number>): Traffic {
  const { app, route } = observed;
  const { all, current, isHeld, stepState } = model;
  const exclusive = exclusiveRevision(observed, model, sizes);
  const planned = isHeld ? suspendedBackends(observed, model) : activeBackends(observed, model);
  const backends = planned ?? route?.spec?.rules?.at(-1)?.backendRefs ?? [appBackend(observed, model)];
  const hasPreview = !isHeld && stepState.step !== undefined && current.available > 0;

  const selected = all.filter(({ revision }) => revision === (exclusive ?? revision));
  const endpoints = selected.reduce((sum, { ready }) => sum + ready, 0);
  const sharesOf = (one: Revision): { route: number; service: number } => {
    if (one.ready === 0) return { route: 0, service: 0 };
    const service = selected.includes(one) ? Math.round((100 * one.ready) / endpoints) : 0;
    if (backends.some(({ name }) => name === app.metadata.name)) return { route: service, service };
    return { route: weightOf(serviceOf(observed, one), backends), service };
  };
  return {
    exclusive,
    backends,
    preview: hasPreview ? revisionBackend(observed, model, current) : undefined,
    isRouteKept: planned === undefined,
    shares: new Map(all.map((one) => [one.revision, sharesOf(one)])),
  };
}

/**
 * Each weight targets its revision's Service, whose selector never changes. A new pod therefore gets no requests before
 * its weight is set, and requests to old pods are not interrupted.
 */
function activeBackends(observed: Observed, model: Model): BackendRef[] {
  const { app, hasGateways } = observed;
  const { all, current, others, stable, incumbent, stepState, rollout, limits, exposure } = model;
  const hasRoute = hasGateways && routeKindOf(exposure.expose) === 'HTTPRoute';
  if (
    hasRoute &&
    incumbent !== undefined &&
    routedWeight(observed, incumbent) === 100 &&
    keepsAllTraffic(model, incumbent)
  )
    return [revisionBackend(observed, model, incumbent)];
  if (!hasRoute || !isSplit(app.spec)) return [{ name: app.metadata.name, port: mainPort(app) }];
  if (stepState.rollbackTarget !== undefined) return [returningTo(observed, model, stepState.rollbackTarget)];
  const ofCurrent = revisionBackend(observed, model, current);
  if (stepState.step !== undefined && stable !== undefined) {
    if (stepState.weight === 100 && current.ready > 0) return [ofCurrent];
    const weight = Math.min(stepState.weight ?? 0, bearableWeight(model, current, stable));
    const superseded = all.filter((one) => one !== current && one !== stable);
    // If the steps start again late in a rollout, the stable revision must first regain the pods for its share.
    const isRegaining = routedWeight(observed, stable) === 0 && 100 - weight > bearableWeight(model, stable, current);
    if (isRegaining || !canTakeOver(observed, model, stable, superseded)) return [appBackend(observed, model)];
    const ofStable = revisionBackend(observed, model, stable);
    if (weight === 0) return [ofStable];
    return [
      { ...ofStable, weight: 100 - weight },
      { ...ofCurrent, weight },
    ];
  }
  const isAlone = others.every(({ ready }) => ready === 0);
  const isComplete = rollout?.completionTime !== undefined && current.ready > 0;
  const isApproved = stepState.statusFields.steps !== undefined || current.revision === app.status?.stableRevision;
  // If steps were skipped, the new revision may have only one pod, so it takes all requests only when fully available.
  const takesOver = isApproved && current.available >= Math.max(1, limits.desired);
  return [isAlone || isComplete || takesOver ? ofCurrent : appBackend(observed, model)];
}

/**
 * Returns the backend that replaces those of the existing route while the spec is paused or rejected, or undefined if
 * the route stays as it is. Only a rollback and the loss of a backend's ready pods change it.
 */
function suspendedBackends(observed: Observed, model: Model): BackendRef[] | undefined {
  const { app, route } = observed;
  const { all, incumbent, stepState } = model;
  const routed = routedServices(route);
  const isAppRouted = routed.includes(app.metadata.name);
  if (routed.length === 0 || (isAppRouted && !isSplit(app.spec))) return undefined;
  if (stepState.rollbackTarget !== undefined) return [returningTo(observed, model, stepState.rollbackTarget)];
  const ready = all.filter((one) => one.ready > 0).map((one) => serviceOf(observed, one));
  const split = routedCanary(observed, model);
  const isOverloaded = split !== undefined && split.weight > bearableWeight(model, split.canary, incumbent);
  if (ready.length === 0 || (!isOverloaded && routed.every((name) => ready.includes(name)))) return undefined;
  const { steps = 0, stepsDone = 0 } = stepState.statusFields;
  const isUnapproved = incumbent !== undefined && stepsDone < steps;
  return [isUnapproved ? returningTo(observed, model, incumbent) : appBackend(observed, model)];
}

/** Returns the weight at which each ready pod of `one` gets twice the requests that a pod of `other` would get alone. */
function bearableWeight({ limits }: Model, one: Revision, other: Revision | undefined): number {
  return Math.floor((200 * one.ready) / Math.max(1, Math.min(limits.desired, other?.ready ?? 0)));
}

/** Returns the backend for all requests while they should reach only `target`. */
function returningTo(observed: Observed, model: Model, target: Revision): BackendRef {
  const replaced = model.all.filter((one) => one !== target);
  const hasService = observed.services.some(({ metadata }) => metadata.name === serviceOf(observed, target));
  return hasService && canTakeOver(observed, model, target, replaced)
    ? revisionBackend(observed, model, target)
    : appBackend(observed, model);
}

/**
 * Whether `target` can take the requests of the revisions in `replaced`. A revision that is on the route has kept its
 * pods. Any other may be scaling up, and its first pods must not receive the load of all.
 */
function canTakeOver(observed: Observed, { limits }: Model, target: Revision, replaced: readonly Revision[]): boolean {
  if (target.ready === 0) return false;
  const isOnRoute = routedServices(observed.route).includes(serviceOf(observed, target));
  return isOnRoute || target.available >= limits.desired || replaced.every(({ ready }) => ready === 0);
}

function revisionBackend(observed: Observed, { inForce }: Model, one: Revision): BackendRef {
  const ownPort = one.revision === inForce.hash ? undefined : one.ports[0]?.servicePort;
  return { name: serviceOf(observed, one), port: ownPort ?? mainPort(observed.app) };
}

/** A Service port reaches only the revisions that have it, so the port is that of the revision with the most ready pods. */
function appBackend(observed: Observed, model: Model): BackendRef {
  const serving = model.all.reduce((most, one) => (one.ready > most.ready ? one : most), model.last ?? model.current);
  return { ...revisionBackend(observed, model, serving), name: observed.app.metadata.name };
}
