import { randomBytes } from 'node:crypto';
import { seededRandom } from '@sluice/runtime/testing';
import { expect, inject, onTestFinished, test } from 'vitest';
import { byTier } from '../../../test-harness/tier.ts';
import { appDeploymentController } from '../app-deployment/controller.ts';
import { simulateKubelet } from '../app-deployment/testing/kubelet.ts';
import { restrictToNames } from '../testing/restrict-to-namespaces.ts';
import { catalog } from '../testing/scenarios/catalog.ts';
import { startController } from '../testing/start-controller.ts';
import { fleetUpgradeController } from './controller.ts';
import { operateFleet } from './testing/random-operations.ts';

// The real controllers, API server and kube-controller-manager, with a simulated kubelet.

const { tenants, steps } = byTier({ short: { tenants: 3, steps: 4 }, long: { tenants: 120, steps: 7 } });
const prefix = `release-${randomBytes(4).toString('hex')}`;

test(`in a random order of merges, releases, suspensions and reinstallations, none of ${tenants} tenants changes its version outside a release`, {
  timeout: 1_800_000,
}, async () => {
  const running = await startController(
    inject('kubeconfig'),
    new RegExp(`^(${prefix}-.*)?$`),
    restrictToNames(fleetUpgradeController({ catalog }), prefix),
    appDeploymentController({ catalog, fleetUpgrades: true, poll: async () => undefined }),
  );
  const { client } = running;
  const labelSelector = `fleet=${prefix}`;
  const stopKubelet = await simulateKubelet(client, prefix, { labelSelector });
  onTestFinished(async () => {
    await stopKubelet();
    await client.raw('DELETE', `/apis/sluice.dev/v1alpha1/fleetupgrades?labelSelector=${labelSelector}`);
    await running.stop();
  });
  await operateFleet({
    client,
    random: seededRandom(1),
    prefix,
    tenants,
    applications: ['api'],
    steps,
    expectEventually: (read, expected) => expect.poll(read, { timeout: 600_000, interval: 500 }).toEqual(expected),
  });
});
