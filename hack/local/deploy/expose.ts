import { eventually, type KubeClient, type KubeObject, Service } from '@sluice/runtime';
import { statusOf } from '../../../test-harness/http-request.ts';

/** Label on the Services that this module creates. */
export const exposedLabel = { 'made-by': 'test' } as const;

/**
 * Exposes the pods of an AppDeployment on a node port that the kind cluster maps to 127.0.0.1. Resolves when the port
 * responds reliably.
 */
export async function exposeAt(client: KubeClient, namespace: string, app: string, nodePort: number): Promise<void> {
  await openPort(client, { namespace, selector: podsOf(app), targetPort: 'http', nodePort });
  // Require several consecutive responses, because each may be routed through a different node.
  let successes = 0;
  await eventually(`${app} at port ${nodePort}`, { limitMs: 120_000 }, async () => {
    const status = await statusOf(`http://127.0.0.1:${nodePort}/`, { timeout: 2_000 });
    successes = status === 200 ? successes + 1 : 0;
    return successes >= 5;
  });
}

/** Returns the label selector for the pods of an AppDeployment. */
export const podsOf = (app: string): Readonly<Record<string, string>> => ({
  'app.kubernetes.io/name': 'app-deployment',
  'app.kubernetes.io/instance': app,
});

export interface OpenPort {
  readonly namespace: string;
  readonly selector: Readonly<Record<string, string>>;
  readonly targetPort: string | number;
  /** A node port that the kind cluster maps to 127.0.0.1. */
  readonly nodePort: number;
}

/** Returns the name of the Service for a node port. */
export const openPortName = (nodePort: number): string => `test-${nodePort}`;

/** Exposes the pods that match `selector` on a node port, without waiting for them to respond. */
export async function openPort(client: KubeClient, options: OpenPort): Promise<void> {
  const { namespace, selector, targetPort, nodePort } = options;
  const object: KubeObject & Pick<Service, 'spec'> = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: openPortName(nodePort), namespace, labels: exposedLabel },
    spec: { type: 'NodePort', selector, ports: [{ port: 8080, targetPort, nodePort }] },
  };
  await client.apply(Service, object, { fieldManager: 'test' });
}
