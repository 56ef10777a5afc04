import type { Clock } from '@sluice/runtime/clock';
import type { CommandLog } from '../../log/command-log.ts';
import type { EventOutbox } from './event-outbox.ts';

const HEARTBEAT_MS = 2_000;

/**
 * Makes the leader confirm to consumers that the stream is current, and retries a write to a full disk. Returns a
 * function that stops it.
 */
export function startHeartbeat(clock: Clock, outbox: EventOutbox, log: Pick<CommandLog, 'barrier'>): () => void {
  let cancel: (() => void) | undefined;
  const confirm = async (timeMs: number): Promise<void> => {
    await log.barrier?.();
    if (cancel === undefined) return;
    outbox.flush();
    if (outbox.pendingBytes === 0 && outbox.failure === undefined) outbox.progress.setConfirmedMs(timeMs);
  };
  const beat = (): void => {
    cancel = clock.setTimer(HEARTBEAT_MS, beat);
    outbox.flush();
    // A member that was deposed in the meantime has nothing to confirm.
    if (!outbox.progress.isStandby()) confirm(clock.now()).catch(() => undefined);
  };
  beat();
  return () => {
    cancel?.();
    cancel = undefined;
  };
}
