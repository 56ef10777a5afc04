/**
 * `make foreign-cluster`: installs a release on a second kind cluster that is unlike the local one, and uses all three
 * kinds. Prints one JSON line. `--keep` leaves the cluster running. See docs/development/local-cluster.md.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { systemClock } from '@sluice/runtime';
import { createScreen, during } from '../../../cli/screen/screen.ts';
import { hostAddress, up } from '../../../hack/local/cluster/env.ts';
import { startRegistry } from '../../../hack/test/servers/registry.ts';
import { convertAndRollOut } from './app.ts';
import { failOverAndRestore } from './book.ts';
import { deleteCluster, ForeignCluster } from './cluster.ts';
import { takeNumbers } from './counter.ts';
import { installChart, publishRelease } from './install.ts';
import { restrictNamespaces } from './restrictions.ts';

const { values } = parseArgs({ options: { keep: { type: 'boolean', default: false } } });
const screen = createScreen(systemClock, process.stderr);
// The local cluster provides the container engine, the node image and the network that the registry listens on.
await during(screen, 'local cluster', (step) => up((line) => step.update(line)));
const folder = await mkdtemp(join(tmpdir(), 'sluice-foreign-'));
const registry = await during(screen, 'registry', async () => startRegistry(folder, await hostAddress()));

async function exercise(): Promise<boolean> {
  const release = await during(screen, 'release', () => publishRelease(registry, folder));
  const cluster = await during(screen, 'foreign cluster', () => ForeignCluster.create(folder, registry.host));
  try {
    await during(screen, 'restrictions', () => restrictNamespaces(cluster, registry.dockerConfig));
    await during(screen, 'helm install', () => installChart(cluster, registry));
    const books = await during(screen, 'order book', (step) => failOverAndRestore(cluster, step));
    const repeated = await during(screen, 'counter', (step) => takeNumbers(cluster, step));
    const severed = await during(screen, 'app', (step) => convertAndRollOut(cluster, release, step));
    const lost = books.reduce((sum, book) => sum + book.lost, 0);
    const duplicates = books.reduce((sum, book) => sum + book.duplicates, repeated);
    console.log(JSON.stringify({ installed: true, lost, duplicates, severed }));
    return lost === 0 && duplicates === 0 && severed === 0;
  } catch (error) {
    console.error(await cluster.describe());
    throw error;
  } finally {
    cluster.close();
  }
}

try {
  process.exitCode = (await exercise()) ? 0 : 1;
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  await registry.stop();
  if (values.keep) {
    console.error(
      `The cluster is still running, without its registry: export KUBECONFIG=${join(folder, 'kubeconfig')}`,
    );
  } else {
    await deleteCluster(folder);
    await rm(folder, { recursive: true });
  }
}
