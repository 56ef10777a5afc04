/** `make demo` and `make demo-clean`. The demo exits with 0 only if every figure meets its expectation. */
import { systemClock } from '@sluice/runtime';
import { createScreen, during, type Screen, timingTable } from '../../../cli/screen/screen.ts';
import { up } from '../cluster/env.ts';
import { hasMicromamba } from '../cluster/from-source/conda.ts';
import { kubectlFor } from '../deploy/kubectl.ts';
import { mustBuildPrometheus } from '../deploy/prometheus.ts';
import { bringUp } from './bring-up.ts';
import { addresses, cleanDemo, monitoringAddresses } from './ending.ts';
import { DEMO_NAMESPACE } from './endpoints.ts';
import { type Figure, figureTable } from './figures.ts';
import { choosePrometheus, installMonitoring, monitoringFigures, NO_MONITORING } from './monitoring.ts';
import { watchNodes } from './nodes.ts';
import { takeNumbers } from './numbers.ts';
import { matchOrders } from './orders.ts';
import { preflight } from './preflight.ts';
import { rollWhileHeld } from './rollouts.ts';
import { measureThroughput } from './throughput.ts';

const kubectl = kubectlFor();

async function demo(mayCompile: boolean): Promise<boolean> {
  const started = performance.now();
  const screen = createScreen(systemClock, process.stdout);
  await preflight(screen.line);
  await during(screen, 'cluster', (step) => up((line) => step.update(line)));
  const source = choosePrometheus({
    mustCompile: await mustBuildPrometheus(),
    mayCompile,
    canDownload: hasMicromamba(),
  });
  const startMonitoring = (): Promise<Figure> => installMonitoring(screen, kubectl, source).catch(failure);
  // The scenarios never wait for monitoring. It starts beside them, unless compiling it would slow them down.
  const early = source === 'ready' || source === 'prebuilt' ? startMonitoring() : undefined;
  const { client, close } = await bringUp(screen, kubectl);
  const nodes = watchNodes(client, DEMO_NAMESPACE, screen.line);
  const scenarios = await Promise.allSettled([
    during(screen, 'orders', matchOrders),
    during(screen, 'numbers', takeNumbers),
    during(screen, 'rollouts', (step) => rollWhileHeld(client, nodes, step)),
  ]);
  await nodes.stop();
  scenarios.push(...(await Promise.allSettled([during(screen, 'throughput', measureThroughput)])));
  const measured = scenarios.flatMap((scenario) =>
    scenario.status === 'fulfilled' ? scenario.value : [failure(scenario.reason)],
  );
  await printResults(screen, measured, performance.now() - started);

  if (source === 'none') {
    close();
    screen.line(NO_MONITORING);
    return allPassed(measured);
  }
  if (source === 'compile')
    screen.line('Compiling Prometheus takes a few minutes, once. Press Ctrl-C to skip monitoring.');
  const installed = await (early ?? startMonitoring());
  const scraped = installed.passed === false ? [] : await monitoringFigures(client).catch((error) => [failure(error)]);
  close();
  const monitoring = [...scraped, installed];
  printBlocks(screen, [['Monitoring:', ...figureTable(monitoring)], monitoringAddresses()]);
  return allPassed([...measured, ...monitoring]);
}

function allPassed(figures: readonly Figure[]): boolean {
  return figures.every(({ passed }) => passed !== false);
}

function failure(reason: unknown): Figure {
  return { what: 'demo step failed', value: reason instanceof Error ? reason.message : String(reason), passed: false };
}

async function printResults(screen: Screen, figures: readonly Figure[], totalMs: number): Promise<void> {
  const resources = await kubectl('get', 'appd,seqc,ob', '-n', DEMO_NAMESPACE);
  printBlocks(screen, [
    ['Results:', ...figureTable(figures)],
    [
      'Duration of each step and its share of the total (some steps run concurrently):',
      ...timingTable(screen.timings, totalMs),
    ],
    [`kubectl get appd,seqc,ob -n ${DEMO_NAMESPACE}`, ...resources.trimEnd().split('\n')],
    addresses(),
  ]);
}

function printBlocks(screen: Screen, blocks: readonly (readonly string[])[]): void {
  screen.line(`\n${blocks.map((lines) => lines.join('\n')).join('\n\n')}\n`);
}

async function clean(): Promise<boolean> {
  const screen = createScreen(systemClock, process.stdout);
  await during(
    screen,
    'demo',
    () => cleanDemo(kubectl),
    () => 'deleted; run `make kind-down` to also delete the cluster',
  );
  return true;
}

const [verb, ...rest] = process.argv.slice(2);
if (![undefined, 'clean', '--compile-prometheus'].includes(verb) || rest.length > 0) {
  console.error('usage: demo [clean | --compile-prometheus]');
  process.exit(2);
}
try {
  const passed = await (verb === 'clean' ? clean() : demo(verb === '--compile-prometheus'));
  process.exit(passed ? 0 : 1);
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exit(1);
}
