import type { FleetUpgrade } from '@sluice/api';
import type { Model } from './assess.ts';
import type { Targets } from './target-lists.ts';
import { laterWaves } from './waves.ts';

/** The weight of the latest upgrade in the moving average. */
const SMOOTHING = 0.2;

/** Returns the moving average of the upgrade time, including the upgrades that have just finished. */
export function secondsPerResource({ status }: FleetUpgrade, { upgraded }: Targets, nowMs: number): number | undefined {
  let average = status?.secondsPerResource;
  for (const { entry } of upgraded) {
    if (entry === undefined) continue;
    const seconds = Math.max(0, (nowMs - Date.parse(entry.startTime)) / 1_000);
    average = average === undefined ? seconds : average + SMOOTHING * (seconds - average);
  }
  return average === undefined ? undefined : Math.round(average);
}

/**
 * Estimates the completion from the remaining upgrades and soak times, or from the last maintenance window if that is
 * later. It is a lower bound, because a resource can miss its next window while an earlier wave is in progress.
 */
export function completionMs({ spec }: FleetUpgrade, model: Model, seconds: number, nowMs: number): number {
  const { targets, position } = model;
  const { pending, upgrading } = targets;
  const soakMs = spec.soakSeconds * 1_000;
  const later = laterWaves(spec, targets, position.wave).length;
  const currentSoakMs = position.step === 'Soak' ? Math.max(0, position.endMs - nowMs) : soakMs;
  const waves = later + (position.step === 'Upgrade' ? 1 : 0);
  const batches = Math.max(waves, Math.ceil((pending.length + upgrading.length) / spec.maxConcurrent));
  const withoutWindows = nowMs + batches * seconds * 1_000 + currentSoakMs + later * soakMs;
  return pending.reduce((ms, { period }) => Math.max(ms, period.startMs + seconds * 1_000 + soakMs), withoutWindows);
}
