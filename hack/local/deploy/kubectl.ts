import { resolve } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { attempt, outputTail } from '../cluster/command.ts';
import { CONTEXT, clusterEnv } from '../cluster/env.ts';

const root = resolve(import.meta.dirname, '../../..');

/**
 * Runs kubectl against one context from the repository root and returns its standard output. On failure, rejects with
 * the last lines of its output.
 */
export type Kubectl = (...args: readonly string[]) => Promise<string>;

/** Returns a `Kubectl` for a context in the user's kubeconfig. The default is this project's kind cluster. */
export function kubectlFor(context: string = CONTEXT): Kubectl {
  return async (...args) => {
    const { env } = await clusterEnv();
    const result = await attempt('kubectl', ['--context', context, ...args], { cwd: root, env });
    if (result.code === 0) return result.stdout;
    throw new Error(`kubectl ${args.slice(0, 4).join(' ')}: ${outputTail(result)}`);
  };
}

/** Waits for the CRDs that the flags select. `kubectl wait` alone fails if a new CRD has no conditions yet. */
export async function untilEstablished(kubectl: Kubectl, ...selection: readonly string[]): Promise<void> {
  await eventually('the CRDs are established', { limitMs: 120_000, everyMs: 500 }, () =>
    kubectl('wait', '--for=condition=Established', ...selection).then(() => true),
  );
}
