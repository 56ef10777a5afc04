import { type Archive, BackupEventReader } from '@sluice/order-book/backups';
import { parseBatch, parsePosition, parseTrade } from '@sluice/order-book/streams';
import type { Clock } from '@sluice/runtime/clock';
import type { Endpoint } from '../connections/endpoint.ts';
import { openStream } from '../stream/open-stream.ts';
import type { StreamedTrade } from './append.ts';
import { tradeRowOf } from './rows.ts';
import type { EventSource, OpenReader } from './source.ts';

/** Events accumulate for this long after a transaction, which costs as much as dozens of them. */
const BATCH_MS = 5;
/** Five heartbeats of the order book. */
const MAX_STREAM_LAG_MS = 10_000;
/** The lag at which the order book itself reports that its backups are behind. */
const MAX_BACKUP_LAG_MS = 40_000;

export function eventStream(endpoint: Endpoint, subject: string, clock: Clock): EventSource {
  const open = openStream(endpoint, subject, clock, {
    name: 'a batch of account events',
    entriesPerRead: 16,
    parse: (text) => {
      const batch = parseBatch(text);
      return batch && [batch];
    },
    startOf: ({ after }) => {
      const { sequence, index } = parsePosition(after);
      return sequence + Math.sign(index);
    },
  });
  return { name: 'events', idleMs: BATCH_MS, maxLagMs: MAX_STREAM_LAG_MS, open };
}

/** `openArchive` receives the UID of the backup history that was read last. */
export function backups(openArchive: (uid: string | undefined) => Promise<Archive>): EventSource {
  let uid: string | null = null;
  return {
    name: 'backups',
    idleMs: 2_000,
    maxLagMs: MAX_BACKUP_LAG_MS,
    identity: () => ({ backup_uid: uid }),
    open: async (from, { backup_uid }) => {
      const archive = await openArchive(backup_uid ?? undefined);
      const reader = await BackupEventReader.open(archive, from);
      uid = archive.history;
      return { read: () => reader.read().then(({ batches, hasMore }) => ({ items: batches, hasMore })) };
    },
  };
}

export function tradeStream(endpoint: Endpoint, subject: string, clock: Clock): OpenReader<StreamedTrade> {
  return openStream(endpoint, subject, clock, {
    name: 'a trade',
    entriesPerRead: 5_000,
    parse: parseTrades,
    startOf: ({ row }) => row.id,
  });
}

/** Parses a JetStream batch or a single Redis entry. */
function parseTrades(text: string): StreamedTrade[] | undefined {
  try {
    const message = JSON.parse(text);
    const trades = ((message.trades ?? [message]) as unknown[]).map(parseTrade);
    if (!trades.every((trade) => trade !== undefined)) return undefined;
    return trades.map((trade) => ({ row: tradeRowOf(trade), timeline: Number(trade.lastRestore?.sequence ?? 0) }));
  } catch {
    return undefined;
  }
}
