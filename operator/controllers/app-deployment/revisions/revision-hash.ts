import { hash } from 'node:crypto';
import type { AppDeploymentSpec } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import { canonicalJson, type ReplicaSet } from '@sluice/runtime';
import { DIGESTS_ANNOTATION } from '../names.ts';
import { normalizeSpec } from './normalize-template.ts';

/**
 * Returns the revision hash: eight hex digits over the normalized version, image, container ports and template. Rollout
 * and drain settings are excluded, so changing them never restarts a pod.
 */
export function revisionOf(spec: AppDeploymentSpec): string {
  return digest(normalizeSpec(spec));
}

/** Two digests of the spec fields that define a revision. */
export interface SpecDigests {
  /** The digest of the revision's spec fields after normalization. See `revisionOf`. */
  readonly normalized: string;
  /** The digest of the revision's spec fields as the user wrote them, without normalization. */
  readonly text: string;
}

/**
 * Computes the normalized digest and the text digest of a spec. Call it once per reconcile, because a template may be
 * large.
 */
export function digestsOf(spec: AppDeploymentSpec): SpecDigests {
  return { normalized: revisionOf(spec), text: textDigest(spec) };
}

/**
 * Returns the revision of the ReplicaSet that matches the spec's normalized digest or its text digest, or else the new
 * revision hash. Matching on the text digest prevents a rollout after an upgrade to an operator that normalizes more of
 * the template.
 */
export function revisionFor({ normalized, text }: SpecDigests, replicaSets: readonly ReplicaSet[]): string {
  const matchesNormalized = (replicaSet: ReplicaSet): boolean => recordedDigests(replicaSet).includes(normalized);
  const matchesText = (replicaSet: ReplicaSet): boolean => recordedDigests(replicaSet).includes(text);
  const same = replicaSets.find(matchesNormalized) ?? replicaSets.find(matchesText);
  return same === undefined ? normalized : revisionOfSet(same);
}

/** Returns the value of `DIGESTS_ANNOTATION`, which `revisionFor` uses to find a ReplicaSet. */
export function digestsText({ normalized, text }: SpecDigests): string {
  return `${normalized}.${text}`;
}

function recordedDigests(replicaSet: ReplicaSet): readonly string[] {
  return replicaSet.metadata.annotations?.[DIGESTS_ANNOTATION]?.split('.') ?? [];
}

export function revisionOfSet({ metadata: { labels, name } }: ReplicaSet): string {
  return labels?.[REVISION_LABEL] ?? name;
}

function textDigest({ version, image, ports, template }: AppDeploymentSpec): string {
  const content = {
    version,
    image,
    ports: ports.map(({ name, containerPort }) => ({ name, containerPort })),
    template: template ?? {},
  };
  return digest(content);
}

function digest(content: unknown): string {
  return hash('sha256', canonicalJson(content)).slice(0, 8);
}
