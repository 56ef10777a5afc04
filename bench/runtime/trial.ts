import { join } from 'node:path';
import { countCalls } from './audit.ts';
import { places } from './layout.ts';
import { type OperatorProcess, startOperator } from './operator-process.ts';
import { processUsage, watchMemory } from './process-usage.ts';
import { operatorUser, startTestbed, type Testbed } from './testbed.ts';
import { createAll, createWidget, type ReadyWatch, verify, watchReady } from './widgets.ts';

export interface TrialFigures {
  /** Time from the first creation in the burst until the last Widget is Ready. */
  readonly readySeconds: number;
  readonly cpuSeconds: number;
  /** RSS with one Widget, before the burst. */
  readonly startRssMb: number;
  readonly peakRssMb: number;
  readonly callsPerResource: number;
}

const LOADER_PARALLEL = 20;
const START_LIMIT_MS = 120_000;
/**
 * Timeout for `count` Widgets. No operator should need 200 ms per Widget. One that does is stopped and listed as
 * failed.
 */
const limitMs = (count: number): number => 60_000 + 200 * count;

/** A running operator with its own API server, after it has made its first Widget Ready. */
export interface OperatorRun {
  readonly testbed: Testbed;
  readonly operator: OperatorProcess;
  readonly ready: ReadyWatch;
  stop(): Promise<void>;
}

/** Starts an API server and the operator, and waits for the first Widget to be Ready. `label` names the log file. */
export async function startOperatorRun(label: string, command: readonly string[]): Promise<OperatorRun> {
  const testbed = await startTestbed();
  try {
    await createWidget(testbed.cluster, 'first');
    const ready = watchReady(testbed.cluster);
    const operator = await startOperator(command, testbed.operatorEnv, join(places.results, 'logs', `${label}.log`));
    const stop = async (): Promise<void> => {
      await operator.stop();
      await ready.stop();
      await testbed.stop();
    };
    try {
      await ready.reached(1, within(operator, START_LIMIT_MS));
      await waitUntilIdle(testbed);
      return { testbed, operator, ready, stop };
    } catch (error) {
      await stop();
      throw error;
    }
  } catch (error) {
    await testbed.stop();
    throw error;
  }
}

/** Creates `count` Widgets as fast as the API server accepts them. Resolves to the seconds until all are Ready. */
export async function burst({ testbed, operator, ready }: OperatorRun, count: number): Promise<number> {
  const names = Array.from({ length: count }, (_, index) => `burst-${index}`);
  const startedAt = Date.now();
  await createAll(testbed.cluster, names, LOADER_PARALLEL);
  const lastAt = await ready.reached(1 + count, within(operator, limitMs(count)));
  return (lastAt - startedAt) / 1000;
}

/** Runs one round for one operator: a burst, then a check that all children exist. */
export async function trial(label: string, command: readonly string[], count: number): Promise<TrialFigures> {
  const operatorRun = await startOperatorRun(label, command);
  const { testbed, operator } = operatorRun;
  try {
    const from = Date.now();
    const before = await processUsage(operator.pid);
    const memory = watchMemory(operator.pid, 100);
    const readySeconds = await burst(operatorRun, count);
    await waitUntilIdle(testbed);
    const { peakMb } = await memory.stop();
    const { cpuSeconds } = await processUsage(operator.pid);
    const calls = countCalls(await testbed.audit(), { operator: operatorUser, from, to: Date.now() });
    await verify(testbed.cluster, 1 + count);
    return {
      readySeconds,
      cpuSeconds: cpuSeconds - before.cpuSeconds,
      startRssMb: before.rssMb,
      peakRssMb: peakMb,
      callsPerResource: calls.all / count,
    };
  } finally {
    await operatorRun.stop();
  }
}

/**
 * Waits up to 15 s until the audit log has not grown for 1.5 s. Some operators keep sending requests after all Widgets
 * are Ready.
 */
export async function waitUntilIdle(testbed: Testbed): Promise<void> {
  const deadline = performance.now() + 15_000;
  let seen = -1;
  while (performance.now() < deadline) {
    // The audit log is flushed in batches, with a delay of up to one second.
    await new Promise((resolve) => setTimeout(resolve, 1_500));
    const { length } = await testbed.audit();
    if (length === seen) return;
    seen = length;
  }
}

function within(operator: OperatorProcess, ms: number): AbortSignal {
  return AbortSignal.any([operator.failed, AbortSignal.timeout(ms)]);
}
