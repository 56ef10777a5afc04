import { connect, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import { generateLoad } from './pacer.ts';
import type { Figures, LoadPlan, Outcome } from './recorder.ts';

export interface HttpLoad extends LoadPlan {
  /** Default: 127.0.0.1. */
  readonly host?: string;
  readonly port: number;
  /** Selects TLS. The server's certificate must be for 127.0.0.1, as those of the tests are, and signed by this CA. */
  readonly ca?: string;
  readonly connections: number;
}

/** Generates the requests of one connection. */
export interface Requests {
  /** Returns the head and body of the next request, in latin1. */
  next(): string;
  /** Called with each response. `body` is the offset in `response` at which its body starts. */
  received?(status: number, response: string, body: number): void;
}

const END_OF_HEAD = '\r\n\r\n';

function open({ host = '127.0.0.1', port, ca }: HttpLoad): Socket {
  if (ca === undefined) return connect({ host, port });
  return connectTls({ host, port, ca, checkServerIdentity: (_, shown) => checkServerIdentity('127.0.0.1', shown) });
}

function outcomeOf(status: number): Outcome {
  if (status < 300) return 'done';
  return status === 404 || status === 409 || status === 422 ? 'rejected' : 'failed';
}

/**
 * A keep-alive connection with one request in flight. It uses a raw socket because an HTTP client would use more CPU
 * than the server.
 */
class Connection {
  private readonly load: HttpLoad;
  private readonly requests: Requests;
  private socket: Socket | undefined;
  private received = '';
  private pending: PromiseWithResolvers<Outcome> | undefined;

  constructor(load: HttpLoad, requests: Requests) {
    this.load = load;
    this.requests = requests;
  }

  send(): Promise<Outcome> {
    this.pending = Promise.withResolvers();
    this.socket ??= this.connect();
    this.socket.write(this.requests.next());
    return this.pending.promise;
  }

  close(): void {
    this.socket?.destroy();
    this.socket = undefined;
  }

  private connect(): Socket {
    const fail = (error: Error): void => {
      this.close();
      this.pending?.reject(error);
    };
    return open(this.load)
      .setNoDelay()
      .setEncoding('latin1')
      .on('data', (chunk) => this.receive(String(chunk)))
      .on('end', () => fail(new Error('The server closed a connection of the load generator without a response.')))
      .on('error', fail);
  }

  private receive(chunk: string): void {
    this.received += chunk;
    const { received } = this;
    const end = received.indexOf(END_OF_HEAD);
    if (end < 0) return;
    const body = end + END_OF_HEAD.length;
    if (received.length < body + Number(/content-length: (\d+)/i.exec(received)?.[1])) return;
    this.received = '';
    if (/connection: close/i.test(received)) this.close();
    const status = Number(received.slice(9, 12));
    this.requests.received?.(status, received, body);
    this.pending?.resolve(outcomeOf(status));
  }
}

/** `requests` returns the request generator for a connection index. Rejects if a connection fails. */
export async function runHttpLoad(load: HttpLoad, requests: (index: number) => Requests): Promise<Figures> {
  // At a low rate, more connections would not all be opened during the warm-up.
  const length = Math.min(load.connections, load.rate || load.connections);
  const connections = Array.from({ length }, (_, index) => new Connection(load, requests(index)));
  try {
    return await generateLoad(load, length, (lane) => (connections[lane] as Connection).send());
  } finally {
    for (const connection of connections) connection.close();
  }
}
