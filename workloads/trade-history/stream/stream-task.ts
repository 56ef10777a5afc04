import type { Clock } from '@sluice/runtime/clock';
import { brokerKind } from '../../order-book/publishing/broker-url.ts';
import { type Endpoint, firstUrlOf } from '../connections/endpoint.ts';
import { Redis } from '../connections/redis.ts';
import type { Database } from '../store/database.ts';
import type { AcceptedGaps } from '../store/gaps.ts';
import { appendTrades } from '../store/trades.ts';
import type { Task } from '../task.ts';
import { openJetStream } from './jetstream.ts';
import type { OpenStream, StreamReader } from './reader.ts';
import { openRedisStream } from './redis-stream.ts';

export function streamAt(endpoint: Endpoint, subject: string, clock: Clock): OpenStream {
  if (brokerKind(firstUrlOf(endpoint)) === 'nats') return (number) => openJetStream(endpoint, subject, number);
  const redis = new Redis(endpoint, clock);
  return (number) => openRedisStream(redis, subject, number);
}

/** Copies the published trades to the database. */
export class StreamTask implements Task {
  readonly name = 'stream';
  readonly idleMs = 250;
  private readonly database: Database;
  private readonly open: OpenStream;
  private readonly accepted: AcceptedGaps;
  private reader: StreamReader | undefined;
  private delivered = 0;

  constructor(database: Database, open: OpenStream, accepted: AcceptedGaps) {
    this.database = database;
    this.open = open;
    this.accepted = accepted;
  }

  async step(): Promise<boolean> {
    try {
      const { last_trade } = await this.database.state();
      // A failover or a restore of the database has lost commits.
      if (last_trade < this.delivered) await this.close();
      this.reader ??= await this.open(last_trade);
      const { trades, hasMore } = await this.reader.read();
      if (trades.length > 0)
        await this.database.update((query, state) => appendTrades(query, state, trades, this.accepted));
      this.delivered = trades.at(-1)?.id ?? this.delivered;
      return hasMore;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    const { reader } = this;
    this.reader = undefined;
    this.delivered = 0;
    await reader?.close();
  }
}
