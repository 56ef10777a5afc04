import { freePorts } from '../control-plane/free-ports.ts';
import { debianProgram } from './debian-program.ts';
import { type BrokerServer, startBroker } from './server.ts';

const NAME = 'prometheus-blackbox-exporter';

/** Starts the blackbox exporter from the distribution's package. */
export async function startBlackboxExporter(configFile: string): Promise<BrokerServer> {
  const [port = 0] = await freePorts(1);
  const flags = [`--config.file=${configFile}`, `--web.listen-address=127.0.0.1:${port}`];
  return startBroker({
    name: 'blackbox',
    port,
    command: async (directory) => [await debianProgram(NAME, NAME, directory), ...flags],
    ready: () =>
      fetch(`http://127.0.0.1:${port}/-/healthy`).then(
        ({ ok }) => ok,
        () => false,
      ),
  });
}
