import { randomBytes } from 'node:crypto';
import { RECORD_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import { MAX_GROUP } from '../../../workloads/order-book/log/sequencer.ts';
import { generateLoad, sendWhenDue } from '../../load/pacer.ts';
import { type Figures, Recorder } from '../../load/recorder.ts';
import type { Engine, LogUnderTest } from './log-under-test.ts';

const WARM_UP_SECONDS = 1;

/** A closed loop that keeps `underWay` batches of `bytes` in flight. */
export interface ClosedLoop {
  readonly bytes: number;
  readonly underWay: number;
}

/** Runs `use` against newly started members and then stops them. See `Engine.start` for `takesOver`. */
export async function withLog<T>(
  engine: Engine,
  takesOver: boolean,
  use: (log: LogUnderTest) => Promise<T>,
): Promise<T> {
  const log = await engine.start(takesOver);
  try {
    return await use(log);
  } finally {
    await log.stop();
  }
}

type Writer = Pick<LogUnderTest, 'write'>;

/** The throughput is in commands per second. */
export async function closedLoop(log: Writer, { bytes, underWay }: ClosedLoop, seconds: number): Promise<Figures> {
  const batch = randomBytes(bytes);
  const plan = { rate: 0, seconds, warmUpSeconds: WARM_UP_SECONDS };
  const figures = await generateLoad(plan, underWay, () => log.write(batch).then(() => 'done'));
  return { ...figures, perSecond: (figures.perSecond * bytes) / RECORD_BYTES };
}

/** Sends `rate` commands per second. Those that are due together form a batch, as in an order book. */
export async function openLoop(log: Writer, rate: number, seconds: number): Promise<Figures> {
  const commands = randomBytes(MAX_GROUP * RECORD_BYTES);
  const recorder = new Recorder({ rate, seconds, warmUpSeconds: WARM_UP_SECONDS });
  const writes: Promise<void>[] = [];
  const write = async (first: number, count: number, dueMs: (index: number) => number): Promise<void> => {
    await log.write(commands.subarray(0, count * RECORD_BYTES));
    const nowMs = performance.now();
    for (let index = first; index < first + count; index++) recorder.record(dueMs(index), 'done', nowMs);
  };
  await sendWhenDue(recorder, (count, dueMs) => {
    for (let first = 0; first < count; first += MAX_GROUP) {
      const written = write(first, Math.min(MAX_GROUP, count - first), dueMs);
      // A failure is reported below, so that the caller can stop the members.
      written.catch(() => undefined);
      writes.push(written);
    }
  });
  await Promise.all(writes);
  return recorder.figures();
}
