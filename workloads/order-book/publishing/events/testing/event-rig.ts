import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import type { Exchange } from '../../../exchange/exchange.ts';
import { createBrokerOf } from '../../create-broker.ts';
import { SharedProgress } from '../../shared-progress.ts';
import { waitFor } from '../../testing/rig.ts';
import { restoreView } from '../../trade-message.ts';
import { createChunkDecoder } from '../chunk.ts';
import { EventFileReader } from '../event-file.ts';
import { EventOutbox } from '../event-outbox.ts';
import { EventPublisher } from '../event-publisher.ts';
import { openEventSession } from '../event-stream.ts';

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
    const { markets, lastRestore, sequence } = this.exchange;
    const source = new SharedProgress();
    this.outbox.flush();
    source.setWritten(sequence);
    source.setConfirmedMs(timeMs);
    const errors: Error[] = [];
    let isConnected = false;
    const publisher = new EventPublisher({
      clock: systemClock,
      broker: createBrokerOf(openEventSession, { url, subject, replicas: 1, maxBytes, maxTrades: 0 }),
      reader: new EventFileReader(this.directory),
      source,
      decode: createChunkDecoder(
        Array.from(markets.values(), ({ config }) => config),
        `${lastRestore?.sequence ?? 0}`,
      ),
      symbols: [...markets.keys()],
      lastRestore: restoreView(lastRestore),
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
