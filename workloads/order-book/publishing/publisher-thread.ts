import { parentPort, workerData } from 'node:worker_threads';
import { systemClock as clock } from '@sluice/runtime/clock';
import { EventFeed } from './events/event-feed.ts';
import { readHandover } from './handover-record.ts';
import type { FromThread, ThreadData } from './publication.ts';
import { Publisher } from './publisher.ts';
import { createBrokerWithFiles } from './secret-files.ts';
import { SharedProgress } from './shared-progress.ts';
import { TradeFeed } from './trade-feed.ts';
import { createTradeView, restoreView } from './trade-message.ts';

/** The publishers run in their own thread so that broker clients and JSON encoding do not delay order processing. */
const { directory, symbols, lastRestore, skippedTrades, target, streams } = workerData as ThreadData;
const port = parentPort;
if (port === null) throw new Error('the trade publisher must run in a worker thread');
const post = (message: FromThread): void => port.postMessage(message);
const publishers = streams.map(({ name: stream, subject, memory }) => {
  const broker = createBrokerWithFiles(stream, { ...target, subject });
  const source = new SharedProgress(memory);
  const options = { clock, directory, source, description: broker.description };
  const feed =
    stream === 'trades'
      ? new TradeFeed({ ...options, skippedTrades, view: createTradeView(symbols, lastRestore) })
      : new EventFeed({ ...options, symbols, lastRestore: restoreView(lastRestore) });
  return new Publisher({
    clock,
    broker,
    source,
    feed,
    readHandover: () => readHandover(directory),
    onState: (state) => {
      if (state.state !== 'waiting') post({ ...state, kind: state.state, stream });
      else post({ kind: 'waiting', stream, code: state.error.code, errorMessage: state.error.message });
    },
    onLost: (count) => post({ kind: 'lost', stream, count }),
    onSkip: ({ after, through }) => post({ kind: 'skipped', stream, after, through }),
  });
});
port.once('message', async (drainMs: number) => {
  await Promise.all(publishers.map((publisher) => publisher.stop(drainMs)));
  port.close();
});
