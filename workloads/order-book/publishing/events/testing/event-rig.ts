import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import type { Exchange } from '../../../exchange/exchange.ts';
import { createBroker } from '../../create-broker.ts';
import { Publisher } from '../../publisher.ts';
import { waitFor } from '../../testing/rig.ts';
import { restoreView } from '../../trade-message.ts';
import { EventFeed } from '../event-feed.ts';
import { EventOutbox } from '../event-outbox.ts';

export interface EventTarget {
  readonly url: string;
  readonly subject: string;
  readonly maxBytes?: number;
}

/** Records the account events of an exchange from its current state on, and publishes them on request. */
export class EventRig {
  readonly directory = mkdtempSync(join(tmpdir(), 'sluice-events-'));
  readonly outbox = new EventOutbox({ directory: this.directory, fileBytes: 4_096, keepBytes: 0 });
  private readonly exchange: Exchange;

  constructor(exchange: Exchange) {
    this.exchange = exchange;
    exchange.listeners.push(this.outbox.listen(exchange));
  }

  /** Runs a publisher until the stream is current as of `timeMs`. Rejects with its first error. */
  async publish({ url, subject, maxBytes = 1 << 28 }: EventTarget, timeMs = 1): Promise<void> {
    const { markets, lastRestore } = this.exchange;
    const source = this.outbox.progress;
    this.outbox.flush();
    source.setConfirmedMs(timeMs);
    const errors: Error[] = [];
    let isConnected = false;
    const broker = createBroker({ url, subject, replicas: 1, maxBytes, maxTrades: 0 }, 'account events');
    const symbols = Array.from(markets.values(), ({ config }) => config);
    const options = { clock: systemClock, source, directory: this.directory, description: broker.description };
    const publisher = new Publisher({
      ...options,
      broker,
      feed: new EventFeed({ ...options, symbols, lastRestore: restoreView(lastRestore) }),
      onState: (state) => {
        if (state.state === 'waiting') errors.push(state.error);
        isConnected = true;
      },
    });
    await waitFor('the publisher has connected', () => isConnected);
    await publisher.stop(60_000);
    if (errors.length > 0) throw errors[0];
  }

  remove(): void {
    this.outbox.close();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
