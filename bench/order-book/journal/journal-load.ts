import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { RECORD_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import { generateLoad, repeatInLanes } from '../../load/pacer.ts';
import type { Latency } from '../../load/recorder.ts';
import type { OrderFlow } from './journal-flow.ts';

/** Submits a batch of command records and resolves when all of them are acknowledged. */
export type Submit = (records: Uint8Array) => Promise<unknown>;

/** Records per batch in the closed loop. */
const BATCH = 1_024;
/**
 * Batches in flight: enough for three group commits, so that one is collected while one is written and one is applied.
 */
const IN_FLIGHT = 12;
/** Records per batch in the open loop. At one million per second, a batch is sent every 0.25 ms. */
const SMALL_BATCH = 256;
/** More batches than the open loop sends during the longest pause of the book. */
const OPEN_LANES = 4_096;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/**
 * Generates batches of records in one contiguous buffer and then collects garbage, so that neither the generation nor
 * the garbage of earlier batches affects the measurement.
 */
export function makeBatches(flow: OrderFlow, records: number, size: number, resting = false): Uint8Array[] {
  const timeMs = Date.now();
  const bytes = size * RECORD_BYTES;
  const memory = new Uint8Array(Math.ceil(records / size) * bytes);
  const batches = Array.from({ length: memory.length / bytes }, (_, index) => {
    const batch = memory.subarray(index * bytes, (index + 1) * bytes);
    if (resting) flow.fillResting(batch, timeMs);
    else flow.fillMixed(batch, timeMs);
    return batch;
  });
  collectGarbage();
  return batches;
}

/** Sends all batches, IN_FLIGHT at a time, and resolves to the seconds until the last acknowledgement. */
export async function closedLoop(submit: Submit, batches: readonly Uint8Array[]): Promise<number> {
  const started = performance.now();
  let next = 0;
  await repeatInLanes(
    IN_FLIGHT,
    () => next < batches.length,
    () => submit(batches[next++] as Uint8Array),
  );
  return (performance.now() - started) / 1_000;
}

export function play(submit: Submit, flow: OrderFlow, records: number, resting: boolean): Promise<number> {
  return closedLoop(submit, makeBatches(flow, records, BATCH, resting));
}

/** Returns the interval between batches in the open loop, in milliseconds, and the size of a batch in bytes. */
export const pace = (rate: number) => ({ everyMs: (SMALL_BATCH / rate) * 1_000, bytes: SMALL_BATCH * RECORD_BYTES });

/** Sends batches on a fixed schedule of `rate` records per second, without waiting for acknowledgements. */
export function openLoop(submit: Submit, flow: OrderFlow, rate: number, seconds: number): Promise<Latency> {
  const batches = makeBatches(flow, rate * seconds, SMALL_BATCH);
  const plan = { rate: rate / SMALL_BATCH, seconds, warmUpSeconds: 0, spins: true };
  let next = 0;
  return generateLoad(plan, OPEN_LANES, () => submit(batches[next++] as Uint8Array).then(() => 'done'));
}
