import { countCalls } from './audit.ts';
import type { OperatorUnderTest } from './operators.ts';
import { processUsage, watchMemory } from './process-usage.ts';
import { operatorUser } from './testbed.ts';
import { burst, type OperatorRun, startOperatorRun, waitUntilIdle } from './trial.ts';
import { verify } from './widgets.ts';

export interface IdleFigures {
  /** Number of create, update, patch and delete requests. */
  readonly writes: number;
  /** Number of get, list and watch requests. */
  readonly reads: number;
  readonly cpuSeconds: number;
  readonly rssMb: number;
}

export interface IdleSubject {
  readonly operator: OperatorUnderTest;
  readonly command: readonly string[];
}

/**
 * Brings each operator to a steady state with its own API server and `resources` Widgets, then measures all of them
 * concurrently while they are idle. If an operator does not reach a steady state, its error is passed to `report` and
 * it is skipped.
 */
export async function measureIdle(
  subjects: readonly IdleSubject[],
  { resources, seconds }: { resources: number; seconds: number },
  report: (operator: OperatorUnderTest, outcome: IdleFigures | Error) => void,
): Promise<void> {
  const resting: { operator: OperatorUnderTest; operatorRun: OperatorRun }[] = [];
  try {
    for (const { operator, command } of subjects) {
      try {
        resting.push({ operator, operatorRun: await atRest(operator.name, command, resources) });
      } catch (error) {
        report(operator, error instanceof Error ? error : new Error(String(error)));
      }
    }
    const measured = resting.map(async ({ operator, operatorRun }) => ({
      operator,
      figures: await watchIdle(operatorRun, seconds),
    }));
    for (const { operator, figures } of await Promise.all(measured)) report(operator, figures);
  } finally {
    for (const { operatorRun } of resting) await operatorRun.stop();
  }
}

async function atRest(name: string, command: readonly string[], resources: number): Promise<OperatorRun> {
  const operatorRun = await startOperatorRun(`${name}-idle`, command);
  try {
    await burst(operatorRun, resources);
    await waitUntilIdle(operatorRun.testbed);
    await verify(operatorRun.testbed.cluster, 1 + resources);
    return operatorRun;
  } catch (error) {
    await operatorRun.stop();
    throw error;
  }
}

async function watchIdle({ testbed, operator }: OperatorRun, seconds: number): Promise<IdleFigures> {
  const from = Date.now();
  const before = await processUsage(operator.pid);
  const memory = watchMemory(operator.pid, 1_000);
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  const to = Date.now();
  const { medianMb } = await memory.stop();
  const { cpuSeconds } = await processUsage(operator.pid);
  if (operator.failed.aborted) throw operator.failed.reason;
  await waitUntilIdle(testbed);
  const { all, writes } = countCalls(await testbed.audit(), { operator: operatorUser, from, to });
  return { writes, reads: all - writes, cpuSeconds: cpuSeconds - before.cpuSeconds, rssMb: medianMb };
}
