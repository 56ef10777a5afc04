import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { createClient } from '@redis/client';
import { withPartition } from '../../../workloads/order-book/publishing/testing/kafka-client.ts';
import { type PublishedTrade, parseTrade } from '../../../workloads/order-book/publishing/trade-message.ts';

const PAUSE_MS = 50;
const PAGE = 1_000;

/** Reads the next trades in stream order from the last position, on one connection. */
type Pull = () => Promise<unknown[]>;

/**
 * A reference consumer. It follows the stream across reconnects and tracks the number of the last trade that it
 * processed. It accepts the next number, skips a lower number with identical content, and records anything else as a
 * fault.
 */
export class LiveConsumer {
  readonly trades: PublishedTrade[] = [];
  /** Violations: a gap, or a different trade with a number that was already used. */
  readonly faults: string[] = [];
  /** Number of redelivered trades that were skipped. */
  repeated = 0;
  private readonly url: string;
  private readonly subject: string;
  private readonly running: Promise<void>;
  private stopped = false;

  constructor(url: string, subject: string) {
    this.url = url;
    this.subject = subject;
    this.running = this.run();
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.running;
  }

  private async run(): Promise<void> {
    // The stream position survives reconnects, as in any consumer.
    const position = { next: 1, id: '0-0', offset: 0 };
    while (!this.stopped) {
      try {
        if (this.url.startsWith('nats')) await this.followJetStream(position);
        else if (this.url.startsWith('kafka')) await this.followKafka(position);
        else await this.followRedis(position);
      } catch {
        // The broker is unavailable, or the stream does not exist yet.
      }
      await pause();
    }
  }

  private async followJetStream(position: { next: number }): Promise<void> {
    const connection = await connect({ servers: this.url, reconnect: false, timeout: 2_000 });
    try {
      const manager = await jetstreamManager(connection, { timeout: 2_000 });
      const name = await manager.streams.find(this.subject);
      await this.follow(async () => {
        const { last_seq: last } = (await manager.streams.info(name)).state;
        // The broker has lost messages, so read its stream from the start.
        if (last < position.next - 1) position.next = 1;
        const found: unknown[] = [];
        let next = position.next;
        for (; next <= last && found.length < PAGE; next++) {
          const message = await manager.streams.getMessage(name, { seq: next });
          if (message !== null) found.push(...(message.json() as { trades: unknown[] }).trades);
        }
        // Advance only after the whole page is read, because a connection lost midway returns no trades.
        position.next = next;
        return found;
      });
    } finally {
      await connection.close();
    }
  }

  private async followRedis(position: { id: string }): Promise<void> {
    const client = createClient({ url: this.url, socket: { reconnectStrategy: false, connectTimeout: 2_000 } });
    client.on('error', () => undefined);
    await client.connect();
    try {
      await this.follow(async () => {
        const reply = await client.sendCommand(['XRANGE', this.subject, `(${position.id}`, '+', 'COUNT', String(PAGE)]);
        const entries = reply as unknown as [string, string[]][];
        position.id = entries.at(-1)?.[0] ?? position.id;
        return entries.map(([, [, text]]) => JSON.parse(String(text)) as unknown);
      });
    } finally {
      client.destroy();
    }
  }

  private followKafka(position: { offset: number }): Promise<void> {
    return withPartition(this.url, this.subject, (partition) =>
      this.follow(async () => {
        const { records, next } = await partition.read(position.offset);
        position.offset = next;
        return records.flatMap(({ text }) => (JSON.parse(text) as { trades: unknown[] }).trades);
      }),
    );
  }

  private async follow(pull: Pull): Promise<void> {
    while (!this.stopped) {
      const found = await pull();
      for (const value of found) this.take(parseTrade(value));
      if (found.length === 0) await pause();
    }
  }

  private take(trade: PublishedTrade | undefined): void {
    if (trade === undefined) {
      this.faults.push('the consumer received a message that is not a trade');
      return;
    }
    const index = Number(trade.number) - 1;
    const known = this.trades[index];
    if (known === undefined && index === this.trades.length) this.trades.push(trade);
    else if (known === undefined) this.faults.push(`trade ${this.trades.length + 1} is missing before ${trade.number}`);
    else if (JSON.stringify(known) === JSON.stringify(trade)) this.repeated++;
    else this.faults.push(`trade ${trade.number} was redelivered with different content`);
  }
}

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}
