import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findHostProgram } from '../../hack/local/cluster/host-programs.ts';
import { layout } from '../../hack/local/cluster/layout.ts';
import { debianProgram } from './debian-program.ts';

/** Returns the path of the host's promtool, or else of Debian's, which is downloaded into the cache on first use. */
export async function promtoolPath(): Promise<string> {
  const { bin, root } = layout();
  const path = findHostProgram('promtool') ?? join(bin, 'promtool');
  if (existsSync(path)) return path;
  await mkdir(bin, { recursive: true });
  const folder = await mkdtemp(join(root, 'promtool-'));
  try {
    const program = await debianProgram('promtool', 'prometheus', folder);
    // Releases after Debian 12 and Ubuntu 22.04 may ship promtool as a separate package.
    await rename(existsSync(program) ? program : await debianProgram('promtool', 'promtool', folder), path);
  } finally {
    await rm(folder, { recursive: true });
  }
  return path;
}
