import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { type KubernetesRelease, kubernetesBin, kubernetesRelease } from './kubernetes-release.ts';
import type { Layout } from './layout.ts';
import type { Path } from './state.ts';

export const CLUSTER_NAME = 'sluice';
export const CONTEXT = 'kind-sluice';

/**
 * Settings for a user's other projects, which the cluster must not inherit. Nodes do not run under emulation, a builder
 * outside the engine cannot see its images, and our commands reach the nodes with docker.
 */
const OVERRIDING_VARIABLES = [
  'DOCKER_DEFAULT_PLATFORM',
  'BUILDX_BUILDER',
  'KIND_EXPERIMENTAL_PROVIDER',
  'KIND_EXPERIMENTAL_DOCKER_NETWORK',
];

export interface ClusterEnv {
  /** This process's environment, with DOCKER_HOST, PATH and KUBECONFIG set for `docker`, `kind` and `kubectl`. */
  readonly env: NodeJS.ProcessEnv;
  /** Only the variables that `env` overrides, for export in a shell. */
  readonly exports: Readonly<Record<string, string>>;
  readonly docker: string;
  readonly kind: string;
  readonly kubectl: string;
  /** The value of KUBECONFIG, which can list several files. */
  readonly kubeconfig: string;
  readonly context: 'kind-sluice';
  /** The version that the cluster should run. */
  readonly kubernetes: KubernetesRelease;
}

/** Computes the environment for a choice of container engine and image source (`path`), without side effects. */
export function environmentFor(path: Path, paths: Layout, base: NodeJS.ProcessEnv): ClusterEnv {
  const kubernetes = kubernetesRelease(base, path.images);
  const bins = [...new Set([kubernetesBin(paths, kubernetes), paths.bin])];
  const own = [...bins, join(paths.engine, 'usr/sbin'), join(paths.engine, 'usr/bin')];
  const folders = path.engine === 'private' ? own : bins;
  const kubeconfig = base.KUBECONFIG || join(base.HOME || homedir(), '.kube/config');
  const before = (base.PATH ?? '').split(delimiter).filter((folder) => !own.includes(folder));
  // iptables and chroot are in these directories, which a non-login `su` omits from PATH.
  const system = path.engine === 'private' ? ['/usr/sbin', '/sbin'].filter((folder) => !before.includes(folder)) : [];
  const exports: Record<string, string> = {
    PATH: [...folders, ...before, ...system].join(delimiter),
    KUBECONFIG: kubeconfig,
  };
  if (path.engine === 'private') {
    exports.DOCKER_HOST = `unix://${paths.engineSocket}`;
    exports.DOCKER_CONFIG = paths.engineClient;
  }
  const inherited = Object.entries(base).filter(([name]) => !OVERRIDING_VARIABLES.includes(name));
  return {
    env: { ...Object.fromEntries(inherited), ...exports },
    exports,
    docker: 'docker',
    kind: 'kind',
    kubectl: 'kubectl',
    kubeconfig,
    context: CONTEXT,
    kubernetes,
  };
}
