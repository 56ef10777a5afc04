import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { TestProject } from 'vitest/node';
import { goBinary, imageContents, writeContents } from '../hack/build/images/contents.ts';
import { imageSources, orderBookLog } from '../hack/build/images/sources.ts';
import { BUNDLED_PROGRAMS, BUNDLES_VARIABLE, SHARED_BUNDLES_VARIABLE } from './programs.ts';

/**
 * Global setup of the standalone and integration projects: builds the programs that `programPath` and `logProgram` return,
 * once for all files. Resolves to the teardown function.
 */
export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const root = resolve(import.meta.dirname, '..');
  const shared = process.env[SHARED_BUNDLES_VARIABLE];
  const folder = shared ?? (await mkdtemp(join(tmpdir(), 'sluice-bundles-')));
  for (const name of BUNDLED_PROGRAMS) {
    if (existsSync(join(folder, name))) continue;
    // Outside a pod, counter replicas read a kubeconfig.
    const source = { ...imageSources[name], beside: [], readsKubeconfig: name === 'sequence-counter' };
    await writeContents(join(folder, name), await imageContents(root, name, source, folder));
  }
  // The standalone tests must run without Go.
  if (project.name !== 'standalone') await writeContents(folder, [await goBinary(root, orderBookLog, folder)]);
  process.env[BUNDLES_VARIABLE] = folder;
  return async () => {
    if (shared === undefined) await rm(folder, { recursive: true });
  };
}
