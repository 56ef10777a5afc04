import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { run } from '../../local/cluster/command.ts';
import { npmPack } from './npm-pack.ts';

const root = resolve(import.meta.dirname, '../../..');

/** Folders of the published libraries, each after its dependencies. */
const published = [
  'operator/runtime',
  'operator/api',
  'libraries/http-client',
  'libraries/order-book-client',
  'libraries/sequence-counter-client',
] as const;

/** Clients include this package in their tarballs, so that each of them installs on its own. */
const SHARED_CLIENT = { name: '@sluice/http-client', folder: 'libraries/http-client' } as const;

/** The prefix of entry points that only this repository uses. They may import packages that are not published. */
const INTERNAL_EXPORTS = './internal/';

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string>>;
  readonly private?: boolean;
  readonly devDependencies?: object;
  readonly [other: string]: unknown;
}

/**
 * Empties `folder`, builds the packages in it, and returns the paths of their tarballs. The packages contain JavaScript
 * with type declarations, because Node.js runs the TypeScript sources in the repository but does not strip types in
 * node_modules.
 */
export async function buildPackages(folder: string): Promise<string[]> {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  const manifests = new Map<string, Manifest>();
  for (const name of published) {
    const manifest = JSON.parse(await readFile(join(root, name, 'package.json'), 'utf8')) as Manifest;
    const exports = Object.entries(manifest.exports).filter(([path]) => !path.startsWith(INTERNAL_EXPORTS));
    manifests.set(name, { ...manifest, exports: Object.fromEntries(exports) });
  }
  await compile(manifests, folder);
  const tarballs: string[] = [];
  for (const [name, manifest] of manifests) {
    const built = join(folder, name);
    await writeFile(join(built, 'package.json'), JSON.stringify(publishedManifest(manifest), null, 2));
    await cp(join(root, name, 'README.md'), join(built, 'README.md'));
    await cp(join(root, 'LICENSE'), join(built, 'LICENSE'));
    if (manifest.dependencies?.[SHARED_CLIENT.name] !== undefined) {
      await cp(join(folder, SHARED_CLIENT.folder), join(built, 'node_modules', SHARED_CLIENT.name), {
        recursive: true,
      });
    }
    tarballs.push(await npmPack(built, folder));
  }
  return tarballs;
}

/** Compiles only the files that are reachable from the packages' exports, which excludes tests. */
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

/** Returns the package.json to publish, with its exports pointing to the compiled files. */
function publishedManifest({ private: _, devDependencies: __, exports, ...manifest }: Manifest): object {
  const built = Object.entries(exports).map(([name, source]) => {
    const path = source.replace(/\.ts$/, '');
    return [name, { types: `${path}.d.ts`, default: `${path}.js` }] as const;
  });
  const files = ['**/*.js', '**/*.d.ts'];
  return { ...manifest, ...withoutRegistryLookup(manifest), exports: Object.fromEntries(built), files };
}

/**
 * Returns the dependency fields that keep npm from looking for `@sluice/*` in the public registry, where the project
 * does not own the scope. The runtime is a peer instead of a bundled copy, because a program must load it only once,
 * and it is optional because npm would otherwise download it.
 */
function withoutRegistryLookup({ dependencies = {} }: Pick<Manifest, 'dependencies'>): object {
  if (SHARED_CLIENT.name in dependencies) return { bundleDependencies: [SHARED_CLIENT.name] };
  const { '@sluice/runtime': runtime, ...others } = dependencies;
  if (runtime === undefined) return {};
  return {
    dependencies: others,
    peerDependencies: { '@sluice/runtime': runtime },
    peerDependenciesMeta: { '@sluice/runtime': { optional: true } },
  };
}
