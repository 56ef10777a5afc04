import { resolve } from 'node:path';
import { run } from '../cluster/command.ts';
import { CONTEXT, clusterEnv } from '../cluster/env.ts';

const launcher = resolve(import.meta.dirname, '../../../kubectl-sluice');

/** Runs this checkout's `kubectl sluice` against the kind cluster. Resolves to its output, and rejects if it fails. */
export async function kubectlSluice(namespace: string, ...args: readonly string[]): Promise<string> {
  const { env } = await clusterEnv();
  return run(launcher, [...args, '--context', CONTEXT, '--namespace', namespace], { env });
}
