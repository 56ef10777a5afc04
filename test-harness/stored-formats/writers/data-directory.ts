import type * as Telemetry from '@sluice/runtime/telemetry';
import type * as Commands from '../../../workloads/order-book/exchange/command.ts';
import type * as Disks from '../../../workloads/order-book/log/journal/disk.ts';
import type * as Sequencers from '../../../workloads/order-book/log/sequencer.ts';
import type { Store } from '../../../workloads/order-book/log/store.ts';
import { submitRecords } from '../../../workloads/order-book/log/testing/submit-records.ts';
import type * as Outboxes from '../../../workloads/order-book/publishing/outbox.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { type Input, inputsThrough, orderAfterSnapshot, type Stage } from './book-commands.ts';

const BOOK = 'workloads/order-book';
const OUTBOX_PATHS = [`${BOOK}/publishing/outbox.ts`, `${BOOK}/publisher/outbox.ts`];

/** The store module of any commit. `Store.start` was called `Store.open` in early commits. */
interface Stores {
  readonly Store: { readonly start?: typeof Store.start; readonly open: typeof Store.start };
}

/**
 * Writes the data directory of a single-member order book: journal, snapshot and, if the commit has one, outbox.
 * The first run shuts down cleanly and leaves a snapshot. The files are copied during the second run, as after a crash.
 */
export async function writeDataDirectory(
  tree: SourceTree,
  directory: string,
  stage: Stage,
  more: readonly Input[] = [],
): Promise<Files> {
  await runBook(tree, directory, [...inputsThrough(stage), ...more]);
  const files = await runBook(tree, directory, [orderAfterSnapshot]);
  // The lock and the spare journal segment hold no data.
  return new Map([...files].filter(([path]) => /^(journal|snapshot|trades)-\d+\./.test(path)));
}

/** Runs an order book on `inputs` in `directory`, and resolves to its files as they were before it shut down. */
async function runBook(tree: SourceTree, directory: string, inputs: readonly Input[]): Promise<Files> {
  const { createLogger } = await tree.load<typeof Telemetry>('operator/runtime/telemetry/index.ts');
  const { Store } = await tree.load<Stores>(`${BOOK}/log/store.ts`, `${BOOK}/exchange/store.ts`);
  const { Sequencer } = await tree.load<typeof Sequencers>(`${BOOK}/log/sequencer.ts`, `${BOOK}/exchange/sequencer.ts`);
  const { disk } = await tree.load<typeof Disks>(`${BOOK}/log/journal/disk.ts`, `${BOOK}/journal/disk.ts`);
  const outbox = await createOutbox(tree, disk, directory);
  const store = await (Store.start ?? Store.open)({
    directory,
    log: createLogger('fixture', 'silent'),
    segmentBytes: 65_536,
    // Passing a `disk` explicitly keeps the journal from starting a thread.
    disk,
    ...(outbox && { listeners: (exchange) => [outbox.listen(exchange)], beforeSnapshot: () => outbox.sync() }),
  });
  await outbox?.open();
  // The sequencer takes `log` from the store, or `journal` and `epoch` in early commits.
  const sequencer = new Sequencer({ ...store, exchange: store.exchange, log: store.log, maxPending: 100 });
  for (const input of inputs) {
    if (input.kind === 'records') await submitRecordsIn(sequencer, input.bytes, input.timeMs);
    else await sequencer.submit(await commandFor(tree, input));
  }
  await sequencer.stop();
  await outbox?.sync();
  const files = await readDirectory(directory);
  await store.close();
  await outbox?.close();
  return files;
}

/** Older commits have a `submitRecords` method, and the earliest have no `submitBatch`. */
function submitRecordsIn(
  sequencer: Sequencers.Sequencer & { submitRecords?(records: Uint8Array, timeMs: number): Promise<Uint8Array> },
  records: Uint8Array,
  timeMs: number,
): Promise<Uint8Array> {
  return sequencer.submitRecords?.(records, timeMs) ?? submitRecords(sequencer, records, timeMs);
}

async function createOutbox(
  tree: SourceTree,
  disk: Disks.Disk,
  directory: string,
): Promise<Outboxes.Outbox | undefined> {
  if (!OUTBOX_PATHS.some((path) => tree.has(path))) return undefined;
  const { Outbox } = await tree.load<typeof Outboxes>(...OUTBOX_PATHS);
  // `segmentBytes` fits two trades per outbox file, so that the fixture has several files.
  return new Outbox({ disk, directory, segmentBytes: 96, keepBytes: 0, pause: async () => undefined });
}

/** The `oco` command was called `pair` in early commits. */
async function commandFor(tree: SourceTree, command: Commands.Command): Promise<Commands.Command> {
  if (command.kind !== 'oco') return command;
  const { sequencesOf } = await tree.load<typeof Commands>(`${BOOK}/exchange/command.ts`);
  return sequencesOf(command) === 2 ? command : ({ ...command, kind: 'pair' } as unknown as Commands.Command);
}
