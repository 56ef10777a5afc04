import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { hostAddress } from '../../hack/local/cluster/env.ts';
import { startRegistry } from '../../test-harness/servers/registry.ts';
import { drill } from '../fixtures/drill.ts';
import { convertAndRollOut } from './foreign-cluster/app.ts';
import { failOverAndRestore } from './foreign-cluster/book.ts';
import { ForeignCluster } from './foreign-cluster/cluster.ts';
import { takeNumbers } from './foreign-cluster/counter.ts';
import { installChart, publishRelease } from './foreign-cluster/install.ts';
import { restrictNamespaces } from './foreign-cluster/restrictions.ts';

drill('a release works on a cluster that is unlike the local one', ['operator'], async (context) => {
  const { screen, cleanUp } = context;
  const { path: folder } = cleanUp.use(await mkdtempDisposable(join(tmpdir(), 'sluice-release-')));
  // The registry listens on the network of the local cluster, which the second cluster shares.
  const registry = await during(screen, 'registry', async () => startRegistry(folder, await hostAddress()));
  cleanUp.defer(() => registry.stop());
  const release = await during(screen, 'release', () => publishRelease(registry, folder));
  const cluster = await during(screen, 'foreign cluster', () =>
    ForeignCluster.create(context, registry.host, Boolean(process.env.KEEP)),
  );

  try {
    await during(screen, 'restrictions', () => restrictNamespaces(cluster, registry.dockerConfig));
    await during(screen, 'helm install', () => installChart(cluster, registry));
    const books = await during(screen, 'order book', (step) => failOverAndRestore(cluster, step));
    const repeated = await during(screen, 'counter', (step) => takeNumbers(cluster, step));
    const severed = await during(screen, 'app', (step) => convertAndRollOut(cluster, release, step));
    const lost = books.reduce((sum, book) => sum + book.lost, 0);
    const duplicates = books.reduce((sum, book) => sum + book.duplicates, repeated);
    context.report({ installed: true, lost, duplicates, severed });
    expect({ lost, duplicates, severed }).toEqual({ lost: 0, duplicates: 0, severed: 0 });
  } catch (error) {
    console.error(await cluster.describe());
    throw error;
  }
});
