import { randomBytes } from 'node:crypto';
import type { Clock } from '@sluice/runtime/clock';

// A forwarded command can arrive long after its sender has given up, because the kernel keeps retransmitting it. It
// therefore carries a deadline on the monotonic clock of the member that executes it, so the members' clocks need not
// agree. A time has the form `<process ID>:<milliseconds>`.

/** On a request from another member: its deadline. On the rejection of such a request: the current time. */
export const DEADLINE_HEADER = 'sluice-deadline';

/** The clock of this process, which judges the deadlines of the commands that other members forward to it. */
export class OwnClock {
  private readonly clock: Clock;
  private readonly prefix = `${randomBytes(6).toString('base64url')}:`;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  read(): string {
    return this.prefix + Math.floor(this.clock.monotonic());
  }

  /** A missing deadline, or one on another clock, counts as expired. */
  hasExpired(deadline: unknown): boolean {
    const isOwn = typeof deadline === 'string' && deadline.startsWith(this.prefix);
    return !(isOwn && this.clock.monotonic() <= Number(deadline.slice(this.prefix.length)));
  }
}

/** What this process knows about the clock of another member. */
export class PeerClock {
  private readonly clock: Clock;
  private last: { readonly process: string; readonly offsetMs: number } | undefined;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** `time` was read before it arrived, so a delay can only make a deadline earlier. */
  observe(time: unknown): void {
    const [process, ms] = typeof time === 'string' ? time.split(':') : [];
    if (process !== undefined) this.last = { process, offsetMs: Number(ms) - this.clock.monotonic() };
  }

  /** Converts a time on this process's clock. The member rejects the first command, and reports its time with that. */
  deadline(untilMs: number): string {
    const { last } = this;
    return last === undefined ? 'unknown' : `${last.process}:${Math.floor(untilMs + last.offsetMs)}`;
  }
}
