/** Reads and compares the spec fields that define a revision. */
import type { AppDeployment, AppDeploymentSpec } from '@sluice/api';
import { REVISION_LABEL, REVISION_SPEC_ANNOTATION, revisionSpecFields, SNAPSHOTS_ANNOTATION } from '@sluice/contract';
import { canonicalJson, type ReplicaSet } from '@sluice/runtime';

/** The container that runs `spec.image`. */
export const APP_CONTAINER = 'app';

export type RecordedSpec = Pick<AppDeploymentSpec, (typeof revisionSpecFields)[number]>;

export function hashOf({ metadata }: ReplicaSet): string {
  return metadata.labels?.[REVISION_LABEL] ?? '';
}

export function recordedSpec({ metadata }: ReplicaSet): RecordedSpec | undefined {
  const text = metadata.annotations?.[REVISION_SPEC_ANNOTATION];
  return text === undefined ? undefined : (JSON.parse(text) as RecordedSpec);
}

/** Returns the names of a revision's ConfigMap snapshots, by the names in `spec.configMaps`. */
export function snapshotsOf(replicaSet: ReplicaSet | undefined): Record<string, string> {
  return JSON.parse(replicaSet?.metadata.annotations?.[SNAPSHOTS_ANNOTATION] ?? '{}');
}

export function changedFields(before: RecordedSpec, after: RecordedSpec): string[] {
  return revisionSpecFields.filter(
    (field) => canonicalJson(before[field] ?? null) !== canonicalJson(after[field] ?? null),
  );
}

interface ManagedFields {
  readonly manager?: string;
  readonly operation?: string;
  readonly fieldsV1?: { readonly 'f:spec'?: object };
}

/** Warns about each server-side apply manager that owns a field that `spec` changes. */
export function conflictWarnings(app: AppDeployment, spec: RecordedSpec, edit: 'rollback' | 'change'): string[] {
  const { managedFields = [] } = app.metadata as { managedFields?: readonly ManagedFields[] };
  const changed = changedFields(app.spec, spec);
  return managedFields.flatMap(({ manager, operation, fieldsV1 }) => {
    const owned = changed.filter((field) => `f:${field}` in (fieldsV1?.['f:spec'] ?? {}));
    if (operation !== 'Apply' || owned.length === 0) return [];
    const fields = owned.map((field) => `spec.${field}`).join(', ');
    return `"${manager}" manages ${fields} with server-side apply. Its next apply will conflict with this ${edit} or revert it, unless you also update its manifest`;
  });
}
