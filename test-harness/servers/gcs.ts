import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureGoTool } from '../../hack/build/chart/go-tool.ts';
import { testPrograms } from '../../hack/local/cluster/from-source/go-programs.ts';
import { type BrokerServer, startHttpServer } from './server.ts';

/** An emulator of Google Cloud Storage with one empty bucket, without TLS. It does not check credentials. */
export async function startGcs(bucket: string): Promise<BrokerServer> {
  const program = await ensureGoTool(testPrograms.fakeGcsServer);
  return startHttpServer({
    name: 'gcs',
    command: async (directory, port) => {
      const url = `http://127.0.0.1:${port}`;
      const data = join(directory, 'data');
      await mkdir(join(data, bucket), { recursive: true });
      const listen = ['-scheme', 'http', '-host', '127.0.0.1', '-port', String(port), '-external-url', url];
      return [program, ...listen, '-backend', 'memory', '-data', data, '-log-level', 'error'];
    },
    ready: [`/storage/v1/b/${bucket}`, 200],
  });
}
