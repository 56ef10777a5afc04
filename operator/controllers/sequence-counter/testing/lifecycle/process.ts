import type { Clock, Random } from '@sluice/runtime/clock';

/** The clock of one process. Its timers stop when it exits, so code that awaits one never continues. */
export class Process implements Clock {
  hasExited = false;
  private readonly clock: Clock;
  private readonly random: Random;

  constructor(clock: Clock, random: Random) {
    this.clock = clock;
    this.random = random;
  }

  now(): number {
    return this.clock.now();
  }

  monotonic(): number {
    return this.clock.monotonic();
  }

  setTimer(ms: number, fn: () => void): () => void {
    return this.clock.setTimer(ms, () => {
      if (!this.hasExited) fn();
    });
  }

  /** Waits for the one-way latency of the network, which is occasionally long enough to reorder calls. */
  travel(): Promise<void> {
    const longestMs = this.random() < 0.03 ? 120 : 6;
    return new Promise((resolve) => this.setTimer(0.2 + this.random() * longestMs, resolve));
  }

  /** Runs `call` on a server, between the latencies of the request and the response. */
  async roundTrip<T>(call: () => T | Promise<T>): Promise<T> {
    await this.travel();
    const result = await call();
    await this.travel();
    return result;
  }
}
