import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { Book } from '../../../workloads/order-book/matching/book.ts';
import { createRingMemory, RingWriter } from '../../../workloads/order-book/matching/report-ring.ts';
import { spread } from '../../statistics/statistics.ts';
import { BadWorkload, type MessageColumns, playColumns } from './columns.ts';
import type { ReaderData, RunRequest, RunResult } from './reader.ts';

export interface OracleResult {
  /** SHA-256 of the text of all reports that the matching engine produced for the workload. */
  readonly sha256: string;
  readonly messages: number;
  readonly fills: number;
  readonly messagesPerSecondMedian: number;
  readonly messagesPerSecondWorst: number;
  /** Messages per second of each timed run, slowest first. */
  readonly rates: readonly number[];
}

/**
 * Plays the workload through a fresh book once to compute the hash, and then `runs` times with timing. A run is timed
 * from the first message until the reader thread has read the last report. Each timed run must produce exactly the
 * reports that were hashed. Throws a BadWorkload if the report text cannot represent the outcome of a message.
 */
export async function measureWorkload(columns: MessageColumns, runs = 10): Promise<OracleResult> {
  const memory = createRingMemory();
  const workerData: ReaderData = { memory, prices: columns.prices };
  const reader = new Worker(new URL('./reader.ts', import.meta.url), { workerData });
  try {
    const ring = new RingWriter(memory);
    const { result: hashed } = await playRun(reader, ring, columns, { withText: true });
    if (hashed.text === undefined) throw new BadWorkload(hashed.failure ?? 'the reader thread returned no report text');
    const rates: number[] = [];
    for (let run = 0; run < runs; run++) {
      const { result, seconds } = await playRun(reader, ring, columns, { withText: false });
      if (result.checksum !== hashed.checksum)
        throw new Error(`timed run ${run} produced different reports than the hashed run`);
      rates.push(Math.round(columns.count / seconds));
    }
    rates.sort((a, b) => a - b);
    const { median, min } = spread(rates);
    return {
      ...hashed.text,
      messages: columns.count,
      messagesPerSecondMedian: Math.round(median),
      messagesPerSecondWorst: min,
      rates,
    };
  } finally {
    await reader.terminate();
  }
}

async function playRun(reader: Worker, ring: RingWriter, columns: MessageColumns, request: RunRequest) {
  const book = new Book(ring.reports, { maxResting: columns.count });
  reader.postMessage(request);
  const reply = once(reader, 'message');
  const started = process.hrtime.bigint();
  playColumns(book, columns, 0, columns.count);
  ring.end();
  // Count at least 1 ns, to avoid dividing by zero if the clock did not advance.
  const seconds = Math.max(1, Number(process.hrtime.bigint() - started)) / 1e9;
  const [result] = (await reply) as [RunResult];
  return { result, seconds };
}
