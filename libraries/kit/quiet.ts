import { type Clock, pause } from '@sluice/runtime/clock';

const CHECK_MS = 50;

/**
 * Resolves when the count of `requests` has not changed for `quietMs`, and after `maxMs` at the latest. Silence is
 * counted in checks instead of elapsed time, because a process that stalls has not yet read what arrived meanwhile.
 */
export async function untilQuiet(clock: Clock, requests: () => number, quietMs: number, maxMs: number): Promise<void> {
  const endMs = clock.monotonic() + maxMs;
  for (let silentMs = 0; silentMs < quietMs && clock.monotonic() < endMs;) {
    const before = requests();
    await pause(clock, CHECK_MS);
    silentMs = requests() === before ? silentMs + CHECK_MS : 0;
  }
}
