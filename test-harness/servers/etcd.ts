import { join } from 'node:path';
import { controlPlaneBinaries } from '../control-plane/binaries.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type BrokerServer, startBroker } from './server.ts';

/** Starts a single etcd member without TLS or authentication. `flags` are added to its command line. */
export async function startEtcd(host = '127.0.0.1', flags: readonly string[] = []): Promise<BrokerServer> {
  const [{ etcd }, [port = 0, peer = 0]] = await Promise.all([controlPlaneBinaries(), freePorts(2)]);
  const client = `http://${host}:${port}`;
  const peers = `http://127.0.0.1:${peer}`;
  return startBroker({
    name: 'etcd',
    scheme: 'http',
    host,
    port,
    command: async (directory) => [
      ...[etcd, `--data-dir=${join(directory, 'data')}`],
      ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
      ...[
        `--listen-peer-urls=${peers}`,
        `--initial-advertise-peer-urls=${peers}`,
        `--initial-cluster=default=${peers}`,
      ],
      ...flags,
    ],
    ready: async () => (await fetch(`${client}/health`).catch(() => undefined))?.ok === true,
  });
}
