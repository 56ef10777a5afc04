import type { AppDeploymentSpec } from '@sluice/api';
import { RESTARTED_ANNOTATION, REVISION_SPEC_ANNOTATION, referencedNames, renameReferences } from '@sluice/contract';
import type { ReplicaSet } from '@sluice/runtime';
import { revisionOf } from './revision-hash.ts';

/** The suffix that kustomize derives from the content of a generated ConfigMap or Secret. */
const CONTENT_SUFFIX = /-[24-9bcdfghkmt]{10}$/;
/** Helm charts put the digest of their configuration in pod annotations such as `checksum/config`. */
const CHECKSUM_ANNOTATION = /checksum|(config|secret)s?-?hash/i;

/** Hashes the spec as the user wrote it, which names ConfigMaps instead of their snapshots. */
export function codeHash(spec: AppDeploymentSpec): string {
  const { metadata, spec: given = {} } = spec.template ?? {};
  const annotations = Object.entries(metadata?.annotations ?? {}).filter(
    ([key]) => key !== RESTARTED_ANNOTATION && !CHECKSUM_ANNOTATION.test(key),
  );
  let pod = given;
  for (const kind of ['ConfigMap', 'Secret'] as const) {
    const names = referencedNames(pod, kind).map((name) => [name, name.replace(CONTENT_SUFFIX, '')] as const);
    pod = renameReferences(pod, kind, new Map(names));
  }
  const template = {
    ...spec.template,
    metadata: { ...metadata, annotations: Object.fromEntries(annotations) },
    spec: pod,
  };
  return revisionOf({ ...spec, template });
}

/** Returns the code hash of the spec that a ReplicaSet records. Undefined if the record is missing or malformed. */
export function recordedCodeHash(replicaSet: ReplicaSet | undefined): string | undefined {
  const text = replicaSet?.metadata.annotations?.[REVISION_SPEC_ANNOTATION];
  if (text === undefined) return undefined;
  try {
    return codeHash(JSON.parse(text));
  } catch {
    return undefined;
  }
}
