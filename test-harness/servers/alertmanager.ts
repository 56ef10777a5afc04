import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { alertmanagerCommand } from '../../hack/local/cluster/from-source/alertmanager.ts';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { layout } from '../../hack/local/cluster/layout.ts';
import { type BrokerServer, startHttpServer } from './server.ts';

/** Starts an Alertmanager on loopback. `config` is the content of its configuration file. */
export async function startAlertmanager(config: string): Promise<BrokerServer> {
  await ensureBinaries(['alertmanager']);
  return startHttpServer({
    name: 'alertmanager',
    command: async (directory, port) => {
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
    ready: ['/-/ready', 200],
  });
}
