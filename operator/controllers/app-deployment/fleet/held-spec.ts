/** Rebuilds the spec of a revision from the records on its ReplicaSet, for an application that holds a newer spec. */
import type { AppDeployment, AppDeploymentSpec, AppDeploymentStatus } from '@sluice/api';
import { parseJson, REVISION_SPEC_ANNOTATION, SNAPSHOTS_ANNOTATION } from '@sluice/contract';
import { type ConfigMap, canonicalJson, isRecord, type ReconcileContext, type ReplicaSet } from '@sluice/runtime';
import { pinConfig, readConfigMaps } from '../config/pin-config.ts';
import { DIGESTS_ANNOTATION, VERSION_ANNOTATION } from '../names.ts';
import { digestsOf, revisionFor, revisionOfSet } from '../revisions/revision-hash.ts';

/** ReplicaSet annotation with the settings that belong to the release of a revision, although they do not define it. */
const SETTINGS_ANNOTATION = 'sluice.dev/release-settings';

/** The spec that is in effect, and the content of its `configMaps`. */
export interface EffectiveSpec {
  readonly spec: AppDeploymentSpec;
  readonly configMaps: readonly ConfigMap[];
}

/** Returns the annotation for the ReplicaSet of the spec. The settings refer to each other and to the revision's ports. */
export function releaseRecord(spec: AppDeploymentSpec): Record<string, string> {
  const { upgrade, gates, strategy, analysis, drain } = spec;
  return upgrade === undefined ? {} : { [SETTINGS_ANNOTATION]: canonicalJson({ gates, strategy, analysis, drain }) };
}

/** Returns `status.heldRevision`. The spec no longer describes that revision, so its ReplicaSet would be the only record. */
export function heldRevisionOf(replicaSet: ReplicaSet): NonNullable<AppDeploymentStatus['heldRevision']> {
  const keys = [
    VERSION_ANNOTATION,
    DIGESTS_ANNOTATION,
    REVISION_SPEC_ANNOTATION,
    SNAPSHOTS_ANNOTATION,
    SETTINGS_ANNOTATION,
  ];
  const records = Object.entries(replicaSet.metadata.annotations ?? {}).filter(([key]) => keys.includes(key));
  return { hash: revisionOfSet(replicaSet), annotations: Object.fromEntries(records) };
}

/** Returns a stand-in for the ReplicaSet of `status.heldRevision`. */
export function heldReplicaSet({ status }: AppDeployment): ReplicaSet | undefined {
  if (status?.heldRevision === undefined) return undefined;
  const { hash, annotations } = status.heldRevision;
  return { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata: { name: hash, annotations } };
}

export function versionOfSet({ metadata }: ReplicaSet): string | undefined {
  return metadata.annotations?.[VERSION_ANNOTATION];
}

/** Returns the spec of `app` with the release of `replicaSet`. It is paused if the records do not give that revision. */
export async function readHeldSpec(
  ctx: ReconcileContext,
  app: AppDeployment,
  replicaSet: ReplicaSet,
): Promise<EffectiveSpec> {
  const { annotations = {} } = replicaSet.metadata;
  const revision = parseJson(annotations[REVISION_SPEC_ANNOTATION]);
  if (isRecord(revision) && Array.isArray(revision.ports)) {
    const snapshots = Object.entries(parseJson(annotations[SNAPSHOTS_ANNOTATION]) ?? {});
    const { template, configMaps: _, gates, analysis, ...operational } = app.spec;
    const spec: AppDeploymentSpec = {
      ...operational,
      ...(parseJson(annotations[SETTINGS_ANNOTATION] ?? canonicalJson({ gates, analysis })) as object),
      ...revision,
      ...(snapshots.length > 0 && { configMaps: snapshots.map(([name]) => ({ name })) }),
    };
    const copies = snapshots.map(async ([name, snapshot]) => {
      const found = await readConfigMaps(ctx, { ...app, spec: { ...spec, configMaps: [{ name: snapshot }] } });
      return found.map((copy) => ({ ...copy, metadata: { ...copy.metadata, name } }));
    });
    const configMaps = (await Promise.all(copies)).flat();
    const digests = digestsOf(pinConfig({ ...app, spec }, configMaps).spec);
    if (revisionFor(digests, [replicaSet]) === revisionOfSet(replicaSet)) return { spec, configMaps };
  }
  const version = versionOfSet(replicaSet) ?? app.spec.version;
  return { spec: { ...app.spec, version, paused: true }, configMaps: await readConfigMaps(ctx, app) };
}
