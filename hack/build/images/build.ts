import { readFile, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import repository from '../../../package.json' with { type: 'json' };
import { attempt, run } from '../../local/cluster/command.ts';
import { baseImage, clusterEnv } from '../../local/cluster/env.ts';
import { imageContents, inputsDigest, writeContents } from './contents.ts';
import { type ImageName, imageSources } from './sources.ts';
import { stampCommit } from './stamp.ts';

const root = resolve(import.meta.dirname, '../../..');

/** The image version that is used when none is specified. */
export const defaultVersion = repository.version;
/** The next patch version, for a second image from the same sources that the demo and the drills upgrade to. */
export const laterVersion = defaultVersion.replace(/\d+$/, (patch) => String(Number(patch) + 1));
/**
 * Every source change produces a new tag. This many of the newest tags of each image are kept in the container engine.
 */
const KEPT_TAGS = 4;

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
  const present = await imagesInEngine(engine);
  const refs: Partial<Record<Name, string>> = {};
  for (const name of names) {
    const started = performance.now();
    const { ref, built } = await buildImage(name, { version, base, engine, present });
    const seconds = ((performance.now() - started) / 1000).toFixed(1);
    report(`image ${ref} ${built ? 'built' : 'unchanged'} (${seconds} s)`);
    refs[name] = ref;
  }
  return refs as Record<Name, string>;
}

/** Builds an image that differs from `ref` only in the version that its program reports. It shares all layers with it. */
export async function withLaterVersion(ref: string): Promise<string> {
  const later = ref.replace(`:${defaultVersion}-`, `:${laterVersion}-`);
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
  readonly present: ReadonlySet<string>;
}

async function buildImage(
  name: ImageName,
  { version, base, engine, present }: Surroundings,
): Promise<{ ref: string; built: boolean }> {
  const source = imageSources[name];
  const folder = join(root, '.cache/dist', name);
  const dockerfile = join(root, source.dockerfile);
  const files = await imageContents(root, name, source, folder);
  const buildArguments: Record<string, string> = { VERSION: version };
  if (source.kind === 'node') buildArguments.BASE = base;
  const digest = inputsDigest(await readFile(dockerfile, 'utf8'), buildArguments, files);
  const ref = `sluice/${name}:${version}-${digest}`;
  if (present.has(ref)) return { ref, built: false };
  const context = join(folder, digest);
  await writeContents(context, await stampCommit(root, files));
  const flags = Object.entries(buildArguments).flatMap(([key, value]) => ['--build-arg', `${key}=${value}`]);
  const { code, stderr } = await attempt('docker', ['build', '-t', ref, '-f', dockerfile, ...flags, context], {
    env: engine,
  });
  if (code !== 0) throw new Error(`cannot build image ${name}:\n${stderr}`);
  await rm(context, { recursive: true });
  await removeOutdated(name, engine);
  return { ref, built: true };
}

/** Deletes old tags, which would otherwise accumulate in the container engine. Clusters keep their own copies. */
async function removeOutdated(name: ImageName, engine: NodeJS.ProcessEnv): Promise<void> {
  const listed = await run('docker', ['image', 'ls', '--format', '{{.Repository}}:{{.Tag}}', `sluice/${name}`], {
    env: engine,
  });
  const outdated = listed.trim().split('\n').slice(KEPT_TAGS);
  // Ignore a failure to delete old tags, because the container engine refuses to delete an image that is in use.
  if (outdated.length > 0) await attempt('docker', ['image', 'rm', ...outdated], { env: engine });
}

async function imagesInEngine(engine: NodeJS.ProcessEnv): Promise<Set<string>> {
  const listed = await run('docker', ['image', 'ls', '--format', '{{.Repository}}:{{.Tag}}'], { env: engine });
  return new Set(listed.split('\n'));
}
