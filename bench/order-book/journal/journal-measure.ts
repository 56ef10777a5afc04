import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { median } from '../../../hack/test/statistics/statistics.ts';
import type { Latency } from '../../load/recorder.ts';
import { openBook, SHAPE } from './journal-book.ts';
import { OrderFlow } from './journal-flow.ts';
import { openLoop, pace, play, type Submit } from './journal-load.ts';
import type { JournalFigures } from './journal-section.ts';
import type { WriterTask } from './journal-writer.ts';

export interface JournalTask {
  /** Directory for the benchmark's data. It must be empty. */
  readonly directory: string;
  readonly rounds: number;
  /** Duration of each open-loop run. */
  readonly seconds: number;
}

/** The results that are measured inside the order book's process. */
export type JournalMeasured = Pick<
  JournalFigures,
  'rates' | 'halfLoad' | 'latencies' | 'calm' | 'control' | 'thread' | 'whileSnapshot'
>;

const RESTING = 100_000;
const ROUND = 2_000_000;
/** A light load, in commands per second, far below the order book's capacity. */
const CALM = 250_000;
/** Batches per group commit: a group commit holds 4,096 commands, and an open-loop batch has 256. */
const BATCHES_OF_GROUP = 16;

const { directory, rounds, seconds } = JSON.parse(process.argv[2] ?? '') as JournalTask;

async function warmBook(name: string, snapshotEvery: number) {
  const { store, sequencer, submit } = await openBook(join(directory, name), snapshotEvery);
  const flow = new OrderFlow(7, SHAPE);
  await play(submit, flow, RESTING, true);
  // Warm up the JIT compiler with the command mix that is measured.
  await play(submit, flow, ROUND, false);
  const stop = async (): Promise<void> => {
    await sequencer.stop();
    await store.close();
  };
  return { submit, flow, stop };
}

async function measure(): Promise<JournalMeasured> {
  const { submit, flow, stop } = await warmBook('load', Number.POSITIVE_INFINITY);
  const rates: number[] = [];
  for (let round = 0; round < rounds; round++) rates.push(ROUND / (await play(submit, flow, ROUND, false)));
  const halfLoad = median(rates) / 2;
  const latencies: Latency[] = [];
  for (let round = 0; round < rounds; round++) latencies.push(await openLoop(submit, flow, halfLoad, seconds));
  const calm = await openLoop(submit, flow, CALM, seconds);
  await stop();
  const nothing: Submit = () => new Promise((resolve) => setImmediate(resolve));
  const control = await openLoop(nothing, new OrderFlow(7, SHAPE), halfLoad, seconds);
  const thread = await threadAlone(halfLoad);
  const whileSnapshot = await loadWhileSnapshots(halfLoad);
  return { rates, halfLoad, latencies, calm, control, thread, whileSnapshot };
}

/**
 * Measures the latency of a worker thread that only writes and syncs as many bytes as the journal would. One message to
 * the thread is in flight at a time, and the batches that become due meanwhile are sent together.
 */
async function threadAlone(halfLoad: number): Promise<Latency> {
  const { everyMs, bytes } = pace(halfLoad);
  const path = join(directory, 'written');
  const all = bytes * Math.ceil((seconds * 1_000) / everyMs);
  const workerData: WriterTask = { path, bytes: all, most: bytes * BATCHES_OF_GROUP };
  const worker = new Worker(new URL('./journal-writer.js', import.meta.url), { workerData });
  await once(worker, 'message');
  const waiting: (() => void)[] = [];
  let underWay: (() => void)[] = [];
  const send = (): void => {
    underWay = waiting.splice(0, BATCHES_OF_GROUP);
    if (underWay.length > 0) worker.postMessage(underWay.length * bytes);
  };
  worker.on('message', () => {
    const written = underWay;
    send();
    for (const answer of written) answer();
  });
  const submit: Submit = () =>
    new Promise<void>((resolve) => {
      waiting.push(resolve);
      if (underWay.length === 0) send();
    });
  const latency = await openLoop(submit, new OrderFlow(7, SHAPE), halfLoad, seconds);
  await worker.terminate();
  rmSync(path);
  return latency;
}

async function loadWhileSnapshots(halfLoad: number): Promise<Latency> {
  const { submit, flow, stop } = await warmBook('snapshots', 1_000_000);
  const latency = await openLoop(submit, flow, halfLoad, seconds);
  await stop();
  return latency;
}

// This file only runs as a bundle, which has journal-writer.js next to it.
console.log(JSON.stringify(await measure()));
