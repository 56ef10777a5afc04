import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, systemClock } from '@sluice/runtime/clock';
import type { Broker, StreamName } from '../broker.ts';
import { type BrokerTarget, createBroker } from '../create-broker.ts';
import { Publisher, type PublisherState } from '../publisher.ts';
import { eventSource, type Source, type SourceOptions, tradeSource } from './sources.ts';

export interface BookOptions extends Partial<SourceOptions>, Partial<BrokerTarget> {
  readonly url: string;
  readonly subject: string;
  readonly content?: StreamName;
  /** The number of trades that journal replay produces. */
  readonly trades?: number;
}

/** The publishing components of an order book, driven by synthetic trades, or by one account event in place of each. */
export class BookRig {
  readonly directory: string;
  readonly broker: Broker;
  readonly states: PublisherState[] = [];
  forgotten = 0;
  /** The number of the last trade. */
  queued: number;
  private readonly source: Source;
  private publisher: Publisher | undefined;

  constructor(options: BookOptions) {
    const { content = 'trades', snapshot = 0, trades = 0 } = options;
    const { directory = mkdtempSync(join(tmpdir(), 'sluice-outbox-')) } = options;
    this.directory = directory;
    this.broker = createBroker({ replicas: 1, maxBytes: 1 << 28, maxTrades: 1e7, ...options }, content);
    const defaults = { keepBytes: 1 << 20, segmentBytes: 48 * 100, world: 0, description: this.broker.description };
    this.source = (content === 'trades' ? tradeSource : eventSource)({ ...defaults, ...options, directory, snapshot });
    this.queued = snapshot;
    this.add(trades);
  }

  /** Opens the outbox and starts the publisher. */
  async start({ isStandby = false } = {}): Promise<this> {
    const { outbox, feed } = this.source;
    await outbox.open();
    outbox.progress.setStandby(isStandby);
    this.publisher = new Publisher({
      clock: systemClock,
      broker: this.broker,
      feed,
      source: outbox.progress,
      onState: (state) => this.states.push(state),
      onLost: (count) => {
        this.forgotten += count;
      },
    });
    return this;
  }

  /** Generates `count` trades as one group commit. */
  async trade(count: number): Promise<void> {
    const { outbox } = this.source;
    this.add(count);
    outbox.flush();
    await outbox.trim(outbox.progress.acknowledged());
  }

  get acknowledged(): number {
    return this.source.outbox.progress.acknowledged() - this.source.base;
  }

  /** The message of the error that currently prevents publishing, or an empty string. */
  get problem(): string {
    const last = this.states.at(-1);
    return last?.state === 'waiting' ? last.error.message : '';
  }

  /** The codes of all publisher states so far, in order, without consecutive duplicates. */
  get codes(): string[] {
    const codes = this.states.map((state) => (state.state === 'waiting' ? state.error.code : 'ok'));
    return codes.filter((code, index) => code !== codes[index - 1]);
  }

  /** Resolves when the broker has acknowledged every trade. */
  async published(): Promise<void> {
    await waitFor(
      'every trade to be acknowledged',
      () => this.acknowledged === this.queued,
      () => [...this.codes, this.problem],
    );
  }

  /** Stops without draining, to approximate a crash. Appends in flight may still reach the broker. */
  async abandon(): Promise<void> {
    await this.publisher?.stop(0);
    await this.source.outbox.close();
  }

  async remove(): Promise<void> {
    await this.abandon();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private add(count: number): void {
    for (let added = 0; added < count; added++) this.source.add(++this.queued);
  }
}

export async function waitFor(what: string, isSo: () => boolean, detail: () => unknown = () => ''): Promise<void> {
  await eventually(what, { limitMs: 30_000, everyMs: 5 }, () => {
    if (isSo()) return true;
    throw new Error(JSON.stringify(detail()));
  });
}
