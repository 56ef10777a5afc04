import { globSync } from 'node:fs';
import { copyFile, mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { dockerBuild } from '../../hack/local/cluster/docker-build.ts';
import { baseImage, clusterEnv, loadImages } from '../../hack/local/cluster/env.ts';
import { downloadPackages, findDebianMirror, unpack } from '../../hack/local/cluster/from-source/debian.ts';
import { layout } from '../../hack/local/cluster/layout.ts';
import { type ServerProcess, startServer } from '../control-plane/server-process.ts';

const DEBIAN_PACKAGES = ['syslog-ng-core', 'libivykis0', 'libjson-c5', 'libglib2.0-0', 'libpcre3'];

/** Starts syslog-ng from the distribution's packages, which are unpacked in `folder` instead of being installed. */
export async function startSyslogNg(
  config: string,
  env: Readonly<Record<string, string>>,
  folder: string,
): Promise<ServerProcess> {
  const root = await unpackPackages(folder);
  const libraries = globSync(`${root}/{,usr/}lib/{syslog-ng,*-linux-gnu}`);
  const modules = globSync(`${root}/usr/lib/syslog-ng/*/libaffile.so`).map(dirname);
  const variables = Object.entries({ ...env, LD_LIBRARY_PATH: libraries.join(':') }).map((entry) => entry.join('='));
  const state = ['persist-file', 'pidfile', 'control'].map((name) => `--${name}=${join(folder, name)}`);
  const flags = ['--foreground', '--stderr', '--no-caps', `--cfgfile=${config}`, `--module-path=${modules.join(':')}`];
  return startServer('syslog-ng', ['env', ...variables, join(root, 'usr/sbin/syslog-ng'), ...flags, ...state], folder);
}

/** Builds an image with the same packages at their usual paths, and loads it into the nodes of the kind cluster. */
export async function loadSyslogNgImage(folder: string): Promise<string> {
  const ref = 'sluice/syslog-ng:3.38';
  const root = await unpackPackages(folder);
  const libraries = globSync(`${root}/{,usr/}lib/{syslog-ng,*-linux-gnu}`);
  const programs = globSync(`${root}/usr/{sbin/syslog-ng,lib/syslog-ng/*/*.so}`);
  const linked = await run('env', [`LD_LIBRARY_PATH=${libraries.join(':')}`, 'ldd', ...programs]);
  // The base image has glibc and little else.
  const needed = new Set(linked.match(/(?<==> )\/\S+/g)?.filter((path) => !/\/lib(c|m)\.so/.test(path)));
  await mkdir(join(root, 'libraries'));
  for (const path of needed) await copyFile(path, join(root, 'libraries', basename(path)));
  const copies = ['usr/sbin', 'usr/lib/syslog-ng', 'libraries'].map((path) => `COPY ${path} /${path}`);
  const dockerfile = [`FROM ${await baseImage()}`, ...copies, 'ENV LD_LIBRARY_PATH=/libraries'].join('\n');
  await dockerBuild({ ref, dockerfile, context: root }, (await clusterEnv()).env);
  await loadImages([ref]);
  return ref;
}

async function unpackPackages(folder: string): Promise<string> {
  const [downloads, root] = [join(folder, 'downloads'), join(folder, 'syslog-ng')];
  const context = { log: join(folder, 'apt.log'), signal: new AbortController().signal };
  if (findDebianMirror() === undefined) {
    await mkdir(downloads);
    const plan = await run('apt-get', [
      'install',
      '--simulate',
      '--reinstall',
      '--no-install-recommends',
      'syslog-ng-core',
    ]);
    await run('apt-get', ['download', ...(plan.match(/(?<=^Inst )\S+/gm) ?? [])], { cwd: downloads });
  } else {
    const packages = DEBIAN_PACKAGES.map((name) => ({ name, suite: 'bookworm', version: '' }) as const);
    await downloadPackages({ ...layout(), apt: join(folder, 'apt') }, packages, downloads, context);
  }
  await unpack(globSync(`${downloads}/*.deb`), root, context);
  return root;
}
