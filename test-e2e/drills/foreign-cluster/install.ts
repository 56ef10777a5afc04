import { join, resolve } from 'node:path';
import { helmPath } from '../../../hack/build/chart/helm.ts';
import { defaultVersion } from '../../../hack/build/images/build.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import type { ForeignCluster } from './cluster.ts';
import { OPERATOR_NAMESPACE, PULL_SECRET } from './restrictions.ts';

const build = resolve(import.meta.dirname, '../../../hack/build');

/** A registry that requires the password in the folder `dockerConfig`. */
export interface PrivateRegistry {
  readonly host: string;
  readonly dockerConfig: string;
}

/** The files and the sample image of a release. */
export interface Release {
  /** The path of the kubectl plugin. */
  readonly plugin: string;
  readonly appImage: string;
}

/** Runs the programs behind `make release` and `make images`, and unpacks the kubectl plugin. */
export async function publishRelease({ host, dockerConfig }: PrivateRegistry, folder: string): Promise<Release> {
  const env = { ...process.env, DOCKER_CONFIG: dockerConfig };
  const registry = ['--registry', `http://${host}/sluice`];
  const files = join(folder, 'release');
  await run(process.execPath, [join(build, 'release/main.ts'), ...registry, '--output', files], { env });
  const app = ['build', 'go-app', ...registry, '--output', join(folder, 'images')];
  const appImage = (await run(process.execPath, [join(build, 'images/main.ts'), ...app], { env })).split('@')[0] ?? '';
  await run('tar', ['-xzf', `kubectl-sluice-${defaultVersion}.tgz`], { cwd: files });
  return { plugin: join(files, 'package/bin/kubectl-sluice.js'), appImage };
}

/** Installs the chart from the registry, and waits until the operator is ready. */
export async function installChart({ env }: ForeignCluster, { host, dockerConfig }: PrivateRegistry): Promise<void> {
  const values = {
    imagePullSecrets: [{ name: PULL_SECRET }],
    podSecurityIds: 'platform',
    resources: { limits: { cpu: '1' } },
  };
  const args = [
    ...['install', 'sluice', `oci://${host}/sluice/charts/sluice`, '--namespace', OPERATOR_NAMESPACE],
    ...['--plain-http', '--registry-config', join(dockerConfig, 'config.json')],
    ...['--values', '-', '--wait', '--timeout', '5m'],
  ];
  await run(await helmPath(), args, { env, input: JSON.stringify(values) });
}
