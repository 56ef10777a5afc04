/**
 * `make operator-upgrade`: upgrades the previous release on the kind cluster under load, first the operator and then
 * the workloads. Prints one JSON line. See docs/development/compatibility.md.
 */
import { connectKubeconfig, systemClock } from '@sluice/runtime';
import { createScreen, during } from '../../../cli/screen/screen.ts';
import { helmPath } from '../../../hack/build/chart/helm.ts';
import { buildImages } from '../../../hack/build/images/build.ts';
import { installAddon } from '../../../hack/local/cluster/addons/install.ts';
import { CONTEXT, loadImages, up } from '../../../hack/local/cluster/env.ts';
import { kubectlFor } from '../../../hack/local/deploy/kubectl.ts';
import { operatorImages } from '../../../hack/local/deploy/operator.ts';
import { uninstallOperator } from '../../../hack/local/deploy/uninstall.ts';
import { installPreviousRelease, migrateToChart, PREVIOUS_RELEASE, upgradeCatalog } from './installation.ts';
import { type RequestCounts, startLoad } from './load.ts';
import { restartedPods } from './restarts.ts';
import { Workloads } from './workloads.ts';

const WARM_UP_ORDERS = 500;
/** The load continues for this many orders after each phase, so that delayed effects are counted. */
const SETTLING_ORDERS = 1_500;

const screen = createScreen(systemClock, process.stderr);
const kubectl = kubectlFor();

function between(start: RequestCounts, end: RequestCounts): RequestCounts {
  return { requests: end.requests - start.requests, failed: end.failed - start.failed };
}

async function cleanUp(workloads: Workloads): Promise<void> {
  await during(screen, 'uninstall', async (step) => {
    await workloads.delete();
    // This also removes the chart, which has the same object names. Helm's records are deleted with the namespace.
    await uninstallOperator(kubectl, step);
  });
}

async function main(): Promise<boolean> {
  await during(screen, 'cluster', (step) => up((line) => step.update(line)));
  await during(screen, 'network policies', (step) => installAddon('network-policies', (line) => step.update(line)));
  const { client } = await connectKubeconfig({ context: CONTEXT });
  const workloads = new Workloads(client, kubectl);
  await cleanUp(workloads);
  await during(screen, 'Helm', (step) => helmPath((line) => step.update(line)));
  const images = await during(screen, 'images', async (step) => {
    const samples = await buildImages(['go-app', 'node-app'], { report: (line) => step.update(line) });
    await loadImages(Object.values(samples));
    return { ...samples, ...(await operatorImages(step, { load: true })) };
  });
  await during(screen, `release ${PREVIOUS_RELEASE}`, installPreviousRelease);
  await during(screen, 'workloads', () => workloads.create(images['go-app']));
  const load = await during(screen, 'clients', () => startLoad(client, kubectl, images['node-app']));
  const atStart = await during(screen, 'warm-up', () => load.countsAfter(WARM_UP_ORDERS));

  const pods = await workloads.pods();
  const afterOperator = await during(screen, 'operator upgrade', async () => {
    await migrateToChart(kubectl, images);
    await workloads.waitForReconcile();
    return load.countsAfter(SETTLING_ORDERS);
  });
  const restarted = restartedPods(pods, await workloads.pods());
  if (restarted.length > 0) screen.line(`The operator upgrade restarted these pods: ${restarted.join(', ')}`);

  const atEnd = await during(screen, 'workload upgrade', async () => {
    await upgradeCatalog(images);
    await workloads.waitForImages(images);
    await workloads.rollOutApp();
    await workloads.backUp();
    return load.countsAfter(SETTLING_ORDERS);
  });
  const violations = await during(screen, 'verification', () => load.finish());

  const operator = { pods: pods.length, restarts: restarted.length, ...between(atStart, afterOperator) };
  console.log(JSON.stringify({ operator, workloads: between(afterOperator, atEnd), ...violations }));
  const passed = [operator.restarts, operator.failed, ...Object.values(violations)].every((count) => count === 0);
  // A failed run leaves everything in place for inspection.
  if (passed) await cleanUp(workloads);
  return passed;
}

// Exit explicitly, because the streams of a failed run are still open.
try {
  process.exit((await main()) ? 0 : 1);
} catch (error) {
  console.error((error as Error).message);
  process.exit(1);
}
