import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { buildTools } from '../../hack/local/cluster/build-tools.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { contentDigest, emptyFolder } from '../../hack/local/cluster/files.ts';
import { layout } from '../../hack/local/cluster/layout.ts';
import type { Step } from '../../hack/local/cluster/steps.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import manifest from './azurite/package.json' with { type: 'json' };
import type { IssuedCertificate } from './certificate-authority.ts';
import { type BrokerServer, isListening, startBroker } from './server.ts';

/** The storage account of `startAzurite`. Its endpoint is the server's URL followed by `/<name>`. */
export const azureAccount = { name: 'sluice', key: Buffer.from('sluice-of-tests').toString('base64') } as const;

/** Microsoft's emulator of Azure Blob Storage, without containers. With a certificate, it also accepts OAuth tokens. */
export async function startAzurite(certificate?: IssuedCertificate): Promise<BrokerServer> {
  const program = await installAzurite();
  const [port = 0] = await freePorts(1);
  return startBroker({
    name: 'azurite',
    scheme: certificate === undefined ? 'http' : 'https',
    port,
    command: async () => [
      ...['env', `AZURITE_ACCOUNTS=${azureAccount.name}:${azureAccount.key}`, process.execPath, program],
      ...['--blobHost', '127.0.0.1', '--blobPort', String(port), '--inMemoryPersistence', '--silent'],
      // Without this flag, Azurite sends usage data to Microsoft.
      '--disableTelemetry',
      // The SDK can be newer than the emulator.
      '--skipApiVersionCheck',
      ...(certificate ? ['--oauth', 'basic', '--cert', certificate.certFile, '--key', certificate.keyFile] : []),
    ],
    ready: () => isListening({ host: '127.0.0.1', port }),
  });
}

/** Installs Azurite into the cache from its own lock file, because it is too large for the root package. */
async function installAzurite(): Promise<string> {
  const { root, lock } = layout();
  const [source, folder] = [join(import.meta.dirname, 'azurite'), join(root, 'azurite')];
  const program = join(folder, 'node_modules/azurite/dist/src/blob/main.js');
  const step: Step = {
    name: 'azurite',
    version: manifest.dependencies.azurite,
    inputs: [contentDigest(source)],
    after: [],
    outputs: [program],
    lane: 'download',
    run: async ({ log, signal }) => {
      await cp(source, await emptyFolder(folder), { recursive: true });
      await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: folder, log, signal });
    },
  };
  await buildTools([step], { path: `${lock}-azurite`, doing: 'installing Azurite', report: console.error });
  return program;
}
