import { type Cluster, connectKubeconfig, kubeconfigContext, kubeconfigNamespace } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import type { Checkout } from './load-checkout.ts';
import { runTool, type ToolOptions } from './run-tool.ts';

/** The default namespace in the repository's kind cluster. */
export const DEFAULT_NAMESPACE = 'sluice-demo';

export interface DestinationRequest {
  /**
   * The kubeconfig context. In a checkout and without `registry`, the default is the repository's kind cluster.
   * Otherwise it is the current context.
   */
  readonly context?: string;
  /** The registry and optional path to push images to, such as `ghcr.io/team`. Not needed for a kind cluster. */
  readonly registry?: string;
}

/** The cluster to deploy to, and the way images reach its nodes. */
export interface Destination {
  readonly cluster: Cluster;
  readonly context: string;
  /** The namespace of apps for which neither a flag nor the manifest specifies one. */
  readonly namespace: string;
  /** The environment for docker and kind. */
  readonly env: NodeJS.ProcessEnv;
  /** Set if this is the repository's kind cluster. */
  readonly local: Checkout | undefined;
}

/** Connects to the cluster. Rejects if images could not reach its nodes. */
export async function openDestination(
  { context: requested, registry }: DestinationRequest,
  checkout: Checkout | undefined,
): Promise<Destination> {
  const fallback = registry === undefined ? checkout?.context : undefined;
  const context = requested ?? fallback ?? (await kubeconfigContext().catch(kubeconfigFailure(CHECK_KUBECONFIG)));
  if (registry === undefined && kindClusterOf(context) === undefined) {
    throw new DeployError(
      `context ${context} is not a kind cluster, so its nodes must pull the images. Pass --registry`,
    );
  }
  const local = context === checkout?.context ? checkout : undefined;
  const own = await local?.cluster();
  const remedy = local === undefined ? CHECK_KUBECONFIG : 'Run "make kind-up" to create it';
  const cluster = await connectKubeconfig({ context }).catch(kubeconfigFailure(remedy));
  const namespace = local === undefined ? await kubeconfigNamespace({ context }) : DEFAULT_NAMESPACE;
  return { cluster, context, namespace, env: own?.env ?? process.env, local };
}

const CHECK_KUBECONFIG = 'Check --context and KUBECONFIG';

function kubeconfigFailure(remedy: string): (error: Error) => never {
  return ({ message }) => {
    throw new DeployError(`cannot load the kubeconfig (${message}). ${remedy}`);
  };
}

/** Loads images from the container engine into the nodes of a kind cluster. */
export async function loadIntoKind(
  { local, context }: Destination,
  references: readonly string[],
  options: ToolOptions,
): Promise<void> {
  if (local !== undefined) return local.loadImages(references);
  await runTool('kind', ['load', 'docker-image', '--name', `${kindClusterOf(context)}`, ...references], options);
}

/** kind names the context of each cluster `kind-<cluster>`. */
function kindClusterOf(context: string): string | undefined {
  return /^kind-(.+)$/.exec(context)?.[1];
}
