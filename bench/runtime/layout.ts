import { resolve } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { layout } from '../../hack/local/cluster/layout.ts';

/** Directories used by this benchmark. Binaries and results are kept out of the source directories. */
export const places = {
  root: resolve(import.meta.dirname, '../..'),
  operators: resolve(import.meta.dirname, 'operators'),
  /** Build output is shared by all of a user's clones, like the cluster's build cache. */
  builds: resolve(layout().root, 'bench'),
  results: resolve(import.meta.dirname, '../../.cache/bench/runtime'),
};

export async function currentCommit(): Promise<string> {
  return (await run('git', ['rev-parse', '--short', 'HEAD'], { cwd: places.root })).trim();
}
