import type { Clock } from '@sluice/runtime/clock';
import type { CommandLog } from '../../log/command-log.ts';
import { SharedProgress } from '../shared-progress.ts';
import { EventOutbox } from './event-outbox.ts';

export interface EventPublicationOptions {
  readonly clock: Clock;
  readonly directory: string;
  readonly maxOutboxBytes: number;
  readonly keepBytes: number;
}

const MAX_FILE_BYTES = 8 << 20;
/** How often the leader confirms to consumers that the stream is current. */
const HEARTBEAT_MS = 2_000;

/** The main thread's part of publishing account events. */
export class EventPublication {
  readonly outbox: EventOutbox;
  /** Counts commands. */
  readonly progress = new SharedProgress();
  private readonly clock: Clock;
  private cancelHeartbeat: (() => void) | undefined;

  constructor({ clock, directory, maxOutboxBytes, keepBytes }: EventPublicationOptions) {
    this.clock = clock;
    // The backlog is measured in whole files, so they must be much smaller than its limit.
    const fileBytes = Math.min(MAX_FILE_BYTES, maxOutboxBytes / 8);
    this.outbox = new EventOutbox({ directory, keepBytes, fileBytes });
  }

  /** The size of the events that wait for the broker. */
  get backlogBytes(): number {
    return this.outbox.bytesAfter(this.progress.acknowledged() + 1);
  }

  flush(): void {
    this.outbox.flush();
    this.progress.setWritten(this.outbox.written);
  }

  /** Starts the heartbeat, which also retries a write to a full disk. */
  start(log: Pick<CommandLog, 'barrier'>): void {
    this.cancelHeartbeat = this.clock.setTimer(HEARTBEAT_MS, () => this.start(log));
    this.flush();
    // A member that was deposed in the meantime has nothing to confirm.
    if (!this.progress.isStandby()) this.confirm(log).catch(() => undefined);
  }

  stop(): void {
    this.cancelHeartbeat?.();
    this.cancelHeartbeat = undefined;
  }

  private async confirm(log: Pick<CommandLog, 'barrier'>): Promise<void> {
    const timeMs = this.clock.now();
    await log.barrier?.();
    if (this.cancelHeartbeat === undefined) return;
    this.flush();
    if (this.outbox.pendingBytes === 0 && this.outbox.failure === undefined) this.progress.setConfirmedMs(timeMs);
  }
}
