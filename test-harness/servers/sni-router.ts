import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface SniRouter {
  readonly port: number;
  close(): void;
}

/**
 * A TLS passthrough proxy on loopback, like an OpenShift Route or a Gateway API TLSRoute. It forwards connections whose ClientHello
 * names `serverName` to `backendPort`, and closes all others.
 */
export async function startSniRouter(serverName: string, backendPort: number): Promise<SniRouter> {
  // A ServerName entry (RFC 6066, section 3): type 0, a two-byte length, and the name.
  const entry = Buffer.concat([Buffer.from([0, 0, serverName.length]), Buffer.from(serverName)]);
  const clients = new Set<Socket>();
  const server = createServer((client) => {
    clients.add(client);
    client.on('error', () => client.destroy()).once('close', () => clients.delete(client));
    client.once('data', (hello: Buffer) => {
      if (!hello.includes(entry)) return void client.destroy();
      const backend = connect(backendPort, '127.0.0.1');
      backend.on('error', () => client.destroy());
      client.once('close', () => backend.destroy());
      backend.write(hello);
      client.pipe(backend).pipe(client);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}
