import { parentPort, workerData } from 'node:worker_threads';
import { systemClock as clock } from '@sluice/runtime/clock';
import { openTradeSession } from './create-broker.ts';
import { createChunkDecoder } from './events/chunk.ts';
import { EventFileReader } from './events/event-file.ts';
import { EventPublisher } from './events/event-publisher.ts';
import { openEventSession } from './events/event-stream.ts';
import { eventsAfterHandover, tradesAfterHandover } from './handover.ts';
import { OutboxReader } from './outbox-reader.ts';
import type { FromThread, StreamName, ThreadData } from './publication.ts';
import { Publisher } from './publisher.ts';
import type { PublisherState } from './publisher-loop.ts';
import { createBrokerWithFiles } from './secret-files.ts';
import { SharedProgress } from './shared-progress.ts';
import { createTradeView, restoreView } from './trade-message.ts';

/** The publishers run in their own thread so that broker clients and JSON encoding do not delay order processing. */
const { directory, symbols, lastRestore, memory, target, events } = workerData as ThreadData;
const port = parentPort;
if (port === null) throw new Error('the trade publisher must run in a worker thread');
const post = (message: FromThread): void => port.postMessage(message);
const reportOf = (stream: StreamName) => (state: PublisherState) => {
  if (state.state !== 'waiting') post({ kind: state.state, stream });
  else post({ kind: 'waiting', stream, code: state.error.code, errorMessage: state.error.message });
};
const onSkip = (stream: StreamName) => (after: number, through: number) =>
  post({ kind: 'skipped', stream, after, through });
const progress = new SharedProgress(memory);
const publisher = new Publisher({
  clock,
  broker: tradesAfterHandover(createBrokerWithFiles(openTradeSession, target), { directory, onSkip: onSkip('trades') }),
  directory,
  reader: new OutboxReader(directory),
  source: progress,
  view: createTradeView(symbols, lastRestore),
  onAcknowledged: (number) => progress.setAcknowledged(number),
  onState: reportOf('trades'),
  onTradesLost: (trades) => post({ kind: 'forgotten', trades }),
});
const eventPublisher =
  events &&
  new EventPublisher({
    clock,
    broker: eventsAfterHandover(createBrokerWithFiles(openEventSession, { ...target, subject: events.subject }), {
      directory,
      lastRestore: restoreView(lastRestore),
      onSkip: onSkip('account events'),
    }),
    reader: new EventFileReader(directory),
    source: new SharedProgress(events.memory),
    decode: createChunkDecoder(symbols, `${lastRestore?.sequence ?? 0}`),
    symbols: symbols.map(({ name }) => name),
    lastRestore: restoreView(lastRestore),
    onState: reportOf('account events'),
  });
port.once('message', async (drainMs: number) => {
  await Promise.all([publisher.stop(drainMs), eventPublisher?.stop(drainMs)]);
  port.close();
});
