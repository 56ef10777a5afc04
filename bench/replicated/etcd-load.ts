import { type ClientHttp2Session, connect } from 'node:http2';
import { orderFlow } from '../../test-harness/order-book-verification/load/order-flow.ts';
import { type HttpLoad, runHttpLoad } from '../load/http.ts';
import { generateLoad } from '../load/pacer.ts';
import type { Figures, Outcome } from '../load/recorder.ts';

type EtcdLoad = HttpLoad & { readonly seed: number };
type Put = readonly [key: string, value: string];

/** gRPC clients multiplex their requests. This many connections very likely reach all three members. */
const GRPC_CONNECTIONS = 8;

/** Generates the bodies that an order book receives, each under a new key. */
function* puts(seed: number): Generator<Put, never> {
  const flow = orderFlow(seed);
  for (;;) {
    const step = flow.next().value;
    if (step.action === 'place') yield [`orders/${seed}/${step.ref}`, JSON.stringify(step.order)];
  }
}

export function runEtcdJsonLoad(load: EtcdLoad): Promise<Figures> {
  const orders = puts(load.seed);
  const next = (): string => {
    const [key, value] = orders.next().value;
    const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
    return `POST /v3/kv/put HTTP/1.1\r\nhost: ${load.host}\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  };
  return runHttpLoad(load, () => ({ next }));
}

export async function runEtcdGrpcLoad(load: EtcdLoad): Promise<Figures> {
  const orders = puts(load.seed);
  const sessions = Array.from({ length: GRPC_CONNECTIONS }, () => connect(`http://${load.host}:${load.port}`));
  try {
    return await generateLoad(load, load.connections, (lane) =>
      callPut(sessions[lane % sessions.length] as ClientHttp2Session, orders.next().value),
    );
  } finally {
    for (const session of sessions) session.close();
  }
}

/** Uses no gRPC library, which would take CPU time from etcd. The key and the value must be shorter than 128 bytes. */
function callPut(session: ClientHttp2Session, [key, value]: Put): Promise<Outcome> {
  const withLength = (text: string): string => String.fromCharCode(text.length) + text;
  // Fields 1 and 2 of a PutRequest, after gRPC's five-byte prefix.
  const message = `\0\0\0\0${withLength(`\x0a${withLength(key)}\x12${withLength(value)}`)}`;
  return new Promise((resolve, reject) => {
    session
      .request({ ':method': 'POST', ':path': '/etcdserverpb.KV/Put', 'content-type': 'application/grpc' })
      .on('trailers', (trailers) => resolve(trailers['grpc-status'] === '0' ? 'done' : 'failed'))
      .on('close', () => resolve('failed'))
      .on('error', reject)
      .resume()
      .end(message, 'latin1');
  });
}
