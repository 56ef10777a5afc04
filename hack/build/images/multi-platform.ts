import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { catalogKindNames, slugOf } from '@sluice/api';
import { attempt, run } from '../../local/cluster/command.ts';
import { goEnvironment, goModules } from '../../local/cluster/from-source/go-programs.ts';
import { ensureGo } from '../../local/cluster/from-source/go-toolchain.ts';
import { bundles, type ContextFile, goBinary, writeContents } from './contents.ts';
import { type ImageConfig, type Recipe, readDockerfile } from './dockerfile.ts';
import {
  type Architecture,
  ASSEMBLED_BASE,
  ASSEMBLED_BASE_PATH,
  architectures,
  assembleNodeBase,
} from './node-base.ts';
import type { Registry } from './registry.ts';
import { type ImageName, type ImageSource, imageSources } from './sources.ts';
import { stampCommit } from './stamp.ts';
import type { RunTask } from './task.ts';
import { writeThirdParty } from './third-party.ts';

const root = resolve(import.meta.dirname, '../../..');

/** The images that an installation of Sluice runs. */
export const releaseImages = ['operator', ...catalogKindNames.map(slugOf), 'drain', 'trade-history'] as const;

export interface MultiPlatformOptions {
  /** The tag, and the value of the VERSION build argument. */
  readonly version: string;
  /** The base image of Node.js programs, or `ASSEMBLED_BASE`. */
  readonly base: string;
  /** Each image is written as an OCI layout to a subfolder of this folder. */
  readonly folder: string;
  /** If set, each image is also pushed to `<registry>/<name>:<version>`. */
  readonly registry?: Registry | undefined;
  readonly task: RunTask;
}

export interface MultiPlatformImage {
  readonly name: ImageName;
  readonly layout: string;
  /** The digest of the image index. */
  readonly digest: string;
  /** The tagged reference in the registry, or an empty string if the image was not pushed. */
  readonly reference: string;
}

/** One platform of an image, as hack/go/image-builder reads it. */
interface Variant {
  readonly architecture: Architecture;
  readonly base: string;
  readonly layers: readonly string[];
  readonly config: ImageConfig;
}

/** Builds images for every architecture without a container engine. Equal inputs produce equal digests. */
export async function buildMultiPlatform(
  names: readonly ImageName[],
  options: MultiPlatformOptions,
): Promise<MultiPlatformImage[]> {
  const { version, base, folder, registry, task } = options;
  await ensureGo(console.error);
  for (const name of names) await removeLayout(join(folder, name));
  const scratch = await mkdtemp(join(tmpdir(), 'sluice-images-'));
  try {
    if (base === ASSEMBLED_BASE && names.some((name) => imageSources[name].kind === 'node')) {
      for (const architecture of architectures) {
        await task(`assemble the ${architecture} base image`, () =>
          assembleNodeBase(architecture, baseLayer(scratch, architecture), join(scratch, `packages-${architecture}`)),
        );
      }
    }
    const images: (Omit<MultiPlatformImage, 'digest'> & { variants: Variant[] })[] = [];
    for (const name of names) {
      const variants = await task(`compile ${name}`, () => stageImage(name, scratch, options));
      const reference = registry === undefined ? '' : `${registry.prefix}/${name}:${version}`;
      const layout = join(folder, name);
      images.push({ name, layout, reference, variants });
    }
    const plan = { images, plainHttp: registry?.plainHttp };
    const title = registry === undefined ? 'write the images' : `push the images to ${registry.prefix}`;
    const digests = await task(title, () => runImageBuilder(plan, scratch));
    return images.map(({ variants: _, ...image }, index) => ({ ...image, digest: digests[index] ?? '' }));
  } finally {
    await rm(scratch, { recursive: true });
  }
}

/** Deletes the result of an earlier build, but never a folder with other contents. */
async function removeLayout(path: string): Promise<void> {
  if (existsSync(path) && !existsSync(join(path, 'oci-layout'))) {
    throw new Error(`${path} exists and is not an OCI layout: remove it or choose another output folder`);
  }
  await rm(path, { recursive: true, force: true });
}

function baseLayer(scratch: string, architecture: Architecture): string {
  return join(scratch, `base-${architecture}`);
}

/** Writes the files of an image into one layer folder per architecture. */
async function stageImage(
  name: ImageName,
  scratch: string,
  { version, base }: MultiPlatformOptions,
): Promise<Variant[]> {
  const source: ImageSource = imageSources[name];
  const recipe = readDockerfile(await readFile(join(root, source.dockerfile), 'utf8'), {
    VERSION: version,
    BASE: base,
  });
  const scripts = source.kind === 'node' ? await stampCommit(root, await bundles(root, name, source)) : [];
  const programs = source.kind === 'node' ? (source.beside ?? []) : [{ ...source, name }];
  const isAssembled = recipe.base === ASSEMBLED_BASE;
  const config = {
    ...recipe.config,
    Env: [...(isAssembled ? [ASSEMBLED_BASE_PATH] : []), ...recipe.config.Env],
    Labels: {
      'org.opencontainers.image.title': `sluice-${name}`,
      'org.opencontainers.image.version': version,
      ...recipe.config.Labels,
    },
  };
  const variants: Variant[] = [];
  for (const architecture of architectures) {
    const layer = join(scratch, `${name}-${architecture}`);
    const binaries = await Promise.all(programs.map((program) => goBinary(root, program, scratch, architecture)));
    await copyFiles(recipe, [...scripts, ...binaries], layer);
    await writeThirdParty(root, scripts.flatMap(bundledModules), join(layer, 'usr/share/third-party'));
    const layers = isAssembled ? [baseLayer(scratch, architecture), layer] : [layer];
    variants.push({ architecture, base: isAssembled || recipe.base === 'scratch' ? '' : recipe.base, layers, config });
  }
  return variants;
}

async function copyFiles({ copies }: Recipe, files: readonly ContextFile[], layer: string): Promise<void> {
  await mkdir(layer);
  for (const { from, to } of copies) {
    const file = files.find(({ name }) => name === from);
    if (from === '.') await writeContents(join(layer, to), files);
    else if (file !== undefined) await writeContents(join(layer, dirname(to)), [{ ...file, name: basename(to) }]);
    else throw new Error(`the Dockerfile copies ${from}, which the build does not produce`);
  }
}

/** Returns the modules that a source map lists, relative to the repository root. Other files list none. */
function bundledModules({ name, bytes }: ContextFile): string[] {
  if (!name.endsWith('.js.map')) return [];
  const { sources } = JSON.parse(new TextDecoder().decode(bytes)) as { sources: string[] };
  // The paths in a source map are relative to the bundler's output folder.
  return sources.map((path) => join('dist', path));
}

/** Returns the digest of each image of the plan. */
async function runImageBuilder(plan: object, scratch: string): Promise<string[]> {
  const program = join(scratch, 'image-builder');
  await run('go', ['build', '-o', program, '.'], { cwd: join(goModules, 'image-builder'), env: goEnvironment() });
  const { code, stdout, stderr } = await attempt(program, [], { input: JSON.stringify(plan) });
  if (code === 0) return stdout.trim().split('\n');
  const isDenied = /unauthorized|denied/i.test(stderr);
  throw new Error(`${stderr.trim()}${isDenied ? '\nLog in to the registry with "docker login", then try again.' : ''}`);
}
