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
import type { Explanation } from './checks.ts';

/** Why a spec cannot be applied, with a condition reason in CamelCase. The last accepted spec keeps running. */
export type Rejection = Explanation;

/** Whether the API server denied a write. Repeating the write would keep the status from reporting the denial. */
export function isDenied(rejection: Rejection | undefined): boolean {
  return rejection?.reason === 'Rejected' || rejection?.reason === 'Forbidden';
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
  readonly counters?: readonly { readonly name: string; readonly subjects?: readonly string[] }[];
}

/** Rejects a spec that admits more clients than it says. The previous release needs only `auth`. */
export function authRejection(spec: AccessSpec, version = spec.version): Rejection | undefined {
  const { auth } = spec;
  if (auth?.jwt === undefined && auth?.allowAnonymous !== true) return AUTH_REQUIRED;
  const problem = isPreviousRelease(version) ? undefined : accessProblem(spec);
  return problem === undefined
    ? undefined
    : { ...AUTH_REQUIRED, message: `Version ${version} is not applied: ${problem}.` };
}

function accessProblem({ auth, expose, service, counters }: AccessSpec): string | undefined {
  if (auth?.jwt === undefined) {
    const isExposed = expose !== undefined || (service?.type ?? 'ClusterIP') !== 'ClusterIP';
    return isExposed && auth?.allowAnonymousExposure !== true ? EXPOSURE_CONSENT : undefined;
  }
  const open = counters?.find(({ subjects }) => subjects === undefined);
  if (open === undefined || !auth.jwt.issuer.startsWith('https://kubernetes.default.svc')) return undefined;
  return `every pod can get a ServiceAccount token for any audience, so list the subjects of the counter ${open.name}`;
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
    const message = `Version ${version} is not supported: operator ${RELEASE} runs version ${PREVIOUS_RELEASE} and later. Set spec.version to a supported one. If the resource runs ${version}, first upgrade it to ${PREVIOUS_RELEASE} with the operator of that release. Its pods keep running unchanged.`;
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
