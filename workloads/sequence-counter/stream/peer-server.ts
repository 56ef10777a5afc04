import type { Socket } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { listen, type ProcessKey, pinOfPeer } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { CloseReason } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Grant } from '../core/value.ts';
import { createFrameDecoder, encodeFrame } from './frames.ts';
import {
  type Answers,
  type Asks,
  answerOf,
  isAsks,
  isHello,
  PROTOCOL,
  type Released,
  rejectionOf,
} from './messages.ts';
import { MAX_STRANGERS, Strangers } from './strangers.ts';

export interface PeerServerOptions {
  readonly clock: Clock;
  /** Called for each connection that a limit ends. */
  readonly onRejected: (reason: CloseReason) => void;
  readonly log: Logger;
  readonly key: ProcessKey;
  /** The pin that a pod published in the API; undefined when there is none. */
  readonly expectedPin: (pod: string) => Promise<string | undefined>;
  /** Numbers of this process; undefined when it does not hold them. */
  readonly serve: (counter: string, count: number) => Promise<Grant | undefined>;
}

export interface PeerServer {
  /** Resolves to the port that is listened on. */
  listen(port: number, host: string): Promise<number>;
  /** Tells the connected peers that the ledger is free; the first of them is invited to take it. */
  announceRelease(): void;
  /** Replicas that are connected and known. */
  readonly peers: number;
  close(): Promise<void>;
}

const HELLO_MS = 5_000;
/** The other replicas, nine at most, have one connection each; the rest is room for reconnects. */
const MAX_PEERS = 64;
/** Answers that may wait for one replica, in bytes: more than all that its clients may be waiting for. */
const UNSENT_BYTES = 8 * 1024 * 1024;

/**
 * Serves the other replicas over mutual TLS. Certificates are self-signed: a peer is believed when the key it proved to
 * have is the one whose pin stands in the Lease of the pod it says it is, which only our replicas may write.
 */
export function createPeerServer({ clock, onRejected, log, key, expectedPin, serve }: PeerServerOptions): PeerServer {
  const replicas = new Set<TLSSocket>();
  const open = new Set<Socket>();
  const strangers = new Strangers(clock, onRejected);
  const server = createServer({
    key: key.key,
    cert: key.certificate,
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.3',
    handshakeTimeout: HELLO_MS,
  });
  server.maxConnections = MAX_PEERS + MAX_STRANGERS;
  server.on('connection', (socket) => {
    strangers.add(socket);
    keepIn(open, socket);
  });
  server.on('secureConnection', (socket) => {
    keepIn(open, socket);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, 30_000);
    socket.on('error', () => socket.destroy());
    const timer = setTimeout(() => socket.destroy(), HELLO_MS);
    socket.on('close', () => clearTimeout(timer));
    const greet = async (message: unknown): Promise<void> => {
      try {
        const pod = await admit(socket, message, expectedPin);
        if (socket.destroyed) return;
        clearTimeout(timer);
        strangers.release(socket);
        keepIn(replicas, socket);
        socket.write(encodeFrame({ welcome: true }));
        log.debug({ pod }, 'a replica connected');
      } catch (error) {
        log.warn({ err: error, from: socket.remoteAddress }, 'a connection of another replica was rejected');
        socket.destroy();
      }
    };
    onMessages(socket, (message) => {
      if (!replicas.has(socket)) {
        if (strangers.mayGreet(socket)) void greet(message);
      } else if (isAsks(message)) void answer(socket, message, serve);
      else socket.destroy();
    });
  });
  // Failed handshakes: port scans, plain TCP probes.
  server.on('tlsClientError', (_error, socket) => socket.destroy());

  return {
    listen: (port, host) => listen(server, port, host),
    announceRelease: () => {
      let invited = true;
      // The one that connected last is invited: in a rolling upgrade it was replaced already, and need not hand over again.
      for (const socket of [...replicas].reverse()) {
        const message: Released = { released: true, invited };
        socket.write(encodeFrame(message));
        invited = false;
      }
    },
    get peers() {
      return replicas.size;
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of open) socket.destroy();
      }),
  };
}

/** Keeps the socket among `sockets` until it closes. */
function keepIn<S extends Socket>(sockets: Set<S>, socket: S): void {
  sockets.add(socket);
  socket.on('close', () => sockets.delete(socket));
}

/** Whoever sends what is no frame is cut off. */
function onMessages(socket: Socket, take: (message: unknown) => void): void {
  const decode = createFrameDecoder(take);
  socket.on('data', (chunk) => {
    try {
      decode(chunk);
    } catch {
      socket.destroy();
    }
  });
}

/** Resolves to the pod that the peer proved to be. */
async function admit(
  socket: TLSSocket,
  message: unknown,
  expectedPin: PeerServerOptions['expectedPin'],
): Promise<string> {
  if (!isHello(message)) throw new Error('the first message was no hello');
  const { pod, protocol: version } = message.hello;
  if (version !== PROTOCOL) throw new Error(`${pod} speaks protocol ${version}, this replica speaks ${PROTOCOL}`);
  const pin = pinOfPeer(socket);
  if (pin === undefined) throw new Error(`${pod} showed no certificate`);
  const expected = await expectedPin(pod);
  if (expected === undefined || expected !== pin) {
    throw new Error(`the key is not the one that ${pod} published`);
  }
  return pod;
}

async function answer(socket: TLSSocket, { id, asks }: Asks, serve: PeerServerOptions['serve']): Promise<void> {
  const answers = await Promise.all(
    asks.map(([counter, count]) => serve(counter, count).then(answerOf, (error: unknown) => rejectionOf(error))),
  );
  const message: Answers = { id, answers };
  if (socket.destroyed) return;
  // It asks and does not read.
  if (socket.writableLength > UNSENT_BYTES) socket.destroy();
  else socket.write(encodeFrame(message));
}
