import type { AppDeployment, Expose } from '@sluice/api';
import { type BackendRef, type HeaderMatch, type RouteRule, ruleTo } from '../../children/http-route.ts';
import { appPorts } from '../resources/shared-settings.ts';

// Builds the rules with which a Gateway splits requests between revisions. `trafficOf` chooses their backends.

/** Returns the Service port number of the app's first port. */
export function mainPort({ spec }: AppDeployment): number {
  return appPorts(spec.ports)[0]?.servicePort ?? 0;
}

/**
 * Builds the route's rules: for requests that select the new version by header or cookie, for sticky sessions, and for
 * all other requests.
 */
export function routeRules(
  { path }: Expose,
  backendRefs: readonly BackendRef[],
  preview: { readonly match: readonly Match[]; readonly to: BackendRef } | undefined,
  sessions: Sessions | undefined,
): RouteRule[] {
  const previews = preview === undefined ? [] : [ruleTo(path, [preview.to], preview.match.map(headerOf))];
  const [old, fresh] = backendRefs;
  if (sessions === undefined || old === undefined || fresh === undefined)
    return [...previews, ruleTo(path, backendRefs)];
  return [...previews, ...sessionRules(path, old, fresh, sessions)];
}

/** Settings for sticky sessions, which use a cookie to keep each client on the version that it first reached. */
export interface Sessions {
  readonly cookie: string;
  /** The hash of the new revision. Sticky session cookies from other rollouts are ignored. */
  readonly revision: string;
  /** The traffic weights of the canary steps, in percent. */
  readonly weights: readonly number[];
}

/**
 * Builds the sticky session rules. A client of the new version stays on it. A client of the old version stays until the
 * next step, which moves just enough of them to reach its weight across all clients. For example, a step to 60% moves
 * half of the clients that were assigned to the old version at 20%.
 */
function sessionRules(
  path: string,
  old: BackendRef,
  fresh: BackendRef,
  { cookie, revision, weights }: Sessions,
): RouteRule[] {
  const weight = fresh.weight ?? 0;
  const isNew = `new-${revision}`;
  const isOldSince = (step: number): string => `old-${revision}-${step}`;
  const withCookie = (backend: BackendRef, value: string): BackendRef => {
    const header = { name: 'Set-Cookie', value: `${cookie}=${value}; Path=${path}; HttpOnly; SameSite=Lax` };
    return { ...backend, filters: [{ type: 'ResponseHeaderModifier', responseHeaderModifier: { add: [header] } }] };
  };
  const sharedFrom = (step: number): BackendRef[] => [
    withCookie(old, isOldSince(weight)),
    withCookie({ ...fresh, weight: weight - step }, isNew),
  ];
  const holding = (value: string): HeaderMatch[] => [headerOf({ cookie, value })];
  const earlier = [...new Set(weights)].filter((step) => step > 0 && step < weight);
  return [
    ruleTo(path, [{ ...fresh, weight: 1 }], holding(isNew)),
    ruleTo(path, [{ ...old, weight: 1 }], holding(isOldSince(weight))),
    ...earlier.map((step) => ruleTo(path, sharedFrom(step), holding(isOldSince(step)))),
    ruleTo(path, sharedFrom(0)),
  ];
}

export interface Match {
  readonly header?: string;
  readonly cookie?: string;
  readonly value: string;
}

/**
 * Converts a header or cookie match to an HTTPRoute header match. All cookies share one header, so a cookie is matched
 * by a regular expression, which works both on gateways that match the whole value and on those that search within it.
 */
function headerOf({ header, cookie, value }: Match): HeaderMatch {
  if (cookie === undefined) return { name: header ?? '', value };
  const expression = `^(.*;\\s*)?${cookie}=${value}(;.*)?$`;
  return { type: 'RegularExpression', name: 'Cookie', value: expression };
}
