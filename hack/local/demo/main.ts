/** `make demo` and `make demo-clean`. The demo exits with 0 only if every figure meets its expectation. */
import { connectKubeconfig, systemClock } from '@sluice/runtime';
import { createScreen, during, type Screen, timingTable } from '../../../cli/screen/screen.ts';
import { recordMembers, writeFailoverPicture } from '../../build/pictures/failover.ts';
import { CONTEXT } from '../cluster/env.ts';
import { hasMicromamba } from '../cluster/from-source/conda.ts';
import { kubectlFor } from '../deploy/kubectl.ts';
import { mustBuildPrometheus } from '../deploy/prometheus.ts';
import { install, startCluster, startSamples } from './bring-up.ts';
import { watchCapacity } from './capacity.ts';
import { killHolder } from './counter.ts';
import { addresses, cleanDemo, monitoringAddresses } from './ending.ts';
import { type Figure, figureTable } from './figures.ts';
import { choosePrometheus, installMonitoring, monitoringFigures, NO_MONITORING } from './monitoring.ts';
import { BOOK, createBook, operateBook } from './order-book.ts';
import { preflight } from './preflight.ts';
import { rollWhileHeld } from './rollouts.ts';
import { type Demo, kubectlCommand, show } from './story.ts';

const kubectl = kubectlFor();
/** The time between two steps that gives their headings room in the picture. */
const PICTURE_REST_MS = 7_000;

async function runDemo(mayCompile: boolean, drawsPicture: boolean): Promise<boolean> {
  const started = performance.now();
  const screen = createScreen(systemClock, process.stdout);
  await preflight(screen.line);
  const images = await startCluster(screen);
  const source = choosePrometheus({
    mustCompile: await mustBuildPrometheus(),
    mayCompile,
    canDownload: hasMicromamba(),
  });
  const startMonitoring = (): Promise<Figure> => installMonitoring(screen, kubectl, source).catch(failure);
  // The steps never wait for monitoring. It starts beside them, unless compiling it would slow them down.
  const early = source === 'ready' || source === 'prebuilt' ? startMonitoring() : undefined;
  await install(screen, kubectl, images);
  const { client, close } = await connectKubeconfig({ context: CONTEXT });
  const demo = { screen, kubectl, client };
  const measured = await Promise.race([runSteps(demo, drawsPicture), watchCapacity(client)]);
  screen.line('');
  await show(demo, kubectlCommand(demo, 'get', 'ob,seqc,appd'));
  printBlocks(screen, [
    ["Results, from the clients' own records:", ...figureTable(measured)],
    [
      'Duration of each step and its share of the total (some steps run concurrently):',
      ...timingTable(screen.timings, performance.now() - started),
    ],
    addresses(),
  ]);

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

async function runSteps(demo: Demo, drawsPicture: boolean): Promise<Figure[]> {
  await Promise.all([createBook(demo), during(demo.screen, 'counter and apps', (step) => startSamples(demo, step))]);
  const stopRecording = drawsPicture ? recordMembers(demo.client, BOOK) : undefined;
  const { record, figures } = await operateBook(demo, drawsPicture ? PICTURE_REST_MS : 0);
  if (stopRecording !== undefined) await writeFailoverPicture(record, await stopRecording());
  return [...figures, ...(await killHolder(demo)), ...(await rollWhileHeld(demo))];
}

function allPassed(figures: readonly Figure[]): boolean {
  return figures.every(({ passed }) => passed !== false);
}

function failure(reason: unknown): Figure {
  return { what: 'demo step failed', value: reason instanceof Error ? reason.message : String(reason), passed: false };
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

const words = process.argv.slice(2);
if (words.some((word) => !['clean', '--compile-prometheus', '--picture'].includes(word))) {
  console.error('usage: demo [clean | --compile-prometheus | --picture]');
  process.exit(2);
}
try {
  const has = (word: string): boolean => words.includes(word);
  const passed = await (has('clean') ? clean() : runDemo(has('--compile-prometheus'), has('--picture')));
  process.exit(passed ? 0 : 1);
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exit(1);
}
