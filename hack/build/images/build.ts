import { readFile, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import repository from '../../../package.json' with { type: 'json' };
import { run } from '../../local/cluster/command.ts';
import { dockerBuild } from '../../local/cluster/docker-build.ts';
import { dockerInfo } from '../../local/cluster/docker-info.ts';
import { baseImage, clusterEnv } from '../../local/cluster/env.ts';
import { imageContents, inputsDigest, writeContents } from './contents.ts';
import { keepImage, removeOutdated } from './outdated.ts';
import { type ImageName, imageSources } from './sources.ts';
import { stampCommit } from './stamp.ts';

const root = resolve(import.meta.dirname, '../../..');

/** The image version that is used when none is specified. */
export const defaultVersion = repository.version;
/** The next patch version, for a second image from the same sources that the demo and the drills upgrade to. */
export const laterVersion = defaultVersion.replace(/\d+$/, (patch) => String(Number(patch) + 1));

export interface BuildOptions {
  /** The prefix of the tag, and the value of the VERSION build argument. */
  readonly version?: string;
  /** Receives one line per image. Defaults to printing to standard error. */
  readonly report?: (line: string) => void;
}

/**
 * Builds the images that the engine does not have yet, one after another, and returns their references
 * (`sluice/<name>:<version>-<digest of inputs>`). Rejects with a message that names the image.
 */
export async function buildImages<Name extends ImageName>(
  names: readonly Name[],
  { version = defaultVersion, report = (line) => console.error(line) }: BuildOptions = {},
): Promise<Record<Name, string>> {
  const engine = (await clusterEnv()).env;
  const base = await baseImage();
  const [{ architecture }, present] = await Promise.all([dockerInfo(engine), imagesInEngine(engine)]);
  const refs: Partial<Record<Name, string>> = {};
  for (const name of names) {
    const started = performance.now();
    const { ref, built } = await buildImage(name, { version, base, engine, architecture, present });
    const seconds = ((performance.now() - started) / 1000).toFixed(1);
    report(`image ${ref} ${built ? 'built' : 'unchanged'} (${seconds} s)`);
    refs[name] = ref;
  }
  return refs as Record<Name, string>;
}

/** Builds an image that differs from `ref` only in the version that its program reports. It shares all layers with it. */
export async function withLaterVersion(ref: string): Promise<string> {
  const later = ref.replace(`:${defaultVersion}-`, `:${laterVersion}-`);
  keepImage(later);
  const input = `FROM ${ref}\nENV APP_VERSION=${laterVersion}\n`;
  await run('docker', ['build', '--quiet', '--tag', later, '-'], { env: (await clusterEnv()).env, input });
  return later;
}

interface Surroundings {
  readonly version: string;
  /** Base image for Node.js programs. */
  readonly base: string;
  /** Environment variables that point docker at the container engine. */
  readonly engine: NodeJS.ProcessEnv;
  /** The architecture of the engine, which can differ from that of the host. */
  readonly architecture: string;
  readonly present: ReadonlySet<string>;
}

async function buildImage(
  name: ImageName,
  { version, base, engine, architecture, present }: Surroundings,
): Promise<{ ref: string; built: boolean }> {
  const source = imageSources[name];
  const folder = join(root, '.cache/dist', name);
  const dockerfile = await readFile(join(root, source.dockerfile), 'utf8');
  const files = await imageContents(root, name, source, folder, architecture);
  const buildArguments: Record<string, string> = { VERSION: version };
  if (source.kind === 'node') buildArguments.BASE = base;
  const digest = inputsDigest(architecture, dockerfile, buildArguments, files);
  const ref = `sluice/${name}:${version}-${digest}`;
  keepImage(ref);
  if (present.has(ref)) return { ref, built: false };
  const context = join(folder, digest);
  await writeContents(context, await stampCommit(root, files));
  await dockerBuild({ ref, dockerfile, context, buildArguments }, engine).catch((error: Error) => {
    throw new Error(`cannot build image ${name}:\n${error.message}`);
  });
  await rm(context, { recursive: true });
  await removeOutdated(`sluice/${name}`, engine);
  return { ref, built: true };
}

async function imagesInEngine(engine: NodeJS.ProcessEnv): Promise<Set<string>> {
  const listed = await run('docker', ['image', 'ls', '--format', '{{.Repository}}:{{.Tag}}'], { env: engine });
  return new Set(listed.split('\n'));
}
