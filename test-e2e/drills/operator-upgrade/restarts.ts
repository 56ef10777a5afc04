import type { Pod } from '@sluice/runtime';

/** Returns the names of the pods that were created, deleted, replaced or had a container restarted between two lists. */
export function restartedPods(before: readonly Pod[], after: readonly Pod[]): string[] {
  const [earlier, later] = [new Set(before.map(stateOf)), new Set(after.map(stateOf))];
  const pods = [...before, ...after].filter((pod) => !earlier.has(stateOf(pod)) || !later.has(stateOf(pod)));
  return [...new Set(pods.map(({ metadata }) => metadata.name))];
}

function stateOf({ metadata, status }: Pod): string {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return [metadata.uid, metadata.deletionTimestamp, ...containers.map(({ restartCount }) => restartCount)].join();
}
