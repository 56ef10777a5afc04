/** Describes which pods receive traffic. The route, the Service's selector and the shares in the status all come from here. */
import type { BackendRef } from '../../children/http-route.ts';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import type { Revision } from '../revisions/revisions.ts';
import { appBackend, type Backends, revisionBackend } from './backends.ts';
import { exclusiveRevision } from './cutover.ts';
import { routedServices, serviceOf, weightOf } from './observed-route.ts';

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

/** Completes the routing around the `planned` backends. `sizes` has each revision's planned pod count. */
export function trafficOf(
  observed: Observed,
  model: Model,
  sizes: ReadonlyMap<string, number>,
  planned: Backends,
): Traffic {
  const { app, route } = observed;
  const { all, current, state } = model;
  const exclusive = exclusiveRevision(observed, model, sizes);
  const existing = route?.spec?.rules?.at(-1)?.backendRefs ?? [appBackend(observed, model)];
  const backends = planned === 'unchanged' ? existing : planned;
  const isStillRouted = current.serving > 0 && routedServices(route).includes(serviceOf(observed, current));
  const hasPreview = (state.kind === 'stepping' || state.kind === 'gating') && (current.available > 0 || isStillRouted);

  const selected = all.filter(({ revision }) => revision === (exclusive ?? revision));
  const hasReadyPod = selected.some(({ ready }) => ready > 0);
  const endpointsOf = (one: Revision): number => (hasReadyPod ? one.ready : one.serving);
  const endpoints = selected.reduce((sum, one) => sum + endpointsOf(one), 0);
  const sharesOf = (one: Revision): { route: number; service: number } => {
    if (one.serving === 0) return { route: 0, service: 0 };
    const service = selected.includes(one) ? Math.round((100 * endpointsOf(one)) / endpoints) : 0;
    if (backends.some(({ name }) => name === app.metadata.name)) return { route: service, service };
    return { route: weightOf(serviceOf(observed, one), backends), service };
  };
  return {
    exclusive,
    backends,
    preview: hasPreview ? revisionBackend(observed, model, current) : undefined,
    isRouteKept: planned === 'unchanged',
    shares: new Map(all.map((one) => [one.revision, sharesOf(one)])),
  };
}
