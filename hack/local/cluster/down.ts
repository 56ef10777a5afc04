import { rm } from 'node:fs/promises';
import { systemClock } from '../../../operator/runtime/clock.ts';
import { CLUSTER_NAME, environmentFor } from './environment.ts';
import { isEngineResponding, stopEngine } from './from-source/engine.ts';
import { deleteKindCluster } from './kind.ts';
import { layout } from './layout.ts';
import { takeLock } from './lock.ts';
import { readState } from './state.ts';

const LOCK_WAIT_MS = 30 * 60_000;

/**
 * Deletes the cluster. If `engine` is set, also stops the private container engine. The user's own Docker is never
 * stopped.
 */
export async function down({ engine }: { readonly engine: boolean }): Promise<void> {
  const paths = layout();
  const report = (line: string): void => console.error(line);
  const release = await takeLock(systemClock, {
    path: paths.lock,
    doing: 'deleting the cluster',
    waitMs: LOCK_WAIT_MS,
    report,
  });
  try {
    const state = await readState(paths);
    if (state === undefined) {
      report('the kind cluster does not exist; nothing to delete');
      return;
    }
    const access = environmentFor(state.path, paths, process.env);
    if (await isEngineResponding(access.env)) {
      await deleteKindCluster(CLUSTER_NAME, { env: access.env });
      report('deleted the kind cluster; cached binaries and images are kept');
    } else {
      report(
        'cannot delete the kind cluster because the container engine is not running: start it, as `make kind-up` does, and try again',
      );
    }
    if (engine && state.path.engine === 'private') {
      await stopEngine(systemClock, paths);
      await rm(paths.state, { force: true });
      report('stopped the private container engine');
    }
  } finally {
    await release();
  }
}
