import { globSync } from 'node:fs';
import { chmod, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { contentDigest, copyProgram, digestOf, emptyFolder } from '../files.ts';
import type { Layout } from '../layout.ts';
import type { Step } from '../steps.ts';
import { type DebianPackage, downloadPackages, unpack } from './debian.ts';
import { imageId, importFolder } from './engine.ts';

export interface BuiltImage {
  readonly ref: string;
  readonly step: Step;
}

const packages: readonly DebianPackage[] = [
  { name: 'libc6', suite: 'bookworm', version: '2.36' },
  { name: 'libstdc++6', suite: 'bookworm', version: '12.2' },
  { name: 'libgcc-s1', suite: 'bookworm', version: '12.2' },
  { name: 'ca-certificates', suite: 'bookworm', version: '20' },
];

/**
 * Builds the base image for Node.js programs when no registry is reachable. It contains the running Node.js binary (the
 * `node` npm package pinned in package-lock.json), its shared libraries and CA certificates, but no shell.
 */
export function nodeBaseImage(paths: Layout, env: NodeJS.ProcessEnv): BuiltImage {
  const recipe = [contentDigest(import.meta.filename), process.version];
  const version = process.version.slice(1);
  const ref = `sluice/node-base:${version}-${digestOf(recipe).slice(0, 12)}`;
  const step: Step = {
    name: 'node-base',
    version,
    inputs: recipe,
    after: ['engine'],
    outputs: [],
    present: async () => (await imageId(ref, env)) !== undefined,
    lane: 'fetch',
    run: async (context) => {
      const scratch = join(paths.scratch, 'node-base');
      const folder = await emptyFolder(join(scratch, 'root'));
      await unpack(await downloadPackages(paths, packages, join(scratch, 'packages'), context), folder, context);
      await writeCertificateBundle(folder);
      for (const path of globSync('usr/share/{doc,man,lintian,locale}', { cwd: folder })) {
        await rm(join(folder, path), { recursive: true });
      }
      await copyProgram(process.execPath, join(folder, 'usr/local/bin/node'));
      await writeFile(join(folder, 'etc/passwd'), 'root:x:0:0:root:/:/\nnonroot:x:65532:65532::/:/\n');
      await writeFile(join(folder, 'etc/group'), 'root:x:0:\nnonroot:x:65532:\n');
      await mkdir(join(folder, 'tmp'));
      await chmod(join(folder, 'tmp'), 0o1777);
      await importFolder(ref, folder, ['CMD ["node"]'], env, context);
      await rm(scratch, { recursive: true });
    },
  };
  return { ref, step };
}

/** Concatenates all CA certificates into one bundle, as the package's post-install script would. */
export async function writeCertificateBundle(folder: string): Promise<void> {
  const paths = globSync('usr/share/ca-certificates/mozilla/*.crt', { cwd: folder }).sort();
  const texts = await Promise.all(paths.map((path) => readFile(join(folder, path), 'utf8')));
  await mkdir(join(folder, 'etc/ssl/certs'), { recursive: true });
  await writeFile(join(folder, 'etc/ssl/certs/ca-certificates.crt'), texts.join(''));
}
