import { debianProgram } from './debian-program.ts';
import { type BrokerServer, startHttpServer } from './server.ts';

const NAME = 'prometheus-blackbox-exporter';

/** Starts the blackbox exporter from the distribution's package. */
export function startBlackboxExporter(configFile: string): Promise<BrokerServer> {
  return startHttpServer({
    name: 'blackbox',
    command: async (directory, port) => [
      await debianProgram(NAME, NAME, directory),
      `--config.file=${configFile}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    ready: ['/-/healthy', 200],
  });
}
