import { spawn } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock, until } from '../../../../operator/runtime/clock.ts';
import { attempt, run } from '../command.ts';
import { ClusterError } from '../errors.ts';
import { contentDigest, emptyFolder, linkPrograms } from '../files.ts';
import { type KubernetesRelease, kubernetesBin } from '../kubernetes-release.ts';
import type { Layout } from '../layout.ts';
import type { Step, StepContext } from '../steps.ts';
import { imageId, importFolder } from './engine.ts';
import { goModules, goPrograms } from './go-programs.ts';
import { kubernetesStepName, nodePrograms } from './kubernetes.ts';
import { rootfsFolder } from './node-rootfs.ts';
import { fillSystemLayer, kubeadmImages, SYSTEM_IMAGE, writeSystemImages } from './system-images.ts';

export function builtNodeImage({ version }: KubernetesRelease): string {
  return `sluice/node:v${version}`;
}

/** The programs in the node image that come from neither Kubernetes nor Debian. */
export const nodeImagePrograms = [goPrograms.node, goPrograms.coredns];

const CONTAINERD_LIMIT_MS = 20_000;
/** The directory into which a new containerd store unpacks its first layer. */
const FIRST_SNAPSHOT = 'var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs';

/**
 * The step that builds the kind node image from the root file system, the Kubernetes binaries and the system images.
 */
export function nodeImageStep(paths: Layout, release: KubernetesRelease, env: NodeJS.ProcessEnv): Step {
  const sources = ['node-image.ts', 'system-images.ts'].map((name) => contentDigest(join(import.meta.dirname, name)));
  return {
    name: 'node-image',
    version: release.version,
    inputs: sources,
    after: [
      'engine',
      'engine-packages',
      'node-rootfs',
      kubernetesStepName(release),
      ...nodeImagePrograms.map(({ name }) => name),
    ],
    outputs: [],
    present: async () => (await imageId(builtNodeImage(release), env)) !== undefined,
    lane: 'fetch',
    run: (context) => nodeImage(paths, release, env, context),
  };
}

async function nodeImage(
  paths: Layout,
  release: KubernetesRelease,
  env: NodeJS.ProcessEnv,
  context: StepContext,
): Promise<void> {
  const images = await writeSystemImages(paths, release, context);
  const folder = await emptyFolder(join(paths.scratch, 'node'));
  await copyBinaries(paths, release, folder);
  await writeContainerdConfig(paths, release, folder, context);
  await writeManifests(folder);
  await unpackImages(paths, images, folder, context);
  await fillSystemLayer(paths, release, join(folder, FIRST_SNAPSHOT), context);
  await importFolders([rootfsFolder(paths), folder], builtNodeImage(release), env, context);
  for (const name of ['images', 'node', 'node-whole']) await rm(join(paths.scratch, name), { recursive: true });
}

async function copyBinaries(paths: Layout, release: KubernetesRelease, folder: string): Promise<void> {
  const bin = join(folder, 'usr/local/bin');
  await linkPrograms(['containerd', 'ctr', 'containerd-shim-runc-v2'], join(paths.engine, 'usr/bin'), bin);
  await linkPrograms(['runc'], join(paths.engine, 'usr/sbin'), bin);
  await linkPrograms(nodePrograms, kubernetesBin(paths, release), join(folder, 'usr/bin'));
  await mkdir(join(folder, 'kind/manifests'), { recursive: true });
  await writeFile(join(folder, 'kind/version'), `v${release.version}`);
}

/** Configures containerd with the pause image of this Kubernetes version, and adds kind's hook to the base OCI spec. */
async function writeContainerdConfig(
  paths: Layout,
  release: KubernetesRelease,
  folder: string,
  context: StepContext,
): Promise<void> {
  const sandbox = (await kubeadmImages(paths, release, context)).find((ref) => ref.includes('/pause:'));
  const settings = await readFile(join(rootfsFolder(paths), 'etc/containerd/config.toml'), 'utf8');
  await mkdir(join(folder, 'etc/containerd'), { recursive: true });
  await writeFile(
    join(folder, 'etc/containerd/config.toml'),
    settings.replace(/sandbox_image = ".*"/, `sandbox_image = "${sandbox}"`),
  );
  const spec = JSON.parse(await run(join(paths.engine, 'usr/bin/ctr'), ['oci', 'spec'], context)) as {
    hooks?: Record<string, object[]>;
    process: { rlimits?: unknown };
  };
  spec.hooks = { ...spec.hooks, createContainer: [{ path: '/kind/bin/mount-product-files.sh' }] };
  delete spec.process.rlimits;
  await writeFile(join(folder, 'etc/containerd/cri-base.json'), JSON.stringify(spec));
}

