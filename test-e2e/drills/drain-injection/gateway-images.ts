/** Builds the images of the servers and gateways that `compareGateways` runs. */
import { globSync } from 'node:fs';
import { copyFile, mkdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { run } from '../../../hack/local/cluster/command.ts';
import { hasRegistry, loadImages } from '../../../hack/local/cluster/env.ts';
import { contentDigest } from '../../../hack/local/cluster/files.ts';
import { loadCondaImage } from '../../../hack/local/cluster/from-source/conda-image.ts';
import { downloadPackages, unpack } from '../../../hack/local/cluster/from-source/debian.ts';
import { buildProgramImage } from '../../../hack/local/cluster/from-source/program-image.ts';
import { layout } from '../../../hack/local/cluster/layout.ts';
import { pythonWith } from '../../../test-harness/python-env.ts';

export const programs = join(import.meta.dirname, 'programs');
const NGINX_VERSION = '1.22.1';

export type GatewayImages = Readonly<Record<'go' | 'python' | 'nginx' | 'envoy', string>>;

export async function loadGatewayImages(): Promise<GatewayImages> {
  const goSource = join(programs, 'server.go');
  const requirements = join(programs, 'envoy-requirements.txt');
  return {
    go: await load(`sluice/plain-server:${contentDigest(goSource).slice(0, 12)}`, (path) =>
      run('go', ['build', '-o', path, goSource], { env: { ...process.env, CGO_ENABLED: '0', GOFLAGS: '' } }),
    ),
    python: await loadCondaImage(['python=3.13', 'uvicorn', 'websockets']),
    nginx: (await hasRegistry()) ? `nginx:${NGINX_VERSION}` : await load(`sluice/nginx:${NGINX_VERSION}`, placeNginx),
    envoy: await load(`sluice/envoy:${contentDigest(requirements).slice(0, 12)}`, (path) => {
      const [binary = ''] = globSync(
        join(dirname(pythonWith(requirements)), '../lib/*/site-packages/envoy/_bin/envoy'),
      );
      return copyFile(binary, path);
    }),
  };
}

async function load(ref: string, place: (path: string) => Promise<unknown>): Promise<string> {
  await buildProgramImage(ref, place);
  await loadImages([ref]);
  return ref;
}

/** Fills a folder with Debian's nginx and the libraries that the base image lacks. */
async function placeNginx(folder: string): Promise<void> {
  const scratch = dirname(folder);
  const context = { log: join(scratch, 'nginx.log'), signal: new AbortController().signal };
  const packages = ['nginx', 'libcrypt1', 'libpcre2-8-0', 'libssl3', 'zlib1g'].map((name) => {
    return { name, suite: 'bookworm', version: name === 'nginx' ? NGINX_VERSION : '' } as const;
  });
  const root = join(scratch, 'root');
  await unpack(await downloadPackages(layout(), packages, join(scratch, 'packages'), context), root, context);
  await mkdir(folder);
  for (const file of globSync(['usr/sbin/nginx', '{,usr/}lib/*/lib*.so.?'], { cwd: root }))
    await copyFile(join(root, file), join(folder, basename(file)));
}
