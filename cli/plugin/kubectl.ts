import { spawn } from 'node:child_process';
import { Readable, type Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ClusterFlags } from './flags.ts';

interface KubectlOptions {
  /** Standard input. Use it for values that must not appear in the process list. */
  readonly input?: string;
  /** Replaces `input`. */
  readonly inputStream?: Readable;
  /** Receives standard output, which the result then lacks. */
  readonly outputStream?: Writable;
  /** Terminates kubectl and rejects the call. */
  readonly signal?: AbortSignal;
}

export interface KubectlResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs kubectl without a shell. Resolves for any exit code, and rejects if kubectl cannot be started. */
export type Kubectl = (args: readonly string[], options?: KubectlOptions) => Promise<KubectlResult>;

/** Returns the arguments that select the same cluster and namespace in kubectl. */
export function clusterArguments({ kubeconfig, context, namespace }: ClusterFlags): string[] {
  return Object.entries({ kubeconfig, context, namespace }).flatMap(([flag, value]) => {
    return value === undefined ? [] : [`--${flag}=${value}`];
  });
}

export const runKubectl: Kubectl = (args, options) => runProgram('kubectl', args, options);

export async function runProgram(
  program: string,
  args: readonly string[],
  { input = '', inputStream = Readable.from(input), outputStream, signal }: KubectlOptions = {},
): Promise<KubectlResult> {
  const child = spawn(program, args, { signal });
  const exited = new Promise<number>((resolve, reject) => {
    child.on('close', (code) => resolve(code ?? 1));
    child.on('error', (error: NodeJS.ErrnoException) => {
      reject(error.code === 'ENOENT' ? new Error(`${program} was not found. Install it and add it to PATH`) : error);
    });
  });
  // If kubectl exits without reading its input, its exit code reports why.
  inputStream.pipe(child.stdin.on('error', () => {}));
  if (outputStream !== undefined) child.stdout.pipe(outputStream);
  const [code, stdout, stderr] = await Promise.all([
    exited,
    outputStream ? '' : text(child.stdout),
    text(child.stderr),
  ]);
  return { code, stdout, stderr };
}
