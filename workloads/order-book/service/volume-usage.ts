import { statfs } from 'node:fs/promises';
import type { BookMetrics } from '../metrics.ts';

type Measure = (
  directory: string,
) => Promise<{ readonly blocks: number; readonly bavail: number; readonly bsize: number }>;

export interface VolumeUsage {
  readonly bytes: number;
  /** The share that is in use, from 0 to 1. */
  readonly used: number;
}

/**
 * Measures the volume of `directory` now, at each scrape and at each call of the returned function, which gives the
 * previous result. Nothing waits for a measurement and they do not overlap, so a hung disk blocks neither the other
 * metrics nor the thread pool.
 */
export function observeVolume(
  gauge: BookMetrics['volumeUsed'],
  directory: string,
  measure: Measure = statfs,
): () => VolumeUsage | undefined {
  let isMeasuring = false;
  let latest: VolumeUsage | undefined;
  const update = async (): Promise<void> => {
    if (isMeasuring) return;
    isMeasuring = true;
    const found = await measure(directory).catch(() => undefined);
    latest = found && { bytes: found.blocks * found.bsize, used: 1 - found.bavail / found.blocks };
    gauge.set(latest?.used ?? Number.NaN);
    isMeasuring = false;
  };
  Object.assign(gauge, { collect: (): void => void update() });
  void update();
  return () => {
    void update();
    return latest;
  };
}
