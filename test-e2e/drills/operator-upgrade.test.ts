import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { helmPath } from '../../hack/build/chart/helm.ts';
import { installOperator, operatorImages } from '../../hack/local/deploy/operator.ts';
import { uninstallOperator } from '../../hack/local/deploy/uninstall.ts';
import { drill } from '../fixtures/drill.ts';
import { choiceVariable } from '../fixtures/variables.ts';
import { startExchange, upgradeHistory } from './operator-upgrade/exchange.ts';
import { createStandby, startExternalStores, waitForStandby } from './operator-upgrade/external-stores.ts';
import { installRelease, migrateToChart, releases, upgradeCatalog } from './operator-upgrade/installation.ts';
import { type RequestCounts, startLoad } from './operator-upgrade/load.ts';
import { restartedPods } from './operator-upgrade/restarts.ts';
import { NAMESPACE, Workloads } from './operator-upgrade/workloads.ts';

const release = choiceVariable('RELEASE', Object.keys(releases) as (keyof typeof releases)[]);
const hasStandby = release === '7d3b1b02';
const hasBalances = hasStandby || release === 'a20634b1';
const WARM_UP_ORDERS = 200;
/** The load continues for this many orders after each phase, so that delayed effects are counted. */
const SETTLING_ORDERS = 600;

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
  const historyImage = await during(screen, `release ${release}`, () => installRelease(release, hasBalances));
  await kubectl('create', 'namespace', NAMESPACE);
  const stores = hasStandby ? await startExternalStores(context) : undefined;
  const changes = { shop: { image: images['go-app'] }, spot: hasBalances ? {} : { balances: undefined } };
  await during(screen, 'workloads', () => workloads.create({ ...changes, ...stores?.changes }));
  if (hasBalances) {
    await workloads.fund();
    await workloads.deposit('before', '9000000000');
  }
  if (stores !== undefined) await during(screen, 'standby', () => createStandby(context, stores.bucket));
  const bot =
    historyImage === undefined
      ? undefined
      : await during(screen, 'exchange', () => startExchange(context, historyImage));
  await workloads.waitUntilReady();
  const load = await during(screen, 'clients', () => startLoad(client, kubectl, images['node-app'], bot));
  const atStart = await during(screen, 'warm-up', () => load.countsAfter(WARM_UP_ORDERS));

  const pods = await workloads.pods();
  const afterOperator = await during(screen, 'operator upgrade', async () => {
    await migrateToChart(kubectl, images);
    await workloads.waitForReconcile();
    return load.countsAfter(SETTLING_ORDERS);
  });
  const restarted = restartedPods(pods, await workloads.pods());

  if (hasBalances) await during(screen, 'history upgrade', () => upgradeHistory(context));
  const atEnd = await during(screen, 'workload upgrade', async () => {
    await upgradeCatalog(images);
    await workloads.waitForImages(images);
    if (hasBalances) {
      // Only the upgraded ledger can hold this total.
      await workloads.deposit('after', '10000000000');
      expect(await workloads.deposit('before', '9000000000')).toBe(19e9);
    }
    await workloads.rollOutApp();
    await workloads.backUp();
    if (hasStandby) await waitForStandby(context);
    return load.countsAfter(SETTLING_ORDERS);
  });
  const violations = await during(screen, 'verification', () => load.finish());

  const operator = { pods: pods.length, restarts: restarted.length, ...between(atStart, afterOperator) };
  context.report({
    release,
    operator,
    workloads: between(afterOperator, atEnd),
    failures: atEnd.failures,
    ...violations,
  });
  expect(restarted).toEqual([]);
  const { failed } = between(atStart, atEnd);
  expect({ failed, ...violations }, atEnd.failures.join('\n')).toEqual({
    failed: 0,
    lost: 0,
    duplicates: 0,
    severed: 0,
    differences: [],
  });

  // A failed run leaves everything in place for inspection.
  await uninstall();
  await during(screen, 'operator', async (step) =>
    installOperator(kubectl, await operatorImages(step, { load: true }), step),
  );
});
