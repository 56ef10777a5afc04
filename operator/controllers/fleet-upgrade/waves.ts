import type { FleetUpgrade, FleetUpgradeSpec } from '@sluice/api';
import type { FleetMember } from '../framework/fleet-permit.ts';
import type { Targets } from './target-lists.ts';

// A wave is a number of resources and not a fixed set, so a resource whose window is closed delays only the last wave.

/** The position of a FleetUpgrade in its waves. */
export type Position =
  | { readonly step: 'Upgrade'; readonly wave: number }
  | { readonly step: 'Soak'; readonly wave: number; readonly startMs: number; readonly endMs: number }
  | { readonly step: 'Complete'; readonly wave: number };

/**
 * A resource that regains readiness restarts the soak time. One in this many upgraded resources may do so without that
 * effect, because a large fleet always has pods that restart for other reasons.
 */
const RESTART_TOLERANCE = 100;

/** Returns the position at `nowMs`. A soak time that has passed leads to the next wave only if `mayAdvance`. */
export function positionOf(
  { spec, status }: FleetUpgrade,
  targets: Targets,
  mayAdvance: boolean,
  nowMs: number,
): Position {
  const wave = Math.min(status?.wave ?? 1, spec.waves.length);
  if (targets.upgrading.length > 0 || hasRoom(spec, targets, wave)) return { step: 'Upgrade', wave };
  const startMs = status?.soakStartTime === undefined ? nowMs : Date.parse(status.soakStartTime);
  const healthySince = targets.upgraded.map(({ health }) => health.sinceMs).sort((a, b) => b - a);
  const stableMs = healthySince[Math.floor(healthySince.length / RESTART_TOLERANCE)] ?? 0;
  const endMs = Math.max(startMs, stableMs) + spec.soakSeconds * 1_000;
  if (!mayAdvance || nowMs < endMs) return { step: 'Soak', wave, startMs, endMs };
  const [next] = laterWaves(spec, targets, wave);
  return next === undefined ? { step: 'Complete', wave: spec.waves.length } : { step: 'Upgrade', wave: next };
}

/** Returns the numbers of the waves after `wave`, except those that add no resource, as happens in a small fleet. */
export function laterWaves(spec: FleetUpgradeSpec, targets: Targets, wave: number): number[] {
  const sizeOf = (number: number): number =>
    [...roomByKind(spec, targets, number).values()].reduce((sum, room) => sum + room, 0);
  const sizes = spec.waves.map((_, index) => sizeOf(index + 1));
  return sizes.flatMap((size, index) => (index >= wave && size > (sizes[index - 1] ?? 0) ? [index + 1] : []));
}

function hasRoom(spec: FleetUpgradeSpec, targets: Targets, wave: number): boolean {
  return [...roomByKind(spec, targets, wave).values()].some((room) => room > 0);
}

/** Returns how many more resources of each kind may start by the end of `wave`. Every wave tests every kind. */
function roomByKind({ kinds, waves }: FleetUpgradeSpec, targets: Targets, wave: number): Map<string, number> {
  const percent = waves[wave - 1] ?? 100;
  const startable = targets.pending.filter(({ isStartable }) => isStartable);
  const upgraded = targets.upgraded.filter(({ isAhead }) => isAhead !== true);
  return new Map(
    kinds.map((kind) => {
      const count = (list: readonly { readonly resource: FleetMember }[]): number =>
        list.reduce((sum, { resource }) => sum + (resource.kind === kind ? 1 : 0), 0);
      const started = count(upgraded) + count(targets.upgrading);
      const total = started + count(targets.pending);
      // Only the last wave waits for resources that cannot start. In the others, they would enlarge the wave for the rest.
      const counted = percent === 100 ? total : started + count(startable);
      const quota = Math.max(Math.min(1, total), Math.ceil((counted * percent) / 100));
      return [kind, Math.max(0, quota - started)];
    }),
  );
}

/** Returns the pending resources of the kinds that still have room in `wave`. */
export function candidatesOf(spec: FleetUpgradeSpec, targets: Targets, wave: number): Targets['pending'] {
  const room = roomByKind(spec, targets, wave);
  return targets.pending.filter(({ resource }) => (room.get(resource.kind) ?? 0) > 0);
}

/** Chooses the resources to start now. Those whose window closes soonest come first. */
export function nextResources(spec: FleetUpgradeSpec, targets: Targets, wave: number, nowMs: number): FleetMember[] {
  const slots = spec.maxConcurrent - targets.upgrading.length;
  if (slots <= 0) return [];
  const room = roomByKind(spec, targets, wave);
  const open = targets.pending.filter(({ period, isStartable }) => isStartable && period.startMs <= nowMs);
  const chosen: FleetMember[] = [];
  for (const { resource } of open.sort((a, b) => a.period.endMs - b.period.endMs || 0)) {
    const left = room.get(resource.kind) ?? 0;
    if (left === 0) continue;
    room.set(resource.kind, left - 1);
    if (chosen.push(resource) === slots) break;
  }
  return chosen;
}
