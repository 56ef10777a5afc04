import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt, run } from '../command.ts';
import { type ClusterEnv, CONTEXT } from '../environment.ts';
import { goPrograms } from '../from-source/go-programs.ts';
import { SYSTEM_IMAGE } from '../from-source/system-images.ts';
import type { Step } from '../steps.ts';

// NetworkPolicy enforcement for the cluster that is built from source, whose node agent only sets up routing. With
// the published node image, kindnet enforces NetworkPolicies.

const { name, version } = goPrograms.networkPolicies;

export function networkPoliciesManifest(image: string): string {
  return readFileSync(join(import.meta.dirname, 'network-policies.yaml'), 'utf8')
    .replace('IMAGE', image)
    .replace('IPTABLES', SYSTEM_IMAGE);
}

/** The step that applies the DaemonSet. It is up to date while the DaemonSet is rolled out. */
export function networkPoliciesStep({ env }: ClusterEnv, image: string): Step {
  const manifest = networkPoliciesManifest(image);
  const kubectl = ['--context', CONTEXT];
  const daemonSet = ['--namespace=kube-system', `daemonset/${name}`];
  return {
    name: 'network-policies',
    version,
    inputs: [manifest],
    after: [],
    outputs: [],
    present: async () => {
      const args = [...kubectl, 'rollout', 'status', ...daemonSet, '--watch=false', '--request-timeout=5s'];
      const { code, stdout } = await attempt('kubectl', args, { env, timeoutMs: 10_000 });
      return code === 0 && stdout.includes('successfully rolled out');
    },
    lane: 'fetch',
    run: async ({ log, signal }) => {
      const options = { env, log, signal };
      await run('kubectl', [...kubectl, 'apply', '--filename', '-'], { ...options, input: manifest });
      await run('kubectl', [...kubectl, 'rollout', 'status', ...daemonSet, '--timeout=150s'], options);
    },
  };
}
