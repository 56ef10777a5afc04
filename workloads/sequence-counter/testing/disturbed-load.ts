import { type CounterLoadFigures, type CounterLoadOptions, runCounterLoad } from './load/run-counter-load.ts';

/**
 * Runs a load and injects the faults one after the other. Each fault gets an equal share of the requests. A fault
 * starts after a tenth of its share, and the last quarter of the share waits for the fault to end. Requests therefore
 * precede, overlap and follow every fault at any speed.
 */
export function runLoadWithFaults(
  options: CounterLoadOptions,
  faults: readonly (() => Promise<void>)[],
): Promise<CounterLoadFigures> {
  const share = options.numbers / faults.length;
  const started: Promise<void>[] = [];
  const beforeRequest = async (index: number): Promise<void> => {
    const fault = Math.floor(index / share);
    const progress = index / share - fault;
    if (progress < 0.1) return;
    if (started[fault] === undefined) {
      started[fault] = faults[fault]?.() ?? Promise.resolve();
      // Avoid an unhandled rejection. If injecting the fault fails, the requests that await it report the error.
      started[fault].catch(() => undefined);
    }
    if (progress >= 0.75) await started[fault];
  };
  return runCounterLoad({ ...options, beforeRequest });
}
