/**
 * `make soak MINUTES=60`: runs the operator bundle against a dedicated API server that is killed every ten minutes,
 * while resources are created, updated and deleted. A second operator runs against an idle API server. Prints the
 * growth in the first operator's resource usage and any unnecessary reads or writes by the second.
 */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { connectKubeconfig } from '@sluice/runtime';
import { type ControlPlane, startControlPlane } from '../../hack/test/control-plane/index.ts';
import { seededRandom } from '../../operator/runtime/testing/index.ts';
import { startChurn } from './churn.ts';
import { type OperatorProcess, startOperator } from './operator-process.ts';
import type { Holdings } from './probe.ts';
import { slopePerHour } from './slope.ts';

const SAMPLE_MS = 30_000;
const STEP_MS = 3_000;
const RESTART_MS = 600_000;
/**
 * Fraction of the readings at the start of the run that is excluded from the growth rates, because caches are still
 * filling and code is still being compiled.
 */
const WARM_UP_SHARE = 1 / 6;

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '60' }, seed: { type: 'string', default: '1' } },
});
const minutes = Number(values.minutes);
const seed = Number(values.seed);
if (!(minutes > 0) || !Number.isInteger(seed)) {
  console.error('usage: node bench/soak/main.ts [--minutes 60] [--seed 1]');
  process.exit(2);
}
const crds = [join(resolve(import.meta.dirname, '../..'), 'crds')];
const sleep = (ms: number) => new Promise<void>((settle) => setTimeout(settle, ms));

interface Reading extends Holdings {
  readonly hours: number;
}

/** Changes resources and restarts the API server for the duration of the test, taking a reading every 30 seconds. */
async function soak(
  plane: ControlPlane,
  operator: OperatorProcess,
): Promise<{ readings: Reading[]; steps: number; restarts: number; rejected: number }> {
  const cluster = await connectKubeconfig({ path: plane.kubeconfigPath });
  const churn = await startChurn(cluster.client, seededRandom(seed));
  const started = performance.now();
  const elapsed = (): number => performance.now() - started;
  const readings: Reading[] = [];
  let restarts = 0;
  let rejected = 0;
  let lastError = '';
  while (elapsed() < minutes * 60_000) {
    const stepped = elapsed();
    if (stepped >= (restarts + 1) * RESTART_MS) {
      restarts++;
      await plane.restartApiServer();
    }
    await churn.step().catch((error: unknown) => {
      rejected++;
      lastError = String(error);
    });
    if (elapsed() >= readings.length * SAMPLE_MS) {
      const reading = { ...(await operator.holdings()), hours: elapsed() / 3_600_000 };
      readings.push(reading);
      if (readings.length % 10 === 1) console.log(describe(reading));
    }
    await sleep(Math.max(0, stepped + STEP_MS - elapsed()));
  }
  if (lastError !== '') console.log(`last rejection: ${lastError}`);
  cluster.close();
  return { readings, steps: churn.steps, restarts, rejected };
}

function describe({ hours, rssMb, heapMb, sockets, timers, handles }: Reading): string {
  const at = `${(hours * 60).toFixed(1)} min`.padStart(9);
  return `${at}: RSS ${rssMb.toFixed(1)} MB, heap ${heapMb.toFixed(1)} MB, ${sockets} sockets, ${timers} timers, ${handles} handles`;
}

/** Counts the operator's relists, watches and writes in an idle cluster. */
async function quiet(
  plane: ControlPlane,
  operator: OperatorProcess,
): Promise<{ minutes: number; relists: number; watches: number; writes: number }> {
  const cluster = await connectKubeconfig({ path: plane.kubeconfigPath });
  await startChurn(cluster.client, seededRandom(seed));
  cluster.close();
  const writesNow = () => operator.metric('rest_client_requests_total', /method="(?!GET)/);
  const settledBy = performance.now() + (minutes * 60_000) / 3;
  for (let writes = -1, again = await writesNow(); writes !== again && performance.now() < settledBy; ) {
    writes = again;
    await sleep(60_000);
    again = await writesNow();
  }
  const started = performance.now();
  const lists = await operator.metric('reflector_lists_total');
  const watches = await operator.metric('reflector_watches_total');
  const writes = await writesNow();
  await sleep(Math.max(0, minutes * 60_000 - (started - begun)));
  return {
    minutes: (performance.now() - started) / 60_000,
    relists: (await operator.metric('reflector_lists_total')) - lists,
    watches: (await operator.metric('reflector_watches_total')) - watches,
    writes: (await writesNow()) - writes,
  };
}

const planes = await Promise.all([startControlPlane({ crds }), startControlPlane({ crds })]);
const [busyPlane, quietPlane] = planes;
const operators: OperatorProcess[] = [];
const end = async (): Promise<void> => {
  await Promise.all(operators.map((operator) => operator.stop()));
  await Promise.all(planes.map((plane) => plane.stop()));
};
process.once('SIGINT', () => void end().then(() => process.exit(130)));
process.once('SIGTERM', () => void end().then(() => process.exit(143)));
const begun = performance.now();
try {
  const busy = await startOperator('busy', busyPlane.kubeconfigPath, ['--leader-elect', '--namespace', 'default']);
  operators.push(busy);
  const still = await startOperator('quiet', quietPlane.kubeconfigPath);
  operators.push(still);
  const [{ readings, steps, restarts, rejected }, silence] = await Promise.all([
    soak(busyPlane, busy),
    quiet(quietPlane, still),
  ]);
  const counted = readings.slice(Math.floor(readings.length * WARM_UP_SHARE));
  console.log(
    `\nsoak of ${minutes} min: ${steps} changes (${rejected} rejected), ${restarts} restarts of the API server, ${counted.length} samples after the warm-up`,
  );
  for (const name of ['rssMb', 'heapMb', 'buffersMb', 'sockets', 'timers', 'handles'] as const) {
    const series = counted.map((reading) => ({ hours: reading.hours, value: reading[name] }));
    const all = series.map(({ value }) => value);
    const [first = 0] = all;
    console.log(
      `  ${name.padEnd(10)} first ${first.toFixed(1)}, last ${(all.at(-1) ?? 0).toFixed(1)}, min ${Math.min(...all).toFixed(1)}, max ${Math.max(...all).toFixed(1)}, slope ${slopePerHour(series).toFixed(2)} per hour`,
    );
  }
  console.log(
    `reconciles ${await busy.metric('controller_runtime_reconcile_total')}, of which failed ${await busy.metric('controller_runtime_reconcile_errors_total')}; lists ${await busy.metric('reflector_lists_total')}`,
  );
  console.log(
    `idle for ${silence.minutes.toFixed(1)} min: ${silence.relists} relists, ${silence.watches} watch restarts, ${silence.writes} writes`,
  );
} finally {
  await end();
}
