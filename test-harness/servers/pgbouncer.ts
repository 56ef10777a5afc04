import { existsSync } from 'node:fs';
import { chmod, cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { pgBouncerCommand } from '../../hack/local/cluster/from-source/pgbouncer.ts';
import { layout } from '../../hack/local/cluster/layout.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { acceptsConnections, unprivileged } from './postgres.ts';
import { type BrokerServer, startBroker } from './server.ts';

/**
 * Starts PgBouncer in transaction mode in front of `postgres`, with the user `sluice` and the database `postgres`. All other
 * settings have their defaults, unless `settings` has lines for them.
 */
export async function startPgBouncer(postgres: BrokerServer, settings: readonly string[] = []): Promise<BrokerServer> {
  await ensureBinaries(['pgbouncer']);
  const [port = 0] = await freePorts(1);
  const host = '127.0.0.1';
  return startBroker({
    name: 'pgbouncer',
    scheme: 'postgres',
    port,
    command: async (directory) => {
      // PgBouncer refuses to run as root, and another user may be unable to read the cache directory.
      const unpacked = layout().pgbouncer;
      if (existsSync(unpacked)) await cp(unpacked, directory, { recursive: true, verbatimSymlinks: true, force: true });
      await chmod(directory, 0o755);
      const [users, config] = [join(directory, 'users.txt'), join(directory, 'pgbouncer.ini')];
      await writeFile(users, '"sluice" ""\n');
      const lines = [
        ...['[databases]', `postgres = host=${host} port=${postgres.port}`],
        ...['[pgbouncer]', `listen_addr = ${host}`, `listen_port = ${port}`, 'unix_socket_dir ='],
        ...['auth_type = trust', `auth_file = ${users}`, 'pool_mode = transaction', ...settings],
      ];
      await writeFile(config, `${lines.join('\n')}\n`);
      return [...unprivileged, ...pgBouncerCommand(directory), config];
    },
    ready: () => acceptsConnections(host, port),
  });
}
