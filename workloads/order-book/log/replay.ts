import type { CodedError } from '@sluice/kit';
import { ByteReader } from '../exchange/bytes.ts';
import { readCommand, readRecords } from '../exchange/command.ts';
import { type CreateListeners, Exchange } from '../exchange/exchange.ts';
import type { Disk } from './journal/disk.ts';
import type { Frame } from './journal/frame.ts';
import { type JournalFound, type ReadOptions, readJournal } from './journal/journal-reader.ts';
import { readAhead } from './journal/read-ahead.ts';
import { segmentStarts } from './journal/segment.ts';
import { SnapshotStore } from './journal/snapshot-store.ts';
import { decodeExchange } from './snapshot.ts';

/** A journal with at most this many files is replayed in less time than it takes to start a read-ahead thread. */
const SHORT_JOURNAL = 2;

export interface ReplayOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Called for each corrupt snapshot that is skipped. */
  readonly warn: (error: CodedError) => void;
  /**
   * The sequence number at which the replay stops: frames that start after it are ignored. By default, the whole
   * journal is replayed.
   */
  readonly throughSequence?: number;
  readonly listeners?: CreateListeners | undefined;
  /** Whether a worker thread may read the journal ahead of the replay. Valid only for the real disk. */
  readonly mayReadAhead?: boolean;
}

export interface Replayed extends JournalFound {
  readonly exchange: Exchange;
  readonly snapshotSequence: number;
}

/** Rebuilds the state from the newest intact snapshot and the journal after it. Does not modify the directory. */
export async function replayDirectory(options: ReplayOptions): Promise<Replayed> {
  const { disk, directory } = options;
  const snapshot = await new SnapshotStore(disk, directory).load(options.warn);
  const snapshotSequence = snapshot?.sequence ?? 0;
  let exchange = new Exchange();
  const prepare = (): void => {
    if (snapshot !== undefined) exchange = decodeExchange(snapshot.content);
    exchange.listeners.push(...(options.listeners?.(exchange) ?? []));
  };
  const replay = (frame: Frame): void => applyFrame(exchange, frame);
  const found = await read(options, { disk, directory, afterSequence: snapshotSequence, prepare, replay });
  return { exchange, snapshotSequence, ...found };
}

async function read(options: ReplayOptions, what: ReadOptions): Promise<JournalFound> {
  const { disk, directory, throughSequence } = options;
  if (options.mayReadAhead === true) {
    const { length } = segmentStarts(await disk.list(directory));
    if (length > SHORT_JOURNAL) return readAhead(what);
  }
  return readJournal(throughSequence === undefined ? what : { ...what, throughSequence });
}

/** Applies the commands of a frame in order, without listing their trades. */
export function applyFrame(exchange: Exchange, frame: Frame): void {
  const reader = new ByteReader(frame.payload);
  while (!reader.done) {
    const records = readRecords(reader);
    if (records === undefined) exchange.apply(readCommand(reader), frame.epoch, 0);
    else exchange.playRecords(records, frame.epoch);
  }
  if (exchange.sequence !== frame.firstSequence + frame.count - 1) {
    throw new Error(
      `journal frame ${frame.firstSequence} does not contain the ${frame.count} commands that its header declares`,
    );
  }
}
