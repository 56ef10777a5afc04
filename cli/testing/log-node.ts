import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type KubeClient, Node } from '@sluice/runtime';
import type { IssuedCertificate } from '../../test-harness/servers/certificate-authority.ts';

/**
 * Registers a node whose kubelet serves only container logs. `logOf` receives `pod/container` and the query that the API
 * server forwards, and returns undefined to fail the request. Resolves to a function that stops the kubelet.
 */
export async function startLogNode(
  client: KubeClient,
  name: string,
  { cert, key }: IssuedCertificate,
  logOf: (container: string, query: URLSearchParams) => string | undefined,
): Promise<() => void> {
  const server = createServer({ cert, key }, (request, response) => {
    const [path = '', query] = (request.url ?? '').split('?');
    const log = logOf(path.split('/').slice(-2).join('/'), new URLSearchParams(query));
    response.writeHead(log === undefined ? 500 : 200).end(log ?? 'the log is unavailable');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: (server.address() as AddressInfo).port } },
  };
  await client.create(Node, { apiVersion: 'v1', kind: 'Node', metadata: { name }, status } as unknown as Node);
  return () => server.close().closeAllConnections();
}
