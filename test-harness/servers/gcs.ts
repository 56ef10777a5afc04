import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureGoTool } from '../../hack/build/chart/go-tool.ts';
import { testPrograms } from '../../hack/local/cluster/from-source/go-programs.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type BrokerServer, startBroker } from './server.ts';

/** An emulator of Google Cloud Storage with one empty bucket, without TLS. It does not check credentials. */
export async function startGcs(bucket: string): Promise<BrokerServer> {
  const program = await ensureGoTool(testPrograms.fakeGcsServer);
  const [port = 0] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  return startBroker({
    name: 'gcs',
    scheme: 'http',
    port,
    command: async (directory) => {
      const data = join(directory, 'data');
      await mkdir(join(data, bucket), { recursive: true });
      const listen = ['-scheme', 'http', '-host', '127.0.0.1', '-port', String(port), '-external-url', url];
      return [program, ...listen, '-backend', 'memory', '-data', data, '-log-level', 'error'];
    },
    ready: async () => (await fetch(`${url}/storage/v1/b/${bucket}`).catch(() => undefined))?.ok === true,
  });
}
