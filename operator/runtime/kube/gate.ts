import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import type { Clock } from '../clock.ts';
import type { TlsMaterial } from './credentials.ts';

/** A check that runs before each socket write. It throws if no more data may be sent. */
export type Check = () => void;

/**
 * A set of checks that a socket runs right before it writes. `node:http2` queues a request's frames and writes them
 * later, so a process that is suspended in between would otherwise send them on resuming, however much time has passed.
 */
export interface Gate {
  /** Registers `check` until the returned function is called. */
  hold(check: Check): () => void;
  /** Runs the registered checks and throws the first error. */
  assertOpen(): void;
}

export function createGate(): Gate {
  const checks = new Set<{ readonly check: Check }>();
  return {
    hold(check) {
      const held = { check };
      checks.add(held);
      return () => void checks.delete(held);
    },
    assertOpen() {
      for (const { check } of checks) check();
    },
  };
}

export interface GatedTarget {
  readonly clock: Clock;
  /** An `http:` or `https:` URL. */
  readonly server: string;
  readonly tls: TlsMaterial;
  /** Connection timeout in milliseconds. */
  readonly timeoutMs: number;
}

/**
 * Connects and returns a socket that checks `gate` before each write and is destroyed if a check fails. Only the
 * encryption of the data happens between the check and the system call.
 */
export async function connectGated(target: GatedTarget, gate: Gate): Promise<Duplex> {
  const socket = await connect(target);
  const write = (chunks: readonly Buffer[], done: (error?: Error | null) => void): void => {
    try {
      gate.assertOpen();
    } catch (error) {
      done(error as Error);
      return;
    }
    socket.write(Buffer.concat(chunks), done);
  };
  const gated = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _encoding, done) => write([chunk], done),
    writev: (chunks, done) =>
      write(
        chunks.map(({ chunk }) => chunk as Buffer),
        done,
      ),
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (chunk: Buffer) => {
    if (!gated.push(chunk)) socket.pause();
  });
  socket.once('end', () => gated.push(null));
  socket.on('error', (error) => gated.destroy(error));
  socket.once('close', () => gated.destroy());
  return gated;
}

function connect({ clock, server, tls, timeoutMs }: GatedTarget): Promise<Socket> {
  const { protocol, hostname, port } = new URL(server);
  // Strip the brackets that URL syntax puts around an IPv6 address.
  const host = hostname.replace(/^\[|\]$/g, '');
  return new Promise((resolve, reject) => {
    const isSecure = protocol === 'https:';
    const to = { host, port: Number(port || (isSecure ? 443 : 80)), noDelay: true };
    // IP addresses are not sent as SNI.
    const socket = isSecure
      ? connectTls({ servername: isIP(host) === 0 ? host : '', ...tls, ...to, ALPNProtocols: ['h2'] })
      : connectTcp(to);
    const cancel = clock.setTimer(timeoutMs, () => {
      socket.destroy(new Error(`connection to ${server} timed out after ${timeoutMs / 1000} s`));
    });
    const failed = (error: Error): void => {
      cancel();
      reject(error);
    };
    socket.once('error', failed);
    socket.once(isSecure ? 'secureConnect' : 'connect', () => {
      cancel();
      socket.off('error', failed);
      resolve(socket);
    });
  });
}
