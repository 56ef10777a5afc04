/** Runs Velero's server as a local process against the kind cluster, with an S3 server for its backups. */
import { mkdir, rm, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { ensureGoTool } from '../../hack/build/chart/go-tool.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { type GoProgram, moduleSources } from '../../hack/local/cluster/from-source/go-programs.ts';
import type { Kubectl } from '../../hack/local/deploy/kubectl.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { startServer, whileRunning } from '../control-plane/server-process.ts';
import { writeKubeconfig } from './controllers.ts';
import { S3_BUCKET, s3Keys, startS3 } from './s3.ts';

const MODULE = 'github.com/vmware-tanzu/velero';
const PLUGIN = 'velero-plugin-for-aws';
const NAMESPACE = 'velero';
const directory = resolve(import.meta.dirname, '../../.cache/controllers/velero');

/** Velero and its S3 plugin share a module, so that their dependencies are compiled only once. */
export const veleroProgram = {
  name: 'velero',
  version: '1.18.3',
  module: 'velero',
  programs: { [`${MODULE}/cmd/velero`]: 'velero', [`${MODULE}-plugin-for-aws/${PLUGIN}`]: PLUGIN },
} as const satisfies GoProgram;

/** Runs the `velero` command and resolves to its output. */
export type Velero = (...args: string[]) => Promise<string>;

/** Installs and starts Velero. `cleanUp` stops it and removes its namespace and CRDs. */
export async function startVelero(kubectl: Kubectl, cleanUp: AsyncDisposableStack): Promise<Velero> {
  const program = await ensureGoTool(veleroProgram);
  const source = await moduleSources(veleroProgram.module, MODULE);
  const store = await startS3();
  cleanUp.defer(() => store.stop());
  const variables = await prepareDirectory(program);
  const velero: Velero = (...args) => run('env', [...variables, program, ...args]);

  const crds = ['v1', 'v2alpha1'].flatMap((version) => ['-f', join(source, 'config/crd', version, 'bases')]);
  cleanUp.defer(async () => void (await kubectl('delete', ...crds)));
  await kubectl('apply', '--server-side', ...crds);
  await kubectl('create', 'namespace', NAMESPACE);
  cleanUp.defer(async () => void (await kubectl('delete', 'namespace', NAMESPACE)));
  // A restore fails unless Velero can read its own image name from this Deployment.
  await kubectl('-n', NAMESPACE, 'create', 'deployment', 'velero', '--image=velero', '--replicas=0');
  const config = `--config=region=us-east-1,s3ForcePathStyle=true,s3Url=${store.url}`;
  const location = ['default', '--default', '--provider=aws', `--bucket=${S3_BUCKET}`, config];
  const patience = { limitMs: 120_000, everyMs: 1_000 };
  await eventually("Velero's CRDs are served", patience, () => velero('backup-location', 'create', ...location));

  const [metrics = 0] = await freePorts(1);
  const flags = [
    `--plugin-dir=${join(directory, 'plugins')}`,
    `--metrics-address=127.0.0.1:${metrics}`,
    '--profiler-address=',
  ];
  const server = startServer('velero', ['env', ...variables, program, 'server', ...flags], directory);
  cleanUp.defer(async () => {
    // Only a running server removes the finalizers of its restores.
    await kubectl('-n', NAMESPACE, 'delete', 'restores.velero.io', '--all', '--timeout=60s').finally(server.stop);
  });
  await whileRunning([server], 'the backup location is available', patience, async () => {
    return (await velero('backup-location', 'get')).includes('Available');
  });
  return velero;
}

/** Returns the arguments of `env` for an environment that has only the kind cluster and the S3 server's credentials. */
async function prepareDirectory(program: string): Promise<string[]> {
  await rm(directory, { recursive: true, force: true });
  await mkdir(join(directory, 'plugins'), { recursive: true });
  await symlink(resolve(program, '..', PLUGIN), join(directory, 'plugins', PLUGIN));
  const kubeconfig = await writeKubeconfig(directory);
  return [
    '-i',
    `HOME=${directory}`,
    `KUBECONFIG=${kubeconfig}`,
    `VELERO_NAMESPACE=${NAMESPACE}`,
    `AWS_ACCESS_KEY_ID=${s3Keys.accessKeyId}`,
    `AWS_SECRET_ACCESS_KEY=${s3Keys.secretAccessKey}`,
    'AWS_EC2_METADATA_DISABLED=true',
  ];
}
