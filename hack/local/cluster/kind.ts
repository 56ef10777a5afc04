import { type CommandOptions, run } from './command.ts';

export interface KindCluster {
  readonly name: string;
  readonly nodeImage: string;
  /** The kind configuration, as YAML. */
  readonly config: string;
}

/**
 * Creates a kind cluster, and adds its context to the kubeconfig that `options.env` selects. Its nodes are not ready
 * until they have a pod network, so follow it with `waitForSystemPods`.
 */
export async function createKindCluster(
  { name, nodeImage, config }: KindCluster,
  options: CommandOptions,
): Promise<void> {
  const flags = ['--name', name, '--image', nodeImage, '--config', '-'];
  await run('kind', ['create', 'cluster', ...flags], { ...options, input: config });
}

/** Deletes a kind cluster, if it exists. */
export async function deleteKindCluster(name: string, options: CommandOptions): Promise<void> {
  await run('kind', ['delete', 'cluster', '--name', name], options);
}

/** Waits until the nodes and the cluster DNS are ready. */
export async function waitForSystemPods(name: string, options: CommandOptions): Promise<void> {
  const wait = ['--context', `kind-${name}`, 'wait', '--all', '--timeout=5m'];
  await run('kubectl', [...wait, 'nodes', '--for=condition=Ready'], options);
  await run('kubectl', [...wait, 'deployment', '--for=condition=Available', '--namespace=kube-system'], options);
}
