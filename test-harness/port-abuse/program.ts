import { readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { imageContents, writeContents } from '../../hack/build/images/contents.ts';
import type { ImageSource } from '../../hack/build/images/sources.ts';
import { statusOf } from '../http-request.ts';
import { startBroker } from '../servers/server.ts';
import { acceptsBinaryClient, type Target } from './clients.ts';

/** A program under test that runs as a separate process, with its ports. */
export interface Program {
  readonly name: string;
  readonly targets: readonly Target[];
  /** URLs that must keep responding during abuse: the health probes and one cheap request. */
  readonly probes: readonly string[];
  /** Memory limit of the program's container, in MiB. */
  readonly limitMB: number;
  residentBytes(): number;
  /** Whether the original process is still running. */
  isAlive(): Promise<boolean>;
  stop(): Promise<void>;
}

interface ProgramOptions extends Pick<Program, 'name' | 'targets' | 'probes' | 'limitMB'> {
  readonly source: Extract<ImageSource, { kind: 'node' }>;
  /** Returns the flags, given a temporary folder for the program's files. */
  readonly flags: (folder: string) => readonly string[];
}

const root = resolve(import.meta.dirname, '../..');
const PROBE_MS = 10_000;

/**
 * Runs the contents of a program's image, with the heap size that Node.js would choose under the container's memory
 * limit. Resolves when all its probes succeed.
 */
export async function startProgram({ source, flags, ...described }: ProgramOptions): Promise<Program> {
  const { name, probes, limitMB } = described;
  const heapMB = limitMB / 2;
  const v8 = [`--max-old-space-size=${heapMB}`, `--max-semi-space-size=${Math.ceil(heapMB / 128)}`];
  const { pid, ended, stop } = await startBroker({
    name,
    port: described.targets[0]?.port ?? 0,
    command: async (folder) => {
      await writeContents(folder, await imageContents(root, name, source, join(folder, 'scratch')));
      return [process.execPath, ...v8, join(folder, `${basename(source.entry, '.ts')}.js`), ...flags(folder)];
    },
    ready: async () => (await Promise.all(probes.map(responds))).every(Boolean),
  });
  const isAlive = async (): Promise<boolean> => (await ended()) === undefined;
  return { ...described, isAlive, residentBytes: () => residentBytes(pid), stop };
}

/**
 * Resolves to whether a request on a new connection gets a status below 500 within the probe timeout. For
 * `binary://host:port`, resolves to whether a client is accepted.
 */
export async function responds(address: string): Promise<boolean> {
  if (address.startsWith('binary:')) return acceptsBinaryClient(Number(new URL(address).port), PROBE_MS);
  const status = await statusOf(address, { timeout: PROBE_MS });
  return status !== undefined && status < 500;
}

function residentBytes(pid: number): number {
  try {
    return 1024 * Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
