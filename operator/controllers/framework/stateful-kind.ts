import type { NetworkPolicySpec } from '@sluice/api';
import type { ConditionInput, KubeObject, StatefulSet } from '@sluice/runtime';
import { type Isolation, isolated, isolationRejection } from '../children/network-policy.ts';
import { requestedImage } from '../children/workload-container.ts';
import { isValidText } from '../sanitize-text.ts';
import {
  type AccessSpec,
  accepted,
  authenticated,
  authRejection,
  type Rejection,
  versionRejection,
} from './acceptance.ts';
import type { Upgradable } from './fleet-permit.ts';
import { channelRejection } from './release-channel.ts';

// Logic shared by the kinds that run as a single StatefulSet.

type Primary = KubeObject & {
  readonly spec: AccessSpec & { readonly networkPolicy?: NetworkPolicySpec };
  readonly status?: { readonly version?: string };
};

/** The derived state that all StatefulSet-based kinds have. */
export interface StatefulModel {
  /** Why the spec cannot be applied. Undefined if it is accepted. */
  readonly rejection: Rejection | undefined;
  readonly isolation: Isolation;
  /** The image to run. Undefined if the catalog has no image for the requested version. */
  readonly image: string | undefined;
  /** Whether the resource's NetworkPolicy exists. */
  readonly hasPolicy: boolean;
}

/**
 * Returns the recorded `status.version` while it still holds. A rejected spec, a failing pod or a change of the
 * configuration leaves the pods on their image.
 */
export function unchangedVersion(
  { status }: Primary,
  statefulSet: StatefulSet | undefined,
  images: Readonly<Record<string, string>>,
): string | undefined {
  const version = status?.version;
  // Any client with write access to the status may have written the value.
  if (version === undefined || !isValidText(version, 63)) return undefined;
  if ((statefulSet?.status?.replicas ?? 0) === 0) return undefined;
  // A version that has left the catalog is rejected, and its pods keep running.
  const image = images[version];
  return image === undefined || image === requestedImage(statefulSet) ? version : undefined;
}

/** Runs the checks that all StatefulSet-based kinds share. `version` is the version to run. */
export function statefulRejection(
  primary: Primary & Upgradable,
  statefulSet: StatefulSet | undefined,
  images: Readonly<Record<string, string>>,
  version = primary.spec.version,
): Rejection | undefined {
  return (
    channelRejection(primary, images, version) ??
    versionRejection(version, images) ??
    authRejection(primary.spec, version) ??
    isolationRejection(primary, statefulSet)
  );
}

/** Combines the shared conditions with a kind's `own`. `anonymousAccess` describes what anonymous clients can do. */
export function statefulConditions(
  primary: Primary,
  { rejection, isolation, hasPolicy }: StatefulModel,
  anonymousAccess: string,
  own: readonly ConditionInput[],
): ConditionInput[] {
  return [
    accepted(rejection),
    ...own,
    authenticated(primary.spec.auth, anonymousAccess),
    isolated(isolation, primary.metadata.name, rejection === undefined || hasPolicy),
  ];
}
