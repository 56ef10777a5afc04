import { type Clock, type Cluster, connectKubeconfig, type KubeClient, kubeconfigNamespace } from '@sluice/runtime';
import type { OutputStream } from '../screen/live-text.ts';
import { messageOf } from './errors.ts';
import type { ClusterFlags } from './flags.ts';
import { clusterArguments, type Kubectl } from './kubectl.ts';
import { createTerminal, type Terminal } from './terminal.ts';

/** What the plugin uses of its process. Tests provide their own. */
export interface Host {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly clock: Clock;
  readonly kubectl: Kubectl;
  /** Ends commands that run until they are interrupted. */
  readonly signal: AbortSignal;
}

/** One run of a command, before it has loaded a kubeconfig. */
export interface Invocation extends Terminal {
  /** The cluster flags as the user passed them. */
  readonly flags: ClusterFlags;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Loads the kubeconfig, calls `use` and closes the connection. `flags` replaces the invocation's cluster flags. */
  withSession<T>(use: (session: Session) => Promise<T>, flags?: ClusterFlags): Promise<T>;
}

/** One run of a command against a cluster. */
export interface Session extends Omit<Invocation, 'withSession'> {
  readonly cluster: Cluster;
  readonly client: KubeClient;
  /** The value of `--namespace`, or else the namespace of the context. */
  readonly namespace: string;
  /** Runs kubectl with the session's kubeconfig, context and namespace. */
  readonly kubectl: Kubectl;
}

export function createInvocation(host: Host, flags: ClusterFlags): Invocation {
  const base = { ...createTerminal(host.stdout, host.stderr), flags, clock: host.clock, signal: host.signal };
  return {
    ...base,
    async withSession(use, selected = flags) {
      const { kubeconfig: path, context } = selected;
      const from = { ...(path && { path }), ...(context && { context }) };
      const cluster = await connectKubeconfig(from).catch((error: unknown) => {
        throw new Error(`cannot load the kubeconfig (${messageOf(error)}). Check --kubeconfig and --context`);
      });
      try {
        const namespace = selected.namespace ?? (await kubeconfigNamespace(from));
        const selection = clusterArguments({ ...selected, namespace });
        const kubectl: Kubectl = (args, options) => host.kubectl([...selection, ...args], options);
        return await use({ ...base, flags: selected, cluster, client: cluster.client, namespace, kubectl });
      } finally {
        cluster.close();
      }
    },
  };
}
