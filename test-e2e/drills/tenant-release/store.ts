import { readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { Step } from '../../../cli/screen/screen.ts';
import { tenantChartDirectory } from '../../../hack/build/chart/tenant.ts';
import { hasRegistry } from '../../../hack/local/cluster/env.ts';
import { emptyFolder } from '../../../hack/local/cluster/files.ts';
import { downloadPackages, downloadWithDependencies, unpack } from '../../../hack/local/cluster/from-source/debian.ts';
import { layout } from '../../../hack/local/cluster/layout.ts';
import { loadOwnImage } from '../../../hack/local/deploy/own-image.ts';

const LIBRARIES = ['libatomic1', 'libjemalloc2', 'liblzf1', 'libssl3', 'libsystemd0'];

/** Returns the values of the chart's example Valkey. Without a registry, it runs Debian's Redis instead. */
export async function storeValues(step: Step): Promise<object> {
  const values = parse(await readFile(join(tenantChartDirectory, 'examples/valkey.yaml'), 'utf8'));
  if (await hasRegistry()) return values;
  const [container] = values.extraObjects.store.spec.template.spec.containers;
  container.image = await loadOwnImage(step, 'sluice/redis:7.0.15', 'FROM scratch\nCOPY . /\n', unpackRedis);
  container.command[0] = '/usr/bin/redis-server';
  return values;
}

async function unpackRedis(): Promise<string> {
  const folder = await emptyFolder(join(layout().scratch, 'redis-image'));
  const root = join(folder, 'root');
  const downloads = join(folder, 'packages');
  const context = { log: join(layout().logs, 'redis-image.log'), signal: new AbortController().signal };
  await unpack(await downloadWithDependencies(layout(), LIBRARIES, downloads, context), root, context);
  const redis = { name: 'redis-tools', suite: 'bookworm', version: '7.0.15' } as const;
  await unpack(await downloadPackages(layout(), [redis], downloads, context), root, context);
  // The name by which the program is started selects its role.
  await symlink('redis-check-rdb', join(root, 'usr/bin/redis-server'));
  return root;
}
