import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { createServer, type Http2ServerRequest } from 'node:http2';
import { Agent, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { Credentials } from '@sluice/runtime/kube';
import { type FaultProxy, startFaultProxy } from '../../operator/runtime/testing/fault-proxy.ts';

/** What becomes of requests. `late`: a write takes effect when its sender has given it up. `stale`: a read shows what the one before it did. */
export type Misbehaviour = 'reply lost' | 'late' | 'stale' | 'Conflict' | 'TooManyRequests';

/** Between one replica and the API server. That of the runtime breaks lists and watches; this one breaks compare-and-swap. */
export interface ApiProxy {
  /** Breaks its connections. */
  readonly tcp: FaultProxy;
  misbehaviour: Misbehaviour | undefined;
  /** Requests so far that were no reads. */
  writes: number;
  stop(): Promise<void>;
}

interface Answer {
  readonly status: number;
  readonly body: string;
}

const LATE_MS = 1_500;

function rejection(status: number, reason: string): Answer {
  return { status, body: JSON.stringify({ kind: 'Status', status: 'Failure', code: status, reason }) };
}

/** Listens on loopback, and writes to `kubeconfig` how to get there. Requests go on in the name of `credentials`. */
export async function startApiProxy(credentials: Credentials, kubeconfig: string): Promise<ApiProxy> {
  const agent = new Agent({ keepAlive: true, ...(await credentials.tls()) });
  const headers = { authorization: (await credentials.authorization()) ?? '', 'content-type': 'application/json' };
  const lastReads = new Map<string, Answer>();

  async function passOn({ method, url }: Http2ServerRequest, body: string): Promise<Answer> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`${credentials.server}${url}`, { method, agent, headers }, resolve).on('error', reject).end(body);
    });
    return { status: response.statusCode ?? 0, body: await text(response) };
  }

  async function read(asked: Http2ServerRequest): Promise<Answer> {
    const answer = (proxy.misbehaviour === 'stale' && lastReads.get(asked.url)) || (await passOn(asked, ''));
    lastReads.set(asked.url, answer);
    return answer;
  }

  async function answerTo(asked: Http2ServerRequest): Promise<Answer | undefined> {
    const { misbehaviour } = proxy;
    const body = await text(asked);
    if (misbehaviour === 'TooManyRequests') return rejection(429, misbehaviour);
    if (asked.method === 'GET') return read(asked);
    proxy.writes++;
    if (misbehaviour === 'Conflict') return rejection(409, misbehaviour);
    if (misbehaviour === 'late') await pause(LATE_MS);
    const answer = await passOn(asked, body);
    return misbehaviour === 'reply lost' ? undefined : answer;
  }

  const server = createServer((asked, response) => {
    answerTo(asked).then(
      (answer) => answer && response.writeHead(answer.status, { 'content-type': 'application/json' }).end(answer.body),
      // The API server is away.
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
    misbehaviour: undefined,
    writes: 0,
    stop: async () => {
      await tcp.stop();
      server.close();
      agent.destroy();
    },
  };
  return proxy;
}
