import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { statusOf } from '../http-request.ts';
import type { ServerTlsFiles } from './certificate-authority.ts';
import { type BrokerServer, startBroker } from './server.ts';

/**
 * Starts a cluster of `count` NATS servers with JetStream, and resolves when all are healthy. The servers sync each
 * write to disk before they acknowledge it (`sync_interval: always`; the default is every two minutes). `settings` are
 * additional configuration lines.
 */
export async function startNats(
  count = 1,
  settings: readonly string[] = [],
): Promise<[BrokerServer, ...BrokerServer[]]> {
  const program = join(await ensureBinaries(['nats']), 'nats-server');
  const ports = await freePorts(count * 3);
  const routes = ports.slice(count * 2).map((port) => `nats-route://127.0.0.1:${port}`);
  const startNode = (index: number): Promise<BrokerServer> => {
    const [port = 0, monitor = 0, route = 0] = [ports[index], ports[count + index], ports[count * 2 + index]];
    const config = (directory: string): string[] => [
      `server_name: n${index}`,
      `listen: "127.0.0.1:${port}"`,
      `http: "127.0.0.1:${monitor}"`,
      `jetstream { store_dir: "${join(directory, 'data')}", sync_interval: always }`,
      ...settings,
      ...(count === 1
        ? []
        : [`cluster { name: test, listen: "127.0.0.1:${route}", routes: ${JSON.stringify(routes)} }`]),
    ];
    return startBroker({
      name: 'nats',
      port,
      command: async (directory) => {
        const file = join(directory, 'nats.conf');
        await writeFile(file, `${config(directory).join('\n')}\n`);
        return [program, '--config', file];
      },
      ready: async () => (await statusOf(`http://127.0.0.1:${monitor}/healthz`, { timeout: 1_000 })) === 200,
    });
  };
  return Promise.all([startNode(0), ...Array.from({ length: count - 1 }, (_, index) => startNode(index + 1))]);
}

/** One NATS server that requires TLS and a client certificate. */
export async function startMutualTlsNats({ certFile, keyFile, clientCaFile }: ServerTlsFiles): Promise<BrokerServer> {
  const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${clientCaFile}", verify: true }`;
  const [server] = await startNats(1, [tls]);
  return server;
}
