import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { alertmanagerCommand } from '../../hack/local/cluster/from-source/alertmanager.ts';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { layout } from '../../hack/local/cluster/layout.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type BrokerServer, startBroker } from './server.ts';

/** Starts an Alertmanager on loopback. `config` is the content of its configuration file. */
export async function startAlertmanager(config: string): Promise<BrokerServer> {
  await ensureBinaries(['alertmanager']);
  const [port = 0] = await freePorts(1);
  return startBroker({
    name: 'alertmanager',
    scheme: 'http',
    port,
    command: async (directory) => {
      const file = join(directory, 'alertmanager.yml');
      await writeFile(file, config);
      return [
        ...alertmanagerCommand(layout()),
        `--config.file=${file}`,
        `--storage.path=${join(directory, 'data')}`,
        `--web.listen-address=127.0.0.1:${port}`,
        '--cluster.listen-address=',
      ];
    },
    ready: async () => (await fetch(`http://127.0.0.1:${port}/-/ready`).catch(() => undefined))?.ok === true,
  });
}
