import { connect, createServer, type Socket } from 'node:net';

/** A TCP proxy that simulates network faults. It forwards raw bytes, so TLS passes through. */
export interface FaultProxy {
  readonly port: number;
  /** Number of connections accepted since the proxy started. */
  readonly accepted: number;
  /** Resets all open connections. New connections are still served. */
  cut(): void;
  /** Makes all open connections half-open: they stay up but forward nothing. New connections are still served. */
  freeze(): void;
  /** Resets new connections while `rejecting` is true. Open connections are unaffected. */
  reject(rejecting: boolean): void;
  stop(): Promise<void>;
}

/** Starts a proxy on a free port of `host` that forwards to `target`. */
export async function startFaultProxy(
  target: { readonly host: string; readonly port: number },
  host = '127.0.0.1',
): Promise<FaultProxy> {
  const pairs = new Set<readonly [Socket, Socket]>();
  let rejecting = false;
  let accepted = 0;

  // Nagle's algorithm would add up to 40 ms of unintended latency to every call.
  const server = createServer({ noDelay: true }, (near) => {
    accepted++;
    near.on('error', () => {});
    if (rejecting) {
      near.resetAndDestroy();
      return;
    }
    const far = connect({ ...target, noDelay: true });
    const pair = [near, far] as const;
    pairs.add(pair);
    far.on('error', () => near.resetAndDestroy());
    near.pipe(far);
    far.pipe(near);
    for (const end of pair) {
      end.once('close', () => {
        pairs.delete(pair);
        for (const socket of pair) socket.destroy();
      });
    }
  });
  const destroyAll = (): void => {
    for (const [near, far] of pairs) {
      near.resetAndDestroy();
      far.destroy();
    }
  };

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, host, resolve);
  });
  const address = server.address();
  if (address === null || typeof address === 'string')
    throw new Error('the fault proxy is not listening on a TCP port');
  return {
    port: address.port,
    get accepted() {
      return accepted;
    },
    cut: destroyAll,
    freeze() {
      for (const [near, far] of pairs) {
        near.unpipe(far).pause();
        far.unpipe(near).pause();
      }
    },
    reject(value) {
      rejecting = value;
    },
    stop() {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      destroyAll();
      return closed;
    },
  };
}
