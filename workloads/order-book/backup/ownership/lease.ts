import { DEFAULT_FENCE_TIMEOUT_SECONDS } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Archive, FenceState } from '../archive.ts';

/** Added to the writer's timeout for the commands that it has in flight, and for clocks that run at different rates. */
const IN_FLIGHT_MS = 5_000;
const CLOCK_RATE = 1.1;
/** Covers three renewals of a writer that has turned its timeout off. */
const UNLIMITED_SECONDS = 25;

/** Tells a successor, by its own clock, when the writer of some histories has stopped accepting commands. */
export class LeaseWatch {
  private readonly clock: Clock;
  private seen: { readonly state: string; readonly sinceMs: number } | undefined;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Call it after each read of the histories. The backups in `newest` show whether a writer without a lease runs. */
  async observe(histories: readonly FenceState[], newest: Archive): Promise<'renewed' | 'held' | 'expired'> {
    const lastBackupMs = await newest.lastBackupMs();
    const timeouts = histories.flatMap(({ timeoutSeconds }) => timeoutSeconds ?? []);
    const renewals = histories.map(({ entry: { folder, lease }, holder, timeoutSeconds }, index) => {
      if (timeoutSeconds === undefined) return [folder, index === histories.length - 1 && lastBackupMs];
      // A writer of release 1.0 renews by reading, so its timeout starts with the fence.
      return lease === undefined ? [folder, lastBackupMs, holder] : [folder, lease.renewedMs, timeoutSeconds];
    });
    const state = JSON.stringify(renewals);
    const isRenewed = this.seen !== undefined && this.seen.state !== state;
    if (this.seen?.state !== state) this.seen = { state, sinceMs: this.clock.monotonic() };
    if (isRenewed) return 'renewed';
    let silentMs = this.clock.monotonic() - this.seen.sinceMs;
    // Waiting guarantees nothing about a writer without a timeout, so the age of its backups is enough. It is still needed
    // for the first backups to appear, or for a successor to write a lost record again.
    const last = histories.at(-1);
    const isKnown = lastBackupMs > 0 && last?.archive.path === newest.path && !last.mayHaveContinued;
    if (timeouts.length === 0 && isKnown) silentMs = Math.max(silentMs, this.clock.now() - lastBackupMs);
    const seconds = timeouts.length === 0 ? DEFAULT_FENCE_TIMEOUT_SECONDS : Math.max(UNLIMITED_SECONDS, ...timeouts);
    return silentMs >= CLOCK_RATE * 1_000 * seconds + IN_FLIGHT_MS ? 'expired' : 'held';
  }
}
