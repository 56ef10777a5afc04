import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { run } from '../command.ts';
import { dockerBuild } from '../docker-build.ts';
import { baseImage, clusterEnv, loadImages } from '../env.ts';
import { emptyFolder } from '../files.ts';
import { layout } from '../layout.ts';
import { imageId } from './engine.ts';

/** The folder of the image in which the packages are installed. */
export const CONDA_PREFIX = '/opt/conda';

/** Builds an image with unmodified conda-forge packages unless it exists, loads it into the nodes, and returns its reference. */
export async function loadCondaImage(packages: readonly string[]): Promise<string> {
  const ref = `sluice/conda:${createHash('sha256').update(packages.join()).digest('hex').slice(0, 12)}`;
  const { env } = await clusterEnv();
  if ((await imageId(ref, env)) === undefined) {
    const context = await emptyFolder(join(layout().scratch, 'image-conda'));
    const where = ['--prefix', join(context, 'conda'), '--relocate-prefix', CONDA_PREFIX];
    await run('micromamba', [
      'create',
      '--yes',
      '--quiet',
      ...where,
      '--override-channels',
      '--channel',
      'conda-forge',
      ...packages,
    ]);
    const dockerfile = `FROM ${await baseImage()}\nCOPY conda ${CONDA_PREFIX}\nUSER 65532\n`;
    await dockerBuild({ ref, dockerfile, context }, env);
    await emptyFolder(context);
  }
  await loadImages([ref]);
  return ref;
}
