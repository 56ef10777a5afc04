/** A TCP proxy that makes a loopback server look far away. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface DistantLink {
  readonly port: number;
  close(): void;
}

/** Delays each direction by half of `roundTripMs`. A new connection takes one more round trip, like a TCP handshake. */
export async function openDistantLink(host: string, port: number, roundTripMs: number): Promise<DistantLink> {
  const sockets = new Set<Socket>();
  const relay = (from: Socket, to: Socket): void => {
    sockets.add(from.setNoDelay());
    from.on('error', () => undefined);
    // Timers with equal delays fire in the order in which they were set.
    from.on('data', (chunk) => setTimeout(() => to.write(chunk), roundTripMs / 2));
    from.on('close', () => {
      sockets.delete(from);
      setTimeout(() => to.end(), roundTripMs / 2);
    });
  };
  const server = createServer((client) => {
    const onward = connect(port, host);
    relay(onward, client);
    relay(client.pause(), onward);
    setTimeout(() => client.resume(), roundTripMs);
  });
  await once(server.listen(0, host), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
