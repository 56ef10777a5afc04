import type { LogStatus } from '../log/replicated/protocol.ts';

const WINDOW_MS = 20_000;
const MIN_SAMPLES = 5;
/** Readings that follow each other more closely are merged, so that every sample covers about a second. */
const MIN_INTERVAL_MS = 500;

/**
 * Estimates how long the Raft sidecar takes to write and sync a batch. The estimate is a median over time instead of
 * over writes, so neither one stall nor a burst of fast writes decides it.
 */
export class FsyncLatency {
  private previous: { readonly writes: number; readonly writeMicros: number; readonly atMs: number } | undefined;
  private samples: { readonly ms: number; readonly atMs: number }[] = [];

  /** Records a reading of the sidecar's totals. */
  observe({ writes = 0, writeMicros = 0 }: Pick<LogStatus, 'writes' | 'writeMicros'>, atMs: number): void {
    const { previous } = this;
    if (previous !== undefined && atMs - previous.atMs < MIN_INTERVAL_MS) return;
    this.previous = { writes, writeMicros, atMs };
    this.samples = this.samples.filter((sample) => atMs - sample.atMs < WINDOW_MS);
    // The totals fall when the sidecar restarts.
    if (previous === undefined || writeMicros <= previous.writeMicros || writes < previous.writes) return;
    // A hung write adds time without completing.
    const ms = (writeMicros - previous.writeMicros) / Math.max(1, writes - previous.writes) / 1_000;
    this.samples.push({ ms, atMs });
  }

  /** The latency in whole milliseconds, rounded up, or undefined if the member has written too little. */
  get medianMs(): number | undefined {
    if (this.samples.length < MIN_SAMPLES) return undefined;
    const sorted = this.samples.map(({ ms }) => Math.ceil(ms)).toSorted((a, b) => a - b);
    return sorted[(sorted.length - 1) >> 1];
  }
}
