import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, type Http2ServerRequest } from 'node:http2';
import { Agent } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { Credentials } from '@sluice/runtime/kube';
import { type FaultProxy, startFaultProxy } from '../../../../operator/runtime/testing/fault-proxy.ts';
import { sendRequest } from '../../../../test-harness/http-request.ts';

/**
 * A fault that the proxy injects into requests. With `late`, a write is applied after its client has timed out. With
 * `stale`, a read returns the response to the previous read.
 */
export type Misbehavior = 'reply lost' | 'late' | 'stale' | 'Conflict' | 'TooManyRequests';

/**
 * A proxy between one replica and the API server. The runtime's test proxy injects faults into lists and watches; this
 * one injects them into compare-and-swap.
 */
export interface ApiProxy {
  /** Injects faults into the TCP connections. */
  readonly tcp: FaultProxy;
  misbehavior: Misbehavior | undefined;
  stop(): Promise<void>;
}

interface ProxyResponse {
  readonly status: number;
  readonly body: string;
}

const LATE_MS = 1_500;

function rejection(status: number, reason: string): ProxyResponse {
  return { status, body: JSON.stringify({ kind: 'Status', status: 'Failure', code: status, reason }) };
}

/**
 * Starts a proxy on loopback and writes a kubeconfig for it to `kubeconfig`. Requests are forwarded with `credentials`.
 */
export async function startApiProxy(credentials: Credentials, kubeconfig: string): Promise<ApiProxy> {
  const agent = new Agent({ keepAlive: true, ...(await credentials.tls()) });
  const headers = { authorization: (await credentials.authorization()) ?? '', 'content-type': 'application/json' };
  const lastReads = new Map<string, ProxyResponse>();

  function forward({ method, url }: Http2ServerRequest, body: string): Promise<ProxyResponse> {
    return sendRequest(`${credentials.server}${url}`, { method, agent, headers, body });
  }

  async function read(incoming: Http2ServerRequest): Promise<ProxyResponse> {
    const result = (proxy.misbehavior === 'stale' && lastReads.get(incoming.url)) || (await forward(incoming, ''));
    lastReads.set(incoming.url, result);
    return result;
  }

  async function respondTo(incoming: Http2ServerRequest): Promise<ProxyResponse | undefined> {
    const { misbehavior } = proxy;
    const body = await text(incoming);
    if (misbehavior === 'TooManyRequests') return rejection(429, misbehavior);
    if (incoming.method === 'GET') return read(incoming);
    if (misbehavior === 'Conflict') return rejection(409, misbehavior);
    if (misbehavior === 'late') await pause(LATE_MS);
    const result = await forward(incoming, body);
    return misbehavior === 'reply lost' ? undefined : result;
  }

  const server = createServer((incoming, response) => {
    respondTo(incoming).then(
      (result) => result && response.writeHead(result.status, { 'content-type': 'application/json' }).end(result.body),
      // Close the replica's connection if the request cannot be forwarded because the API server is unavailable.
      (error: Error) => response.destroy(error),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const tcp = await startFaultProxy({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
  const cluster = { server: `http://127.0.0.1:${tcp.port}`, 'insecure-skip-tls-verify': true };
  const config = {
    clusters: [{ name: 'proxy', cluster }],
    contexts: [{ name: 'proxy', context: { cluster: 'proxy' } }],
    'current-context': 'proxy',
  };
  await writeFile(kubeconfig, JSON.stringify(config));
  const proxy: ApiProxy = {
    tcp,
    misbehavior: undefined,
    stop: async () => {
      await tcp.stop();
      server.close();
      agent.destroy();
    },
  };
  return proxy;
}
