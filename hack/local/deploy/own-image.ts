import type { Step } from '../../../cli/screen/screen.ts';
import { dockerBuild } from '../cluster/docker-build.ts';
import { clusterEnv, loadImages } from '../cluster/env.ts';
import { imageId } from '../cluster/from-source/engine.ts';

/** Builds an image from the folder that `context` prepares unless it exists, and loads it into the nodes. */
export async function loadOwnImage(
  step: Step,
  ref: string,
  dockerfile: string,
  context: () => Promise<string>,
): Promise<string> {
  const { env } = await clusterEnv();
  if ((await imageId(ref, env)) === undefined) await dockerBuild({ ref, dockerfile, context: await context() }, env);
  step.update(`loading ${ref} into the nodes`);
  await loadImages([ref]);
  return ref;
}
