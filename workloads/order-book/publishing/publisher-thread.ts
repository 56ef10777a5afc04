import { parentPort, workerData } from 'node:worker_threads';
import { systemClock } from '@sluice/runtime/clock';
import { OutboxReader } from './outbox-reader.ts';
import type { FromThread, ThreadData } from './publication.ts';
import { Publisher } from './publisher.ts';
import { createBrokerWithFiles } from './secret-files.ts';
import { SharedProgress } from './shared-progress.ts';
import { createTradeView } from './trade-message.ts';

/** The publisher runs in its own thread so that broker clients and JSON encoding do not delay order processing. */
const { directory, symbols, lastRestore, memory, target } = workerData as ThreadData;
const port = parentPort;
if (port === null) throw new Error('the trade publisher must run in a worker thread');
const post = (message: FromThread): void => port.postMessage(message);
const progress = new SharedProgress(memory);
const publisher = new Publisher({
  clock: systemClock,
  broker: createBrokerWithFiles(target),
  directory,
  reader: new OutboxReader(directory),
  source: progress,
  view: createTradeView(symbols, lastRestore),
  onAcknowledged: (number) => progress.setAcknowledged(number),
  onState: (state) => {
    if (state.state === 'waiting') post({ kind: 'waiting', code: state.error.code, errorMessage: state.error.message });
    else post({ kind: state.state });
  },
  onTradesLost: (trades) => post({ kind: 'forgotten', trades }),
});
port.once('message', async (drainMs: number) => {
  await publisher.stop(drainMs);
  port.close();
});
