/** Names the pods behind the addresses that hold a drain. */
import type { AppDeploymentStatus } from '@sluice/api';
import type { DrainClient } from '@sluice/drain';
import { type KubeClient, Pod } from '@sluice/runtime';

/** The API server scans all pods for each lookup. */
const MAX_LOOKUPS = 20;
/** A drain that a client has held for this long needs an explanation. */
const HELD_SECONDS = 10;

/** `<namespace>/<name>` of a pod by its address, or undefined for an address that no readable pod has. */
export type ClientNames = Map<string, string | undefined>;

export function heldDrains(status: AppDeploymentStatus | undefined) {
  return (status?.revisions ?? [])
    .flatMap(({ draining = [] }) => draining)
    .filter(({ clients, oldestSeconds = 0 }) => clients !== undefined && oldestSeconds >= HELD_SECONDS);
}

/** Adds the unknown clients to `names`. A user who may not list all pods gets those in `namespace`. */
export async function lookUpClients(
  client: KubeClient,
  namespace: string,
  drains: readonly { readonly clients?: readonly DrainClient[] }[],
  names: ClientNames = new Map(),
): Promise<ClientNames> {
  for (const { address } of drains.flatMap(({ clients = [] }) => clients)) {
    if (names.has(address) || names.size >= MAX_LOOKUPS) continue;
    const fieldSelector = `status.podIP=${address},status.phase=Running`;
    const found = await client
      .list(Pod, { namespace: '', fieldSelector })
      .catch(() => client.list(Pod, { namespace, fieldSelector }))
      .catch(() => undefined);
    // A node's address is shared by its host network pods and by the clients of its NodePorts.
    const { metadata } = found?.items.find(({ spec }) => spec?.hostNetwork !== true) ?? {};
    names.set(address, metadata && `${metadata.namespace}/${metadata.name}`);
  }
  return names;
}

export function clientsText(clients: readonly DrainClient[], names: ClientNames | undefined): string {
  const texts = clients.map(({ address, port }) => {
    const pod = names?.get(address);
    return `${pod === undefined ? address : `pod ${pod} (${address})`} on port ${port}`;
  });
  return texts.join(', ');
}

export const APP_DRAIN_REMEDY =
  'If such a client never disconnects, set the drainMode of its port in spec.ports to Request, or to Ignore for a scraper or peer. That affects only new pods.';
