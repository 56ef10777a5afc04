import type { Step } from '../../../cli/screen/screen.ts';
import { run } from '../cluster/command.ts';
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
  if ((await imageId(ref, env)) === undefined)
    await run('docker', ['build', '--quiet', '--tag', ref, '--file', '-', await context()], { env, input: dockerfile });
  step.update(`loading ${ref} into the nodes`);
  await loadImages([ref]);
  return ref;
}
