import type { ConditionInput, StatefulSet } from '@sluice/runtime';
import { compare, prerelease, valid } from 'semver';
import { requestedImage } from '../children/workload-container.ts';
import type { Rejection } from './acceptance.ts';
import type { FleetView, Upgradable } from './fleet-permit.ts';
import type { HaltedVersions } from './halted-versions.ts';
import { DAY_MS, minuteText, nextOpenPeriod, timeZoneRejection } from './maintenance-windows.ts';

// A resource that follows a release channel runs a version of that channel, and upgrades as spec.upgrade allows.

/** Annotation on data that outlives its resource, a PersistentVolumeClaim or a ledger: the version that last used it. */
export const DATA_VERSION_ANNOTATION = 'sluice.dev/data-version';

type Images = Readonly<Record<string, string>>;

/** The observed state from which the version is selected. */
export interface ChannelInput {
  readonly statefulSet: StatefulSet | undefined;
  readonly images: Images;
  readonly fleet?: FleetView | undefined;
  /** The versions that wrote the data from which a new resource starts. */
  readonly dataVersions?: readonly (string | undefined)[];
}

/** The result of resolving a resource's release channel. */
export interface ChannelState {
  /** The version to run now. Undefined if the catalog has no version for the channel. */
  readonly version: string | undefined;
  /**
   * A newer version whose upgrade is deferred until `atMs` (milliseconds since the epoch), or indefinitely if
   * undefined.
   */
  readonly next?: { readonly version: string; readonly atMs: number | undefined };
  readonly halted?: HaltedVersions;
}

/** Whether a channel contains a version. The `fast` channel includes prereleases, such as 1.1.0-rc.1. */
export function isInChannel(channel: 'stable' | 'fast', version: string): boolean {
  return channel === 'fast' || prerelease(version) === null;
}

/** Returns the catalog's versions in a channel, oldest first. */
function versionsOf(channel: 'stable' | 'fast', images: Images): string[] {
  return Object.keys(images)
    .filter((version) => isInChannel(channel, version))
    .toSorted(compare);
}

/** Resolves the version to run from the release channel. Returns undefined if spec.channel is not set. */
export function followChannel(resource: Upgradable, input: ChannelInput, nowMs: number): ChannelState | undefined {
  const { channel, maintenance, upgrade = maintenance === undefined ? 'Immediately' : 'InWindow' } = resource.spec;
  if (channel === undefined) return undefined;
  const versions = versionsOf(channel, input.images);
  const newest = versions.at(-1);
  const running = runningVersion(resource, input);
  if (upgrade === 'Fleet') {
    const version = fleetVersion(resource, running, versions, input.fleet, nowMs);
    const isBehind = version !== undefined && newest !== undefined && compare(newest, version) > 0;
    const { halted = [] } = input.fleet ?? {};
    return {
      version,
      ...(isBehind && { next: { version: newest, atMs: undefined } }),
      ...(halted.length > 0 && { halted }),
    };
  }
  if (running === undefined || newest === undefined) return { version: newest };
  // Never downgrade, because an older version cannot read the files of a newer one.
  if (compare(newest, running) <= 0) return { version: running };
  if (input.statefulSet === undefined || input.images[running] === undefined) return { version: newest };
  if (upgrade === 'Immediately') return { version: newest };
  const atMs = upgrade === 'Never' ? undefined : nextOpenPeriod([maintenance], nowMs)?.startMs;
  return atMs === nowMs ? { version: newest } : { version: running, next: { version: newest, atMs } };
}

/** The StatefulSet's image takes precedence over the status, which is written after it. A new resource has only its data. */
function runningVersion(
  { status }: Upgradable,
  { statefulSet, images, dataVersions = [] }: ChannelInput,
): string | undefined {
  const image = requestedImage(statefulSet);
  const recorded = [status?.selectedVersion, status?.version].find((version) => valid(version) !== null);
  const ofData = dataVersions
    .flatMap((version) => valid(version) ?? [])
    .sort(compare)
    .at(-1);
  if (recorded !== undefined && images[recorded] === image) return recorded;
  return Object.keys(images).find((version) => images[version] === image) ?? recorded ?? ofData;
}

