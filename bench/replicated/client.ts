/** The program of the client's pod. It runs each load that is posted to it, and responds with the figures. */
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { runHttpLoad } from '../load/http.ts';
import type { Figures } from '../load/recorder.ts';
import { type RestLoad, runRestLoad } from '../order-book/rest/rest-orders.ts';
import { runEtcdGrpcLoad, runEtcdJsonLoad } from './etcd-load.ts';

export interface PodLoad extends RestLoad {
  readonly protocol: keyof typeof protocols;
}

function runCounterLoad(load: RestLoad): Promise<Figures> {
  const request = `POST /v1/next HTTP/1.1\r\nhost: ${load.host}\r\ncontent-length: 0\r\n\r\n`;
  return runHttpLoad(load, () => ({ next: () => request }));
}

const protocols = { book: runRestLoad, counter: runCounterLoad, etcdJson: runEtcdJsonLoad, etcdGrpc: runEtcdGrpcLoad };

const server = createServer((request, response) => {
  void (json(request) as Promise<PodLoad>)
    .then((load) => protocols[load.protocol](load))
    .then(
      (figures) => response.end(JSON.stringify(figures)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
});
// Only a port forward reaches the loopback address of a pod.
server.listen(Number(process.env.PORT), '127.0.0.1', () => console.log(JSON.stringify(server.address())));
