import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { type KubeObject, Pod } from '@sluice/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { writeOverlay } from '../hack/local/deploy/overlay.ts';
import { loadSyslogNgImage } from '../test-harness/servers/syslog-ng.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { portForward, useCluster, withNamespace } from './fixtures/cluster.ts';

const LOGGING = 'sluice-logging';
/** kind has no shared file system, so the archive is a directory on each node. The claim binds to it by its class. */
const archiveVolume = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'log-archive' },
  spec: {
    storageClassName: 'standard',
    accessModes: ['ReadWriteMany'],
    capacity: { storage: '100Gi' },
    hostPath: { path: '/var/tmp', type: 'Directory' },
    claimRef: { namespace: LOGGING, name: 'log-archive' },
  },
};
const server = `
  process.on('SIGTERM', () => process.exit());
  require('node:http').createServer((request, response) => {
    console.log(JSON.stringify({ logger: 'access', path: request.url }));
    response.end();
  }).listen(8080);`;
const printArchive = `
  for (const file of fs.globSync('/archive/*/access/' + process.argv[1] + '/*.jsonl')) process.stdout.write(fs.readFileSync(file));`;

test('the access log of a deleted application pod is in the archive', { tags: LONG_TAG }, async () => {
  const cluster = await useCluster();
  const { client, kubectl, images } = cluster;
  await using folder = await mkdtempDisposable(join(tmpdir(), 'sluice-log-archive-'));
  const overlay = await writeOverlay({
    name: 'logging',
    base: 'config/logging',
    images: { 'balabit/syslog-ng': await loadSyslogNgImage(folder.path) },
  });
  onTestFinished(async () => {
    await kubectl('delete', '-k', overlay, '--ignore-not-found');
    await kubectl('delete', 'persistentvolume/log-archive', '--ignore-not-found');
  }, 300_000);
  await client.raw('POST', '/api/v1/persistentvolumes', archiveVolume);
  await kubectl('apply', '-k', overlay);
  await kubectl('rollout', 'status', 'daemonset/log-collector', '-n', LOGGING, '--timeout=300s');

  await withNamespace(cluster, async (namespace) => {
    const spec = {
      version: '1',
      image: images['node-app'],
      ports: [{ name: 'http', containerPort: 8080 }],
      template: { spec: { containers: [{ name: 'app', command: ['node', '-e', server] }] } },
    };
    await client.create<KubeObject>(AppDeployment, {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: 'AppDeployment',
      metadata: { namespace, name: 'shop' },
      spec,
    } as KubeObject);
    await kubectl('wait', '--for=condition=Ready', 'appd/shop', '-n', namespace, '--timeout=300s');
    const [pod] = (await client.list(Pod, { namespace })).items;
    const name = pod?.metadata.name ?? '';
    const forward = await portForward(namespace, `pod/${name}`, 8080);
    await fetch(`${forward.url}/checkout`).finally(forward.stop);
    await kubectl('delete', 'pod', name, '-n', namespace);
    await expect(kubectl('logs', name, '-n', namespace)).rejects.toThrow('not found');

    const collectors = (await client.list(Pod, { namespace: LOGGING })).items;
    const collector = collectors.find(({ spec }) => spec?.nodeName === pod?.spec?.nodeName)?.metadata.name ?? '';
    const archived = () => kubectl('exec', collector, '-n', LOGGING, '--', 'node', '-e', printArchive, namespace);
    const record = { namespace, pod: name, container: 'app', log: { logger: 'access', path: '/checkout' } };
    await expect.poll(archived, { timeout: 120_000, interval: 2_000 }).toContain(JSON.stringify(record));
  });
});
