/** Decides whether an application runs the version and the image in its spec, or those of a FleetUpgrade. */
import {
  type AppDeployment,
  type AppRelease,
  type FleetRelease,
  type FleetUpgrade,
  isSameRelease,
  releaseInForce,
  repositoryOf,
} from '@sluice/api';
import { parseJson } from '@sluice/contract';
import { isRecord, type ReplicaSet } from '@sluice/runtime';
import { isLater } from '../../framework/fleet-permit.ts';
import { nextOpenPeriod } from '../../framework/maintenance-windows.ts';
import { ABORTED_ANNOTATION, FLEET_RELEASE_ANNOTATION } from '../names.ts';
import { revisionOfSet } from '../revisions/revision-hash.ts';
import { recordedSuccessor } from '../revisions/takeover-record.ts';
import { releaseOfSet } from './release-spec.ts';

/** What the FleetUpgrades of the cluster mean for one application. */
export interface AppFleetView {
  /** The FleetUpgrade that lets the application change to its release now. */
  readonly permit: FleetUpgrade | undefined;
  /** The FleetUpgrade that selected `status.fleetRelease`, unless it has completed or was deleted. */
  readonly source: FleetUpgrade | undefined;
}

/** Returns the release that replaces the one in the spec, if any. `fleet` is undefined if FleetUpgrades do not apply. */
export function selectRelease(
  app: AppDeployment,
  replicaSets: readonly ReplicaSet[],
  fleet: AppFleetView | undefined,
  nowMs: number,
): FleetRelease | undefined {
  const { spec, status } = app;
  const release = releaseInForce(spec, status?.fleetRelease ?? recoveredRelease(app, replicaSets));
  if (fleet === undefined) return release;
  const replaces = { version: spec.version, image: spec.image };
  const current = release === undefined ? replaces : { version: release.version, image: release.image };
  const stableRevision = recordedSuccessor(app, replicaSets) ?? status?.stableRevision;
  const stable = releaseOfSet(replicaSets.find((one) => revisionOfSet(one) === stableRevision));
  const permitted = permittedRelease(app, current, fleet.permit, nowMs);
  if (permitted !== undefined) return { ...permitted, replaces, previous: stable ?? current };
  if (release?.previous === undefined || !hasFailed(app, release, stable, fleet.source)) return release;
  return isSameRelease(release.previous, replaces) ? undefined : { ...release.previous, replaces };
}

/** Repeats the checks of the FleetUpgrade controller, because the spec may have changed since it gave the permit. */
function permittedRelease(
  { spec }: AppDeployment,
  current: AppRelease,
  permit: FleetUpgrade | undefined,
  nowMs: number,
): Omit<FleetRelease, 'replaces'> | undefined {
  if (permit?.spec.image === undefined || spec.upgrade !== 'Fleet' || spec.paused) return undefined;
  const { version, image, allowDowngrade = false, maintenance } = permit.spec;
  if (repositoryOf(image) !== repositoryOf(spec.image)) return undefined;
  if (isLater(current.version, version) && !allowDowngrade) return undefined;
  const isOpen = nextOpenPeriod([spec.maintenance, maintenance], nowMs)?.startMs === nowMs;
  return isOpen ? { version, image, fleetUpgradeName: permit.metadata.name } : undefined;
}

/**
 * Whether the application gives up its release. An aborted release is kept until its FleetUpgrade has halted, because
 * that would otherwise miss the failure and start the same rollout again.
 */
function hasFailed(
  { metadata, spec, status }: AppDeployment,
  release: FleetRelease,
  stable: AppRelease | undefined,
  source: FleetUpgrade | undefined,
): boolean {
  const failure = source?.status?.failure;
  if (source !== undefined && failure === undefined) return false;
  // Once the release is stable, an abort concerns a later change, such as one of the configuration.
  if (status?.lastRollout?.aborted !== undefined && !isSameRelease(release, stable)) return true;
  const isCause = failure !== undefined && failure.namespace === metadata.namespace && failure.name === metadata.name;
  return isCause && spec.rollback?.automatic !== false;
}

/** Restores the release from the newest ReplicaSet with pods if the status was lost, as it is in a cluster restore. */
function recoveredRelease({ status }: AppDeployment, replicaSets: readonly ReplicaSet[]): FleetRelease | undefined {
  if (status?.lastRollout !== undefined) return undefined;
  const createdTime = ({ metadata }: ReplicaSet): string => metadata.creationTimestamp ?? '';
  const newestFirst = replicaSets.toSorted((a, b) => createdTime(b).localeCompare(createdTime(a)));
  const candidates = newestFirst.filter(({ metadata }) => metadata.annotations?.[ABORTED_ANNOTATION] === undefined);
  // An application that is scaled to zero has no ReplicaSet with pods.
  const replicaSet = candidates.find(({ spec }) => spec?.replicas !== 0) ?? candidates[0];
  const release = releaseOfSet(replicaSet);
  const replaces = parseJson(replicaSet?.metadata.annotations?.[FLEET_RELEASE_ANNOTATION]);
  if (release === undefined || !isRecord(replaces)) return undefined;
  const { version, image } = replaces;
  return typeof version === 'string' && typeof image === 'string'
    ? { ...release, replaces: { version, image } }
    : undefined;
}
