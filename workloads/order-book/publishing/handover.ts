import type { Broker, Connection } from './broker.ts';
import { type EventBatch, formatPosition } from './events/account-event.ts';
import type { EventSession } from './events/event-stream.ts';
import { type Handover, readHandover } from './handover-record.ts';
import type { RestoreView } from './trade-message.ts';

// When each site has its own subjects, a site that is promoted again finds its streams where it left them. What lies in
// between is in the other site's streams, and was never in this outbox. A stream skips that range only if it ends exactly
// where this site was demoted. Any other end is that of a shared stream or shows a loss, and the publisher judges it.
//
// Only the member that restored the data has the handover record. It stores the skip in the broker even while it is a
// follower, so that any leader can continue from there.

export interface HandoverOptions {
  /** The data directory of the book. */
  readonly directory: string;
  /** Called with the former and the new end of the stream, in trades or commands. */
  readonly onSkip: (after: number, through: number) => void;
}

/** Returns a broker whose stream of trades has skipped those of the other site. */
export function tradesAfterHandover(broker: Broker, { directory, onSkip }: HandoverOptions): Broker {
  return skipping(broker, directory, async (session, { demoted, promoted }) => {
    // An empty stream starts with the first trade of the outbox anyway.
    if (session.lastNumber === 0) return false;
    if (session.lastNumber !== demoted.trades || promoted.trades <= demoted.trades) return false;
    await session.skipThrough(promoted.trades);
    onSkip(demoted.trades, promoted.trades);
    return true;
  });
}

/** Returns a broker whose stream of account events has skipped the commands of the other site. */
export function eventsAfterHandover(
  broker: Broker<EventSession>,
  { directory, onSkip, lastRestore }: HandoverOptions & { readonly lastRestore: RestoreView | undefined },
): Broker<EventSession> {
  return skipping(broker, directory, async (session, { demoted, promoted }) => {
    const { last } = session;
    const positionAfter = (sequence: number): string => formatPosition({ sequence, index: 0 });
    if (last?.through !== positionAfter(demoted.sequence) || promoted.sequence <= demoted.sequence) return false;
    const through = positionAfter(promoted.sequence);
    // `after` is later than the previous `through`, which shows consumers that this stream lacks the commands in between.
    const batch: EventBatch = { after: through, through, time: last.time, lastRestore, events: [] };
    await session.append(JSON.stringify(batch), promoted.sequence);
    onSkip(demoted.sequence, promoted.sequence);
    return true;
  });
}

/** `skip` resolves to whether it has changed the stream, whose end a new session must then read. */
function skipping<Session extends Connection>(
  broker: Broker<Session>,
  directory: string,
  skip: (session: Session, handover: Handover) => Promise<boolean>,
): Broker<Session> {
  return {
    ...broker,
    connect: async (signal) => {
      const handover = await readHandover(directory);
      const session = await broker.connect(signal);
      if (handover === undefined) return session;
      const abort = (): void => void session.close();
      signal.addEventListener('abort', abort);
      let isUnchanged = false;
      try {
        isUnchanged = !(await skip(session, handover));
      } finally {
        signal.removeEventListener('abort', abort);
        if (!isUnchanged) await session.close();
      }
      return isUnchanged ? session : broker.connect(signal);
    },
  };
}
