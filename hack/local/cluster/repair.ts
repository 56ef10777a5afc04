import { ClusterError } from './errors.ts';

// Decides how an existing cluster becomes the wanted one. Only `make kind-down` deletes a cluster that may hold user data.

/** The observed state of the cluster. */
export interface Observed {
  readonly nodes: readonly Node[];
  /** Whether the last creation of the cluster began and did not finish. */
  readonly interrupted: boolean;
  /** Whether the cluster is not known to come from the current configuration. */
  readonly outdated: boolean;
  /** Names of the nodes that the API server reports as ready. Undefined if the API server is unreachable. */
  readonly ready: ReadonlySet<string> | undefined;
}

interface Node {
  readonly name: string;
  /** The container ID. */
  readonly id: string;
  /** The container's image. This is an image ID if the tag has since moved to another image. */
  readonly image: string;
  readonly running: boolean;
}

/** The operations on the cluster that `repair` chooses from. */
export interface ClusterOperations {
  /** Starts the stopped nodes, and returns whether the cluster reaches `goal` within the time limit. */
  startUntil(goal: (observed: Observed) => boolean): Promise<boolean>;
  /** Returns undefined if the API server does not respond. */
  findUserObjects(): Promise<readonly string[] | undefined>;
  delete(): Promise<void>;
  create(): Promise<void>;
}

/** Whether the cluster was created as one with the `wanted` nodes would be. */
export function fits({ nodes, interrupted, outdated }: Observed, wanted: readonly string[]): boolean {
  const hasWantedNodes = nodes.length === wanted.length && nodes.every(({ name }) => wanted.includes(name));
  return hasWantedNodes && !interrupted && !outdated;
}

export function isReady({ nodes, ready }: Observed): boolean {
  return nodes.every(({ name, running }) => running && ready?.has(name) === true);
}

export async function repair(observed: Observed, wanted: readonly string[], cluster: ClusterOperations): Promise<void> {
  if (observed.nodes.length === 0) return cluster.create();
  if (fits(observed, wanted)) {
    if (isReady(observed) || (await cluster.startUntil(isReady))) return;
    throw notResponding();
  }
  // A cluster that has never finished starting was never handed to the user.
  const isUnused = observed.interrupted && observed.ready === undefined;
  if (!isUnused) {
    if (observed.ready === undefined) await cluster.startUntil(({ ready }) => ready !== undefined);
    const objects = await cluster.findUserObjects();
    if (objects === undefined) throw notResponding();
    if (objects.length > 0) throw inUse(objects);
  }
  await cluster.delete();
  await cluster.create();
}

export function inUse(objects: readonly string[]): ClusterError {
  const more = objects.length > 3 ? ` and ${objects.length - 3} more` : '';
  return new ClusterError(
    'SLUICE_CLUSTER_IN_USE',
    `this command needs a kind cluster with other nodes or another Kubernetes version, but the existing one holds your ${objects.slice(0, 3).join(', ')}${more}: run \`make kind-down\` to delete it with its data`,
  );
}

function notResponding(): ClusterError {
  return new ClusterError(
    'SLUICE_CLUSTER_BROKEN',
    'the kind cluster is not ready yet: run the command again to keep waiting, or `make kind-down` to delete the cluster with its data',
  );
}
