import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { run } from '../cluster/command.ts';

const root = resolve(import.meta.dirname, '../..');

/** Folders that others can use. */
export const published = [
  'operator/runtime',
  'operator/api',
  'workloads/http-client',
  'workloads/order-book-client',
  'workloads/sequence-counter-client',
] as const;

interface Manifest {
  readonly exports: Readonly<Record<string, string>>;
  readonly private?: boolean;
  readonly devDependencies?: object;
  readonly [other: string]: unknown;
}

/**
 * Makes the packages in `folder`, which it empties, and returns their tarballs. In the repository the sources run as they
 * are, but Node strips no types in node_modules: what others install is JavaScript with declarations.
 */
export async function buildPackages(folder: string): Promise<string[]> {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  const manifests = new Map<string, Manifest>();
  for (const name of published) {
    manifests.set(name, JSON.parse(await readFile(join(root, name, 'package.json'), 'utf8')) as Manifest);
  }
  await compile(manifests, folder);
  const tarballs: string[] = [];
  for (const [name, manifest] of manifests) {
    const built = join(folder, name);
    await writeFile(join(built, 'package.json'), JSON.stringify(publishedManifest(manifest), null, 2));
    await cp(join(root, name, 'README.md'), join(built, 'README.md'));
    await cp(join(root, 'LICENSE'), join(built, 'LICENSE'));
    const tarball = await run('npm', ['pack', built, '--pack-destination', folder, '--silent']);
    tarballs.push(join(folder, tarball.trim()));
  }
  return tarballs;
}

/** Only what the exports of the packages lead to, so no test comes along. */
async function compile(manifests: ReadonlyMap<string, Manifest>, outDir: string): Promise<void> {
  const config = {
    extends: join(root, 'tsconfig.json'),
    compilerOptions: {
      noEmit: false,
      declaration: true,
      rewriteRelativeImportExtensions: true,
      rootDir: root,
      outDir,
      typeRoots: [join(root, 'node_modules/@types')],
    },
    include: [],
    files: [...manifests].flatMap(([name, { exports }]) =>
      Object.values(exports).map((source) => join(root, name, source)),
    ),
  };
  const file = join(outDir, 'tsconfig.json');
  await writeFile(file, JSON.stringify(config));
  await run(join(root, 'node_modules/.bin/tsc'), ['--project', file]);
}

/** The manifest of the sources, aimed at what was built from them. */
function publishedManifest({ private: _, devDependencies: __, exports, ...manifest }: Manifest): object {
  const built = Object.entries(exports).map(([name, source]) => {
    const path = source.replace(/\.ts$/, '');
    return [name, { types: `${path}.d.ts`, default: `${path}.js` }] as const;
  });
  return { ...manifest, exports: Object.fromEntries(built), files: ['**/*.js', '**/*.d.ts'] };
}
