import { PREVIOUS_RELEASE, RELEASE } from '@sluice/api';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { helmPath } from '../../hack/build/chart/helm.ts';
import { installOperator, operatorImages } from '../../hack/local/deploy/operator.ts';
import { uninstallOperator } from '../../hack/local/deploy/uninstall.ts';
import { drill } from '../fixtures/drill.ts';
import { weighWorkers } from './operator-upgrade/cpu-weights.ts';
import { startExchange, upgradeHistory } from './operator-upgrade/exchange.ts';
import { createStandby, startExternalStores, waitForStandby } from './operator-upgrade/external-stores.ts';
import { installRelease, migrateToChart, withPreviousRelease } from './operator-upgrade/installation.ts';
import { type RequestCounts, startLoad } from './operator-upgrade/load.ts';
import { restartedPods } from './operator-upgrade/restarts.ts';
import {
  failOverPinned,
  PORTAL_VERSION,
  releasePortal,
  runningVersions,
  upgradeFleet,
} from './operator-upgrade/versions.ts';
import { NAMESPACE, Workloads } from './operator-upgrade/workloads.ts';

const WARM_UP_ORDERS = 100;
/** The load continues for this many orders after each phase, so that delayed effects are counted. */
const SETTLING_ORDERS = 300;

function between(start: RequestCounts, end: RequestCounts): Omit<RequestCounts, 'failures'> {
  return { requests: end.requests - start.requests, failed: end.failed - start.failed };
}

drill('an upgrade of the operator restarts no pod and fails no request', ['operator'], async (context) => {
  const { screen, client, kubectl, images } = context;
  const workloads = new Workloads(client, kubectl);
  const uninstall = (): Promise<void> =>
    during(screen, 'uninstall', async (step) => {
      await workloads.delete();
      // This also removes the chart, which has the same object names. Helm's records are deleted with the namespace.
      await uninstallOperator(kubectl, step);
    });
  await uninstall();
  await during(screen, 'Helm', (step) => helmPath((line) => step.update(line)));
  const bot = await withPreviousRelease(async (tree) => {
    const historyImage = await during(screen, `release ${PREVIOUS_RELEASE}`, () => installRelease(tree));
    await kubectl('create', 'namespace', NAMESPACE);
    const { bucket, changes } = await startExternalStores(context);
    const app = { image: images['go-app'] };
    await during(screen, 'workloads', () => workloads.create({ ...changes, shop: app, portal: app }));
    await during(screen, 'fleet release', (step) => releasePortal(context, step));
    await workloads.fund();
    await workloads.deposit('before', '9000000000');
    await during(screen, 'standby', () => createStandby(context, bucket));
    return during(screen, 'exchange', () => startExchange(context, tree, historyImage));
  });
  await workloads.waitUntilReady();
  await weighWorkers(context.cleanUp);
  const load = await during(screen, 'clients', () => startLoad(client, kubectl, images['node-app'], bot));
  const atStart = await during(screen, 'warm-up', () => load.countsAfter(WARM_UP_ORDERS));

  const pods = await workloads.pods();
  const afterOperator = await during(screen, 'operator upgrade', async () => {
    await migrateToChart(kubectl, images);
    await workloads.waitForReconcile();
    return load.countsAfter(SETTLING_ORDERS);
  });
  const restarted = restartedPods(pods, await workloads.pods());

  await during(screen, 'history upgrade', () => upgradeHistory(context));
  const afterWorkloads = await during(screen, 'workload upgrade', async (step) => {
    await upgradeFleet(context, step);
    await workloads.waitUntilReady();
    // The upgraded book recognizes the earlier deposit, and does not credit it again.
    await workloads.deposit('after', '10000000000');
    expect(await workloads.deposit('before', '9000000000')).toBe(19e9);
    await workloads.rollOutApp();
    await workloads.backUp();
    await waitForStandby(context);
    await failOverPinned(context, 'delete');
    return load.countsAfter(SETTLING_ORDERS);
  });
  const atEnd = await during(screen, 'crash of the pinned leaders', async () => {
    await failOverPinned(context, 'kill');
    return load.countsAfter(SETTLING_ORDERS);
  });
  const versions = await runningVersions(context);
  const violations = await during(screen, 'verification', () => load.finish());

  context.report({
    release: PREVIOUS_RELEASE,
    operator: { pods: pods.length, restarts: restarted.length, ...between(atStart, afterOperator) },
    workloads: between(afterOperator, afterWorkloads),
    crash: between(afterWorkloads, atEnd),
    failures: atEnd.failures,
    ...violations,
  });
  expect(restarted).toEqual([]);
  expect(versions).toEqual({
    spot: [RELEASE],
    single: [RELEASE],
    invoices: [RELEASE],
    tickets: [RELEASE],
    exchange: [PREVIOUS_RELEASE],
    'pinned-book': [PREVIOUS_RELEASE],
    'pinned-numbers': [PREVIOUS_RELEASE],
  });
  expect(await kubectl('-n', NAMESPACE, 'get', 'appd/portal', '-o=jsonpath={.status.version}')).toBe(PORTAL_VERSION);
  const { failed } = between(atStart, afterWorkloads);
  expect({ failed, ...violations }, afterWorkloads.failures.join('\n')).toEqual({
    failed: 0,
    lost: 0,
    duplicates: 0,
    severed: 0,
    brokenStreams: [],
    differences: [],
  });

  // A failed run leaves everything in place for inspection.
  await uninstall();
  await during(screen, 'operator', async (step) =>
    installOperator(kubectl, await operatorImages(step, { load: true }), step),
  );
});
