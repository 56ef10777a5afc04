import type { Auth, NetworkPolicySpec } from '@sluice/api';
import type { Condition, ConditionInput, KubeObject, StatefulSet } from '@sluice/runtime';
import { type Isolation, isolated } from '../children/network-policy.ts';
import { requestedImage } from '../children/workload-container.ts';
import { accepted, authenticated, type Rejection } from './acceptance.ts';

// Logic shared by the kinds that run as a single StatefulSet.

type Primary = KubeObject & {
  readonly spec: { readonly version: string; readonly auth?: Auth; readonly networkPolicy?: NetworkPolicySpec };
  readonly status?: { readonly version?: string; readonly conditions?: readonly Condition[] };
};

/** The derived state that all StatefulSet-based kinds have. */
export interface StatefulModel {
  /** Why the spec cannot be applied. Undefined if it is accepted. */
  readonly rejection: Rejection | undefined;
  /** Whether the workload keeps running without spec.auth because an older operator created it. See `keepsAnonymousAccess`. */
  readonly isOpen: boolean;
  readonly isolation: Isolation;
  /** The image to run. Undefined if the catalog has no image for the requested version. */
  readonly image: string | undefined;
  /** Whether the resource's NetworkPolicy exists. */
  readonly hasPolicy: boolean;
}

/**
 * Returns the image for spec.version. A workload that an older operator created and whose spec lacks settings that are
 * now required (`isHeld`) keeps its running image, because an operator upgrade must not restart it without a user's
 * decision.
 */
export function imageFor(
  { spec: { version }, status }: Primary,
  statefulSet: StatefulSet | undefined,
  images: Readonly<Record<string, string>>,
  isHeld: boolean,
): string | undefined {
  const image = images[version];
  const running = requestedImage(statefulSet);
  // Keep the running image only if it is not in the current catalog and the user has not changed the version.
  const isOutsideCatalog = running !== undefined && !Object.values(images).includes(running);
  const isVersionChanged = status?.version !== undefined && status.version !== version;
  return image !== undefined && isHeld && isOutsideCatalog && !isVersionChanged ? running : image;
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
  if (version === undefined || (statefulSet?.status?.replicas ?? 0) === 0) return undefined;
  // A version that has left the catalog is rejected, and its pods keep running.
  const image = images[version];
  return image === undefined || image === requestedImage(statefulSet) ? version : undefined;
}

/** Combines the shared conditions with a kind's `own`. `anonymousAccess` describes what anonymous clients can do. */
export function statefulConditions(
  primary: Primary,
  { rejection, isOpen, isolation, hasPolicy }: StatefulModel,
  anonymousAccess: string,
  own: readonly ConditionInput[],
): ConditionInput[] {
  return [
    accepted(rejection),
    ...own,
    authenticated(primary, isOpen, anonymousAccess),
    isolated(isolation, primary.metadata.name, rejection === undefined || hasPolicy),
  ];
}
