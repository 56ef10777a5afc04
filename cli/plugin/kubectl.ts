import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import type { ClusterFlags } from './flags.ts';

interface KubectlOptions {
  /** Standard input. Use it for values that must not appear in the process list. */
  readonly input?: string;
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

export const runKubectl: Kubectl = async (args, { input, signal } = {}) => {
  const child = spawn('kubectl', args, { signal });
  const exited = new Promise<number>((resolve, reject) => {
    child.on('close', (code) => resolve(code ?? 1));
    child.on('error', (error: NodeJS.ErrnoException) => {
      reject(error.code === 'ENOENT' ? new Error('kubectl was not found. Install it and add it to PATH') : error);
    });
  });
  // If kubectl exits without reading its input, its exit code reports why.
  child.stdin.on('error', () => {}).end(input);
  const [code, stdout, stderr] = await Promise.all([exited, text(child.stdout), text(child.stderr)]);
  return { code, stdout, stderr };
};
