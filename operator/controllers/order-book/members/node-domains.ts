import { KubeApiError, Node, type Pod, type ReconcileContext } from '@sluice/runtime';
import type { Effective } from '../observed.ts';
import { HOSTNAME_LABEL } from './spread.ts';

/** The cache replaces a pod's object whenever the pod changes, so a steady member costs no request. */
const nodeLabels = new WeakMap<Pod, Readonly<Record<string, string>>>();

/**
 * Returns each scheduled pod's value of `spec.spread.topologyKey`, by pod name. A namespace-scoped installation may not
 * read nodes, and knows only the topology labels that Kubernetes copies to pods.
 */
export async function observeDomains(ctx: ReconcileContext, { book: { spec }, pods }: Effective) {
  const domains = new Map<string, string>();
  if (spec.spread === undefined) return domains;
  for (const pod of pods) {
    const name = pod.spec?.nodeName;
    if (name === undefined) continue;
    const labels = nodeLabels.get(pod) ??
      (await readLabels(ctx, name)) ?? { ...pod.metadata.labels, [HOSTNAME_LABEL]: name };
    nodeLabels.set(pod, labels);
    const domain = labels[spec.spread.topologyKey];
    if (domain !== undefined) domains.set(pod.metadata.name, domain);
  }
  return domains;
}

async function readLabels({ client, signal }: ReconcileContext, name: string) {
  try {
    return (await client.get(Node, { namespace: '', name }, { signal }))?.metadata.labels;
  } catch (error) {
    if (error instanceof KubeApiError && error.status === 403) return undefined;
    throw error;
  }
}
