import { createLogger } from '@sluice/runtime/telemetry';
import { disk } from '../../../workloads/order-book/log/journal/disk.ts';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';
import { Store } from '../../../workloads/order-book/log/store.ts';
import { submitRecords } from '../../../workloads/order-book/log/testing/submit-records.ts';
import { Outbox } from '../../../workloads/order-book/publishing/outbox.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { type Input, inputsThrough, orderAfterSnapshot, type Stage } from './book-commands.ts';

/**
 * Writes the data directory of a single-member order book: journal, snapshot and outbox.
 * The first run shuts down cleanly and leaves a snapshot. The files are copied during the second run, as after a crash.
 */
export async function writeDataDirectory(directory: string, stage: Stage, more: readonly Input[] = []): Promise<Files> {
  await runBook(directory, [...inputsThrough(stage), ...more]);
  const files = await runBook(directory, [orderAfterSnapshot]);
  // The lock and the spare journal segment hold no data.
  return new Map([...files].filter(([path]) => /^(journal|snapshot|trades)-\d+\./.test(path)));
}

/** Runs an order book on `inputs` in `directory`, and resolves to its files as they were before it shut down. */
async function runBook(directory: string, inputs: readonly Input[]): Promise<Files> {
  // `segmentBytes` fits two trades per outbox file, so that the fixture has several files.
  const outbox = new Outbox({ disk, directory, segmentBytes: 96, keepBytes: 0, pause: async () => undefined });
  const store = await Store.start({
    directory,
    log: createLogger('fixture', 'silent'),
    segmentBytes: 65_536,
    // Passing a `disk` explicitly keeps the journal from starting a thread.
    disk,
    listeners: (exchange) => [outbox.listen(exchange)],
    beforeSnapshot: () => outbox.sync(),
  });
  await outbox.open();
  const sequencer = new Sequencer({ exchange: store.exchange, log: store.log, maxPending: 100 });
  for (const input of inputs) {
    if (input.kind === 'records') await submitRecords(sequencer, input.bytes, input.timeMs);
    else await sequencer.submit(input);
  }
  await sequencer.stop();
  await outbox.sync();
  const files = await readDirectory(directory);
  await store.close();
  await outbox.close();
  return files;
}
