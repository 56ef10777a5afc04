import { existsSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { imageContents, writeContents } from '../../hack/build/images/contents.ts';
import { imageSources } from '../../hack/build/images/sources.ts';

const root = resolve(import.meta.dirname, '../..');
const image = imageSources['order-book'];
const bundles = new Map<string, Promise<string>>();

/** The command line and environment with which a container of the order book image would run a program. */
export interface BundledProgram {
  readonly command: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/**
 * Bundles a program as the image build does, along with the order book's worker threads. Running from source would be
 * slower than production: V8 loads constants imported from another module on every use, whereas a bundle inlines them.
 */
export async function bundled(
  entry: string,
  args: readonly string[],
  flags: readonly string[] = [],
): Promise<BundledProgram> {
  const written = bundles.get(entry) ?? write(root, entry, basename(entry, '.ts'));
  bundles.set(entry, written);
  return { command: [process.execPath, ...flags, await written, ...args], env: { ...process.env, ...environment() } };
}

/** Like `bundled`, for the program `entry` of another source tree. */
export async function bundledFrom(tree: string, entry: string, args: readonly string[]): Promise<BundledProgram> {
  const path = await write(tree, join(tree, entry), 'other-tree');
  return { command: [process.execPath, path, ...args], env: { ...process.env, ...environment() } };
}

async function write(tree: string, entry: string, name: string): Promise<string> {
  const folder = join(root, '.cache/bench-order-book/bundles', name);
  const inTree = (paths: readonly string[] = []): string[] => paths.filter((path) => existsSync(join(tree, path)));
  const source = { ...image, beside: [], entry, threads: inTree(image.threads), onDemand: inTree(image.onDemand) };
  await writeContents(folder, await imageContents(tree, name, source, folder));
  return join(folder, `${basename(entry, '.ts')}.js`);
}

/**
 * Returns the literal ENV values in the image's Dockerfile. Values set from build arguments do not affect a benchmark.
 */
function environment(): Record<string, string> {
  const lines = readFileSync(join(root, image.dockerfile), 'utf8').matchAll(/^ENV (\w+)=([^$\s]+)$/gm);
  return Object.fromEntries(Array.from(lines, ([, name, value]) => [name, value]));
}
