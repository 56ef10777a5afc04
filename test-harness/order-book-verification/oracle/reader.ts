import { parentPort, workerData } from 'node:worker_threads';
import { RingReader } from '../../../workloads/order-book/matching/report-ring.ts';
import { REPORT_WORDS, type Reports } from '../../../workloads/order-book/matching/reports.ts';
import { ReportText } from './report-text.ts';

/** The message sent to the reader thread before each run. */
export interface RunRequest {
  /** Whether to also format and hash the report text, which takes many times as long as matching. */
  readonly withText: boolean;
}

/** The reader thread's reply after it has read all reports of a run. */
export interface RunResult {
  /** Checksum over every word of every report, for comparing runs. */
  readonly checksum: number;
  readonly text?: { readonly sha256: string; readonly fills: number };
  /** The error message, if the text could not be produced. */
  readonly failure?: string;
}

export interface ReaderData {
  readonly memory: SharedArrayBuffer;
  readonly prices: Int32Array | undefined;
}

function foldReports(before: number, { words, count }: Reports): number {
  let checksum = before;
  for (let at = 0; at < count * REPORT_WORDS; at++) checksum = (Math.imul(checksum, 31) + (words[at] as number)) | 0;
  return checksum;
}

function readRun(ring: RingReader, text: ReportText | undefined): RunResult {
  let checksum = 0;
  let failure: string | undefined;
  for (;;) {
    const chunk = ring.take();
    if (chunk === undefined) break;
    checksum = foldReports(checksum, chunk);
    try {
      if (failure === undefined) text?.add(chunk);
    } catch (error) {
      // Record the error but keep reading reports, because otherwise the thread that writes them would block forever.
      failure = error instanceof Error ? error.message : String(error);
    }
    ring.release();
  }
  if (failure !== undefined) return { checksum, failure };
  return text === undefined ? { checksum } : { checksum, text: { sha256: text.digest(), fills: text.fills } };
}

if (parentPort !== null) {
  const port = parentPort;
  const { memory, prices } = workerData as ReaderData;
  const ring = new RingReader(memory);
  port.on('message', ({ withText }: RunRequest) => {
    port.postMessage(readRun(ring, withText ? new ReportText(prices) : undefined));
  });
}
