import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { imageSources } from '../../hack/build/images/sources.ts';
import { type BundledProgram, bundled } from './bundled.ts';
import { cpuSeconds, firstLine, pinned } from './one-core.ts';

const root = join(import.meta.dirname, '../..');
const cache = join(root, '.cache/bench-order-book');
const SYMBOLS = `symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
limits: { maxOrdersPerAccount: 1000000, ordersPerSecondPerAccount: 1000000 }
`;
/** Node flags for the order book process only, such as --cpu-prof. */
const nodeFlags = (process.env.BOOK_FLAGS ?? '').split(' ').filter((flag) => flag !== '');

/** A server process pinned to the first core. The load generator runs on the second. */
export interface PinnedServer {
  readonly port: number;
  /** Returns the CPU seconds used by all threads of the server. */
  cpuSeconds(): number;
  stop(): Promise<void>;
}

export interface PinnedBook extends PinnedServer {
  /** The port of the binary protocol. NaN unless the order book was started with `--binary-port`. */
  readonly binaryPort: number;
}

/** Bundles and starts a server whose first line of output is its port or a startup banner. */
export async function startPinned(
  entry: string,
  args: readonly string[],
  flags: readonly string[] = [],
): Promise<PinnedServer & { readonly greeting: string; readonly pid: number }> {
  return startProgram(await bundled(entry, args, flags));
}

async function startProgram(program: BundledProgram): ReturnType<typeof startPinned> {
  const child = pinned(0, program);
  const greeting = await firstLine(child);
  return {
    greeting,
    pid: child.pid ?? 0,
    port: Number.parseInt(greeting, 10),
    cpuSeconds: () => cpuSeconds(child.pid ?? 0),
    stop: async () => {
      child.kill('SIGTERM');
      await once(child, 'exit');
    },
  };
}

/**
 * Starts the image's server with an empty order book, its data on the checkout's disk, and limits too high for a
 * benchmark to reach. `program` replaces the checkout's bundle.
 */
export async function startPinnedBook(flags: readonly string[] = [], program?: BundledProgram): Promise<PinnedBook> {
  mkdirSync(cache, { recursive: true });
  const directory = mkdtempSync(join(cache, 'book-'));
  const symbols = join(directory, 'symbols.yaml');
  writeFileSync(symbols, SYMBOLS);
  const files = ['--data', join(directory, 'data'), '--symbols', symbols];
  const common = ['--port', '0', '--max-open-orders', '2000000'];
  const { command, env } = program ?? (await bundled(imageSources['order-book'].entry, [], nodeFlags));
  const server = await startProgram({ command: [...command, ...common, ...files, ...flags], env });
  const portAfter = (pattern: RegExp): number => Number(pattern.exec(server.greeting)?.[1]);
  return {
    ...server,
    port: portAfter(/127\.0\.0\.1:(\d+)/),
    binaryPort: portAfter(/binary +port (\d+)/),
    stop: async () => {
      await server.stop();
      rmSync(directory, { recursive: true });
    },
  };
}

/** Runs a load generator from source on the second core and resolves to the one line of JSON that it prints. */
export async function runBeside<T>(file: string, argument: object): Promise<T> {
  const command = [process.execPath, join(import.meta.dirname, file), JSON.stringify(argument)];
  return JSON.parse(await firstLine(pinned(1, { command, env: process.env }))) as T;
}
