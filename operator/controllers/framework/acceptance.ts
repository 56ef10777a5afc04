import { AUTH_WAYS, type Auth, PREVIOUS_RELEASE, RELEASE } from '@sluice/api';
import { type Condition, type ConditionInput, isOwn, type KubeObject } from '@sluice/runtime';
import { lt, valid } from 'semver';

/** The reason why a spec cannot be applied. The last accepted spec keeps running. */
export interface Rejection {
  /** The condition reason, in CamelCase. */
  readonly reason: string;
  readonly message: string;
}

export function accepted(rejection: Rejection | undefined): ConditionInput {
  if (rejection !== undefined) return { type: 'Accepted', status: 'False', ...rejection };
  return { type: 'Accepted', status: 'True', reason: 'Valid', message: 'Spec accepted.' };
}

/** Whether spec.auth either configures JWT authentication or explicitly allows anonymous access. */
export function specifiesAuth(auth: Auth | undefined): boolean {
  return auth?.jwt !== undefined || auth?.allowAnonymous === true;
}

/**
 * Whether `statefulSet` may keep running without authentication because an older operator, which did not require
 * spec.auth, created it. A workload that has required tokens is never opened up by removing spec.auth.
 */
export function keepsAnonymousAccess(primary: Primary, statefulSet: KubeObject | undefined): boolean {
  const isOurs = statefulSet !== undefined && isOwn(primary, statefulSet);
  return isOurs && tokenRequirement(primary) === undefined;
}

type Primary = KubeObject & {
  readonly spec: { readonly auth?: Auth };
  readonly status?: { readonly conditions?: readonly Condition[] };
};

/** Returns the recorded Authenticated condition if it says that clients need a token. */
function tokenRequirement({ status }: Primary): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === 'Authenticated' && condition.status === 'True');
}

/** Rejects a spec without spec.auth unless `open` (see `keepsAnonymousAccess`), because anonymous access must be explicit. */
export function authRejection(auth: Auth | undefined, open: boolean): Rejection | undefined {
  if (specifiesAuth(auth) || open) return undefined;
  return { reason: 'AuthenticationRequired', message: `spec.auth is required: add ${AUTH_WAYS}.` };
}

/** Builds the Authenticated condition. For `open`, see `keepsAnonymousAccess`. `anonymousAccess` describes what anonymous clients can do. */
export function authenticated(primary: Primary, open: boolean, anonymousAccess: string): ConditionInput {
  const { auth } = primary.spec;
  const type = 'Authenticated';
  const no = (reason: string, message: string): ConditionInput => ({ type, status: 'False', reason, message });
  if (auth?.jwt !== undefined) {
    const { issuer, audience } = auth.jwt;
    return {
      type,
      status: 'True',
      reason: 'JWT',
      message: `Clients must present a token from issuer ${issuer} with audience ${audience}.`,
    };
  }
  if (auth?.allowAnonymous === true) {
    return no(
      'AnonymousAllowed',
      `Anonymous access is allowed: any client that can reach the Service can ${anonymousAccess}.`,
    );
  }
  // The spec is rejected and the pods still require tokens. The next reconcile relies on this condition to know that.
  const recorded = tokenRequirement(primary);
  if (recorded !== undefined) return { type, status: 'True', reason: recorded.reason, message: recorded.message };
  const required = `spec.auth is required: add ${AUTH_WAYS}.`;
  if (!open) return no('AuthenticationRequired', required);
  const kept = `Anonymous access is still allowed because an earlier operator version created this resource: any client that can reach the Service can ${anonymousAccess}.`;
  return no(
    'AuthenticationRequired',
    `${kept} ${required} Until then, the pods keep their current image and are not restarted.`,
  );
}

/** Rejects a version that is older than the previous release, or has no image in the catalog. */
export function versionRejection(version: string, images: Readonly<Record<string, string>>): Rejection | undefined {
  if (isTooOld(version)) {
    const message = `Version ${version} is not supported: operator ${RELEASE} runs version ${PREVIOUS_RELEASE} and later. Upgrade this resource to ${PREVIOUS_RELEASE} with the operator of that release. Its pods keep running unchanged.`;
    return { reason: 'UnsupportedVersion', message };
  }
  if (images[version] !== undefined) return undefined;
  const known = Object.keys(images).filter((one) => !isTooOld(one));
  return {
    reason: 'UnknownVersion',
    message: `spec.version ${version} is not in the operator's image catalog. Use one of: ${known.toSorted().join(', ')}.`,
  };
}

/** The CRD admits strings that are not semantic versions, such as 1.02.0. */
function isTooOld(version: string): boolean {
  return valid(version) !== null && lt(version, PREVIOUS_RELEASE);
}
