import { SERVICE_PORT } from '@sluice/contract';
import { type Exposure, exposureBefore, exposureOf } from '../../children/exposure.ts';
import { desiredRoutes, obsoleteRoutes } from '../../children/routes.ts';
import type { Model } from '../assess.ts';
import { bookChild } from '../spec/names.ts';
import type { LiveState } from '../states/state.ts';

// The Ingress or HTTPRoute of an order book. It leads to the main Service, whose members forward orders to the leader.

export function assessExposure({ book, routes, nowMs }: Model, { phase }: LiveState): Exposure {
  if (routes === undefined || phase === 'Rejected') return exposureBefore(book);
  return exposureOf({ ...routes, primary: book, nowMs });
}

/** The route stays while the pods are stopped, so that the order book keeps its host. */
export function routeChanges({ book, routes }: Model, { phase }: LiveState, { expose }: Exposure) {
  if (routes === undefined || phase === 'Rejected') return { apply: [], delete: [] };
  const backend = { metadata: bookChild(book, book.metadata.name), port: SERVICE_PORT };
  return { apply: desiredRoutes(backend, expose, routes), delete: obsoleteRoutes(expose, routes) };
}