/** Writes the manifests of the pod network and of the volume provisioner, which kind applies to a new cluster. */
async function writeManifests(folder: string): Promise<void> {
  for (const name of ['default-cni.yaml', 'default-storage.yaml']) {
    const text = await readFile(join(goModules, goPrograms.node.module, 'manifests', name), 'utf8');
    await writeFile(join(folder, 'kind/manifests', name), text.replace('IMAGE', SYSTEM_IMAGE));
  }
}

/**
 * Unpacks images into the node's containerd image store. This runs containerd on the host, because in a build container
 * the store would be an overlay on top of an overlay, which Linux rejects.
 */
async function unpackImages(paths: Layout, images: string, folder: string, context: StepContext): Promise<void> {
  const runtime = await emptyFolder(join(paths.scratch, 'containerd'));
  const socket = join(runtime, 'c.sock');
  const settings = [
    'version = 2',
    `root = "${join(folder, 'var/lib/containerd')}"`,
    `state = "${join(runtime, 'state')}"`,
    'disabled_plugins = ["io.containerd.grpc.v1.cri"]',
    '[grpc]',
    `  address = "${socket}"`,
  ];
  await writeFile(join(runtime, 'config.toml'), settings.join('\n'));
  const daemon = spawn(join(paths.engine, 'usr/bin/containerd'), ['--config', join(runtime, 'config.toml')], {
    stdio: 'ignore',
  });
  const ended = new Promise((resolve) => daemon.on('close', resolve));
  daemon.on('error', () => {});
  try {
    const ctr = (...args: string[]): [string, string[], typeof context] => [
      join(paths.engine, 'usr/bin/ctr'),
      ['--address', socket, '--namespace', 'k8s.io', ...args],
      context,
    ];
    const isResponding = async (): Promise<boolean> => (await attempt(...ctr('version'))).code === 0;
    if (!(await until(systemClock, { limitMs: CONTAINERD_LIMIT_MS, everyMs: 200 }, isResponding))) {
      throw new ClusterError(
        'SLUICE_COMMAND_FAILED',
        `containerd, which unpacks the system images, did not start in time; see the log in ${context.log}`,
      );
    }
    const [program, args] = ctr('images', 'import', '--digests=false', '-');
    await run('bash', ['-c', 'tar -C "$0" --create . | "$@"', images, program, ...args], context);
    const refs = (await run(...ctr('images', 'ls', '-q'))).split('\n').filter(Boolean);
    for (const ref of refs) await run(...ctr('images', 'label', ref, 'io.cri-containerd.image=managed'));
  } finally {
    daemon.kill();
    await ended;
  }
}

/** Imports `folders` as a single-layer image. Files in later folders override those in earlier ones. */
async function importFolders(
  folders: readonly string[],
  ref: string,
  env: NodeJS.ProcessEnv,
  { log, signal }: StepContext,
): Promise<void> {
  const whole = await emptyFolder(`${folders.at(-1)}-whole`);
  // Use hard links to avoid copying. An overridden file is unlinked first, so that its source is not modified.
  const merge = ['--archive', '--link', '--remove-destination', '--no-target-directory'];
  for (const folder of folders) await run('cp', [...merge, folder, whole], { log, signal });
  const changes = [
    'ENV container=docker',
    'STOPSIGNAL SIGRTMIN+3',
    'ENTRYPOINT ["/usr/local/bin/entrypoint","/sbin/init"]',
  ];
  const previous = await imageId(ref, env);
  await importFolder(ref, whole, changes, env, { log, signal });
  // The engine keeps the previous image while a node uses it.
  if (previous !== undefined) await attempt('docker', ['image', 'rm', previous], { env, log, signal });
}
