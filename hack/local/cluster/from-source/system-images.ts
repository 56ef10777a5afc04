import { hash } from 'node:crypto';
import { globSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { run } from '../command.ts';
import { copyProgram, emptyFolder, linkPrograms } from '../files.ts';
import { type KubernetesRelease, kubernetesBin } from '../kubernetes-release.ts';
import type { Layout } from '../layout.ts';
import type { StepContext } from '../steps.ts';
import { PATH_VARIABLE } from './engine.ts';
import { podPrograms } from './kubernetes.ts';
import { rootfsFolder } from './node-rootfs.ts';

/** The image with the node agent and iptables. An add-on expects this tag on the nodes of existing clusters. */
export const SYSTEM_IMAGE = 'sluice/cnid:v1.34.3';

/** Scripts that adapt what kubeadm configures to the older versions of etcd and CoreDNS that are packaged. */
const adapters = {
  // etcd 3.5 has no feature gates, and its progress notifications are experimental.
  etcd: `for flag; do
  shift
  case $flag in
    --feature-gates=*) ;;
    --watch-progress-notify-interval=*) set -- "$@" "--experimental-\${flag#--}" ;;
    *) set -- "$@" "$flag" ;;
  esac
done
exec /usr/bin/etcd "$@"`,
  // CoreDNS 1.8 cannot exempt the cluster's own names from its cache, so it runs without one.
  'start-coredns': `sed '/^ *cache .*{/,/}/d' /etc/coredns/Corefile > /dev/shm/Corefile
exec coredns -conf /dev/shm/Corefile`,
};

/** The entry points of the images whose pods specify no command. */
const entryPoints: Readonly<Record<string, string>> = { pause: 'pause', coredns: 'start-coredns' };

/**
 * Writes the images that are preloaded on the nodes, and returns a directory with the contents of a `docker save` archive.
 * They all share one layer, which is empty until `fillSystemLayer` is called for it.
 */
export async function writeSystemImages(
  paths: Layout,
  release: KubernetesRelease,
  context: StepContext,
): Promise<string> {
  const folder = await emptyFolder(join(paths.scratch, 'images'));
  // An empty tar archive. With the usual two blocks of zeros, other images could have a layer with the same digest.
  const layer = Buffer.alloc(7 * 512);
  await writeFile(join(folder, 'layer.tar'), layer);
  const rootfs = { type: 'layers', diff_ids: [`sha256:${hash('sha256', layer)}`] };
  const manifest = [];
  for (const ref of [...(await kubeadmImages(paths, release, context)), SYSTEM_IMAGE]) {
    const name = imageName(ref);
    const config = { Env: [PATH_VARIABLE], Entrypoint: [entryPoints[name] ?? name] };
    await writeFile(join(folder, name), JSON.stringify({ architecture: 'amd64', os: 'linux', config, rootfs }));
    manifest.push({ Config: name, RepoTags: [ref], Layers: ['layer.tar'] });
  }
  await writeFile(join(folder, 'manifest.json'), JSON.stringify(manifest));
  return folder;
}

/** Lists the images that this version of kubeadm requires. */
export async function kubeadmImages(
  paths: Layout,
  release: KubernetesRelease,
  context: StepContext,
): Promise<string[]> {
  const args = ['config', 'images', 'list', '--kubernetes-version', `v${release.version}`];
  const list = await run(join(kubernetesBin(paths, release), 'kubeadm'), args, context);
  return list.split('\n').filter((line) => line !== '');
}

/** Returns the name of an image without its registry, path and tag. */
export function imageName(ref: string): string {
  return basename(ref).split(':')[0] ?? '';
}

/**
 * Puts the programs of the system pods into the unpacked layer in `folder`. Importing them would copy and hash 400 MB
 * three times. iptables uses the nft backend, like the container engine. The libraries of all its extensions are
 * required: without libm, Services with several endpoints fail.
 */
export async function fillSystemLayer(
  paths: Layout,
  release: KubernetesRelease,
  folder: string,
  context: StepContext,
): Promise<void> {
  const root = rootfsFolder(paths);
  const bin = join(folder, 'usr/local/bin');
  await linkPrograms(podPrograms, kubernetesBin(paths, release), bin);
  await linkPrograms(['agent', 'pause', 'coredns'], paths.bin, bin);
  for (const [name, text] of Object.entries(adapters))
    await writeFile(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });

  const extensions = globSync('usr/lib/*/xtables/*.so', { cwd: root }).map((path) => `/${path}`);
  const tools = ['/usr/sbin/xtables-nft-multi', '/usr/sbin/conntrack', '/usr/sbin/nft', '/usr/bin/busybox'];
  const programs = ['/usr/bin/etcd', ...tools, ...extensions];
  const linked = await run('chroot', [root, '/usr/bin/ldd', ...programs], context);
  const libraries = [...linked.matchAll(/^\s+(?:\S+ => )?(\/\S+) \(0x/gm)].map(([, library = '']) => library);
  // chroot resolves the absolute symlinks among the libraries.
  const files = [...new Set([...programs, ...libraries])];
  const targets = (await run('chroot', [root, '/usr/bin/realpath', ...files], context)).split('\n');
  for (const [index, file] of files.entries()) await copyProgram(join(root, targets[index] ?? ''), join(folder, file));
  for (const name of ['iptables', 'ip6tables'].flatMap((name) => [name, `${name}-save`, `${name}-restore`]))
    await symlink('xtables-nft-multi', join(folder, 'usr/sbin', name));
  await mkdir(join(folder, 'bin'));
  for (const applet of ['sh', 'sed', 'ip']) await symlink('/usr/bin/busybox', join(folder, 'bin', applet));
}
