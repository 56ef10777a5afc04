import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { ownWorkload } from '../../test-harness/order-book-verification/oracle/testing/own-workload.ts';
import { places } from '../runtime/layout.ts';
import { bundled } from './bundled.ts';
import { names } from './engine-samples.ts';

export interface Workload {
  readonly name: string;
  /** Path of the compressed file in the oracle's format. */
  readonly path: string;
  /** Path of the decompressed copy, which the C++ engine reads. */
  readonly columns: string;
}

export interface Engine {
  readonly name: string;
  readonly prepare?: () => void;
  readonly command: (workload: Workload) => [program: string, ...args: string[]];
}

const cache = join(places.root, '.cache/bench-order-book');
const sources = join(import.meta.dirname, 'engines');
const node = process.execPath;

/** Runs a Sluice engine as a bundle, as the image does. */
async function ours(name: string, script: string, ...options: string[]): Promise<Engine> {
  const [, ...args] = (await bundled(join(sources, script), [])).command;
  return { name, command: ({ path }) => [node, ...args, path, ...options] };
}

function npm(name: string, script: string): Engine {
  const folder = join(cache, 'peers/node_modules', name);
  return { name, prepare: installPeers, command: ({ path }) => [node, join(sources, script), path, folder] };
}

export const engines: readonly Engine[] = [
  { name: names.handedOver, command: ({ path }) => [node, join(sources, 'handed-over.ts'), path] },
  await ours(names.whole, 'sluice.ts'),
  await ours(names.plain, 'plain.ts'),
  await ours('Sluice, default V8 inlining', 'sluice.ts', '--default-inlining'),
  {
    name: names.baseline,
    prepare: compileBaseline,
    command: ({ columns }) => [join(cache, 'std-map'), columns],
  },
  npm(names.bestOnNpm, 'orderbook-match-engine.ts'),
];

/**
 * Compiles and installs what the selected engines need, running each step once. Nothing is written to the source tree.
 */
export function prepare(selected: readonly Engine[]): void {
  mkdirSync(cache, { recursive: true });
  for (const step of new Set(selected.map((engine) => engine.prepare))) step?.();
}

function compileBaseline(): void {
  const flags = ['-O3', '-march=native', '-std=c++20'];
  const stdio = ['ignore', 2, 2] as const;
  execFileSync('g++', [...flags, '-o', join(cache, 'std-map'), join(sources, 'std-map.cpp')], { stdio: [...stdio] });
}

function installPeers(): void {
  cpSync(join(import.meta.dirname, 'peers'), join(cache, 'peers'), { recursive: true });
  const args = ['ci', '--ignore-scripts', '--no-fund', '--no-audit'];
  execFileSync('npm', args, { cwd: join(cache, 'peers'), stdio: ['ignore', 2, 2] });
}

/** Returns the workloads in the folder WORKLOADS, or generates two if that variable is not set. */
export function findWorkloads(): Workload[] {
  mkdirSync(cache, { recursive: true });
  const folder = process.env.WORKLOADS;
  if (!folder) return [own(1), own(2)];
  const files = readdirSync(folder).filter((name) => name.endsWith('.cols.zst'));
  if (files.length === 0) throw new Error(`WORKLOADS=${folder} has no .cols.zst file.`);
  return files.map((file) => {
    const path = join(folder, file);
    const name = basename(file, '.cols.zst');
    const columns = join(cache, `${name}.cols`);
    writeFileSync(columns, zstdDecompressSync(readFileSync(path)));
    return { name, path, columns };
  });
}

function own(seed: number): Workload {
  const name = `own-${seed}`;
  const path = join(cache, `${name}.cols.zst`);
  const columns = join(cache, `${name}.cols`);
  const { flags, quantity, orderId, price } = ownWorkload(seed, 2_000_000);
  const bytes = Buffer.concat([flags, quantity, orderId, price].map(({ buffer }) => new Uint8Array(buffer)));
  writeFileSync(columns, bytes);
  writeFileSync(path, zstdCompressSync(bytes));
  return { name, path, columns };
}
