import { SequenceCounter } from '@sluice/api';
import { during, type Screen, type Step } from '../../../cli/screen/screen.ts';
import { buildImages, laterVersion, withLaterVersion } from '../../build/images/build.ts';
import { loadImages, up } from '../cluster/env.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import { installOperator, operatorImages } from '../deploy/operator.ts';
import { writeOverlay } from '../deploy/overlay.ts';
import { rolledOut } from '../deploy/rollout.ts';
import { DEMO_NAMESPACE } from './endpoints.ts';
import { apps, deployFirst, versions } from './rollouts.ts';
import { type Demo, reached } from './story.ts';

type DemoImages = Awaited<ReturnType<typeof buildAll>>;

/** Starts a cluster of one node unless a cluster exists, and builds the images meanwhile. */
export async function startCluster(screen: Screen): Promise<DemoImages> {
  const engine = Promise.withResolvers<void>();
  const options = { shapes: ['single', 'full'], onEngineReady: engine.resolve } as const;
  const [images] = await Promise.all([
    engine.promise.then(() => during(screen, 'images', buildAll)),
    up(screen, options).then(engine.resolve),
  ]);
  return images;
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
  const [operator, samples] = await Promise.all([operatorImages(step, { load: false }), buildSamples()]);
  return { operator, laterBook: await withLaterVersion(operator['order-book']), ...samples };
}

/** Installs the operator with a second version of the order book, and applies config/demo. */
export async function install(screen: Screen, kubectl: Kubectl, images: DemoImages): Promise<void> {
  const { operator, laterBook, issuer, rolled } = images;
  await during(screen, 'operator', async (step) => {
    step.update('loading images into the nodes');
    await loadImages([...Object.values(operator), laterBook, issuer, ...rolled]);
    await installOperator(kubectl, { ...operator, laterBooks: { [laterVersion]: laterBook } }, step);
    const folder = await writeOverlay({ name: 'demo', base: 'config/demo', images: { 'sluice/issuer': issuer } });
    await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
  });
}

/** Deploys both apps unless they exist, and waits for them, the token issuer and the counter. */
export async function startSamples({ kubectl, client }: Demo, step: Step): Promise<void> {
  await deployFirst(client, step);
  await rolledOut(kubectl, DEMO_NAMESPACE, 'deployment/sluice-issuer', step);
  await reached(step, async () => {
    const counter = await client.get(SequenceCounter, { namespace: DEMO_NAMESPACE, name: 'invoices' });
    const ready = counter?.status?.conditions?.find(({ type }) => type === 'Ready');
    return { state: `SequenceCounter invoices: ${ready?.message}`, isReached: ready?.status === 'True' };
  });
}
