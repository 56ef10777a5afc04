import { OrderBook, SequenceCounter } from '@sluice/api';
import {
  type Cluster,
  connectKubeconfig,
  eventually,
  type KubeClient,
  type KubeObject,
  type Resource,
} from '@sluice/runtime';
import { during, type Screen, type Step } from '../../../cli/screen/screen.ts';
import { buildImages } from '../../build/images/build.ts';
import { CONTEXT, loadImages } from '../cluster/env.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import { installOperator, operatorImages } from '../deploy/operator.ts';
import { writeOverlay } from '../deploy/overlay.ts';
import { rolledOut } from '../deploy/rollout.ts';
import { DEMO_NAMESPACE } from './endpoints.ts';
import { apps, deployFirst, versions } from './rollouts.ts';

/**
 * Sets up the operator, token issuer and samples in the running cluster, and waits until all three kinds are Ready.
 * Existing components are reused.
 */
export async function bringUp(screen: Screen, kubectl: Kubectl): Promise<Cluster> {
  const cluster = await connectKubeconfig({ context: CONTEXT });
  const refs = await during(screen, 'images', buildAll);
  await during(screen, 'operator', (step) => installOperator(kubectl, refs, step));
  await during(screen, 'demo namespace', async (step) => {
    step.update('config/demo');
    const folder = await writeOverlay({ name: 'demo', base: 'config/demo', images: { 'sluice/issuer': refs.issuer } });
    await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
    await rolledOut(kubectl, DEMO_NAMESPACE, 'deployment/sluice-issuer', step);
  });
  await during(screen, 'samples ready', async (step) => {
    await deployFirst(cluster.client, step);
    await ready(cluster.client, OrderBook, 'spot', step);
    await ready(cluster.client, SequenceCounter, 'invoices', step);
  });
  return cluster;
}

async function buildAll(step: Step) {
  const report = (line: string): void => step.update(line);
  const buildSamples = async () => {
    const { issuer } = await buildImages(['issuer'], { report });
    // Build both app versions up front, so that the later rollout does not include a build.
    const rolled = [];
    for (const version of versions.slice(0, 2))
      rolled.push(...Object.values(await buildImages(apps, { version, report })));
    return { issuer, rolled };
  };
  // A build mostly waits for the container engine, so two run side by side.
  const [operator, { issuer, rolled }] = await Promise.all([operatorImages(step, { load: false }), buildSamples()]);
  const refs = { ...operator, issuer };
  step.update('loading images into the nodes');
  await loadImages([...Object.values(refs), ...rolled]);
  return refs;
}

type WithConditions = KubeObject & {
  status?: { conditions?: readonly { type: string; status: string; message: string; observedGeneration?: number }[] };
};

/**
 * Waits until the Ready condition is True for the latest generation. Rejects with the condition's message after
 * `deadlineMs` (three minutes by default).
 */
async function ready<T extends WithConditions>(
  client: KubeClient,
  resource: Resource<T>,
  name: string,
  step: Step,
  deadlineMs = 180_000,
): Promise<void> {
  let message = 'waiting for the operator to report its status';
  const look = async (): Promise<boolean> => {
    const object = await client.get(resource, { namespace: DEMO_NAMESPACE, name });
    const condition = object?.status?.conditions?.find(({ type }) => type === 'Ready');
    const current = condition?.observedGeneration === object?.metadata.generation ? condition : undefined;
    message = current?.message ?? message;
    step.update(`${resource.kind} ${name}: ${message}`);
    if (current?.status === 'True') return true;
    throw new Error(message);
  };
  await eventually(`${resource.kind} ${name} is Ready`, { limitMs: deadlineMs, everyMs: 500 }, look);
}
