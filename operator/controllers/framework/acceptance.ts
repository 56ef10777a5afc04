import {
  AUTH_WAYS,
  type Auth,
  EXPOSURE_CONSENT,
  type Expose,
  isPreviousRelease,
  PREVIOUS_RELEASE,
  RELEASE,
  type ServiceSettings,
} from '@sluice/api';
import type { ConditionInput } from '@sluice/runtime';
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

const AUTH_REQUIRED: Rejection = {
  reason: 'AuthenticationRequired',
  message: `spec.auth is required: add ${AUTH_WAYS}.`,
};

/** The fields of a spec that decide who can use the resource. */
export interface AccessSpec {
  readonly version: string;
  readonly auth?: Auth;
  readonly expose?: Expose;
  readonly service?: ServiceSettings;
}

/** Rejects a stored spec whose anonymous access is not explicit. The previous release needs no consent to exposure. */
export function authRejection({ version, auth, expose, service }: AccessSpec): Rejection | undefined {
  if (auth?.jwt !== undefined) return undefined;
  if (auth?.allowAnonymous !== true) return AUTH_REQUIRED;
  const isExposed = expose !== undefined || (service?.type ?? 'ClusterIP') !== 'ClusterIP';
  if (!isExposed || auth.allowAnonymousExposure === true || isPreviousRelease(version)) return undefined;
  return { ...AUTH_REQUIRED, message: `Version ${version} is not applied: ${EXPOSURE_CONSENT}.` };
}

/** Builds the Authenticated condition. `anonymousAccess` describes what anonymous clients can do. */
export function authenticated(auth: Auth | undefined, anonymousAccess: string): ConditionInput {
  const type = 'Authenticated';
  if (auth?.jwt !== undefined) {
    const message = `Clients must present a token from issuer ${auth.jwt.issuer} with audience ${auth.jwt.audience}.`;
    return { type, status: 'True', reason: 'JWT', message };
  }
  if (auth?.allowAnonymous !== true) return { type, status: 'False', ...AUTH_REQUIRED };
  const message = `Anonymous access is allowed: any client that can reach the Service can ${anonymousAccess}.`;
  return { type, status: 'False', reason: 'AnonymousAllowed', message };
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