/**
 * Only a permit changes the version of an existing resource, even if its version has left the catalog. A new resource
 * avoids the versions that have halted or are still being rolled out.
 */
function fleetVersion(
  { spec }: Upgradable,
  running: string | undefined,
  versions: readonly string[],
  { permit, unproven, halted = [] }: FleetView = { unproven: [] },
  nowMs: number,
): string | undefined {
  if (running === undefined) {
    const usable = versions.filter((version) => !halted.some((one) => one.version === version));
    return usable.findLast((version) => !unproven.includes(version)) ?? usable.at(-1) ?? versions.at(-1);
  }
  if (permit === undefined || !versions.includes(permit.version)) return running;
  const isOpen = nextOpenPeriod([spec.maintenance, permit.maintenance], nowMs)?.startMs === nowMs;
  return isOpen && compare(permit.version, running) > 0 ? permit.version : running;
}

/** Returns the status fields of a resource that follows a release channel. */
export function channelStatus(state: ChannelState | undefined): {
  selectedVersion?: string;
  haltedVersions?: HaltedVersions;
} {
  return {
    ...(state?.version !== undefined && { selectedVersion: state.version }),
    ...(state?.halted !== undefined && { haltedVersions: state.halted }),
  };
}

/** Returns the delay until a deferred upgrade is due. The delay is at most a day, because timers have a limit. */
export function channelRequeueMs(channelState: ChannelState | undefined, nowMs: number): number | undefined {
  const atMs = channelState?.next?.atMs;
  return atMs === undefined ? undefined : Math.min(DAY_MS, atMs - nowMs);
}

/** Rejects a maintenance window with an unknown time zone, or a channel whose selected `version` is not in the catalog. */
export function channelRejection({ spec }: Upgradable, images: Images, version = spec.version): Rejection | undefined {
  const { channel, maintenance, upgrade } = spec;
  const rejection = timeZoneRejection(maintenance);
  if (rejection !== undefined || channel === undefined) return rejection;
  const reason = 'UnknownVersion';
  if (versionsOf(channel, images).length === 0) {
    const message = `The operator's image catalog has no version for release channel ${channel}. Add one, or change spec.channel.`;
    return { reason, message };
  }
  if (images[version] !== undefined) return undefined;
  const other =
    upgrade === 'Fleet'
      ? 'upgrade this resource with a FleetUpgrade that has spec.includeUnready'
      : 'add a later version';
  const message = `Version ${version} is no longer in the operator's image catalog. Add it again, or ${other}.`;
  return { reason, message };
}

/** Builds the UpToDate condition. Returns undefined if the resource follows no channel, or the channel has no version. */
export function upToDate({ spec }: Upgradable, channelState: ChannelState | undefined): ConditionInput | undefined {
  if (channelState?.version === undefined) return undefined;
  const type = 'UpToDate';
  const { next, version } = channelState;
  if (next === undefined) {
    const message = `Version ${version} is the newest in release channel ${spec.channel}.`;
    return { type, status: 'True', reason: 'Newest', message };
  }
  if (spec.upgrade === 'Fleet') {
    const message = `Version ${next.version} is available, and is installed when a FleetUpgrade selects this resource.`;
    return { type, status: 'False', reason: 'WaitsForFleetUpgrade', message };
  }
  if (next.atMs === undefined) {
    const message = `Version ${next.version} is available, but automatic upgrades are disabled (spec.upgrade: Never).`;
    return { type, status: 'False', reason: 'HeldBack', message };
  }
  const message = `The upgrade to version ${next.version} is scheduled for the maintenance window that opens at ${minuteText(next.atMs)}.`;
  return { type, status: 'False', reason: 'WaitsForWindow', message };
}
