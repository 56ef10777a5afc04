import { randomBytes } from 'node:crypto';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { AppDeployment, FleetUpgrade } from '@sluice/api';
import { type KubeObject, systemClock } from '@sluice/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { createScreen, during } from '../cli/screen/screen.ts';
import { helmPath } from '../hack/build/chart/helm.ts';
import { installTenantArguments } from '../hack/build/chart/tenant.ts';
import { run } from '../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv, loadImages } from '../hack/local/cluster/env.ts';
import { gateway, installGateway } from '../hack/local/gateway/install.ts';
import { ask } from '../hack/local/gateway/request.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { holdConnections } from '../workloads/node-app/testing/load/hold-connections.ts';
import { describeNamespace, useCluster, waitFor } from './fixtures/cluster.ts';

const STREAMS = { webSockets: 10, eventStreams: 10 };
const patience = { timeout: 600_000, interval: 1_000 };

function placeOrder(host: string): Promise<unknown> {
  const headers = { host, 'content-type': 'application/json' };
  return new Promise((settle, reject) => {
    request({ port: gateway.port, method: 'POST', path: '/v1/orders', headers }, (response) =>
      text(response).then(JSON.parse).then(settle, reject),
    )
      .on('error', reject)
      .end(JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '1', quantity: '1' }));
  });
}

test('a release to three tenants cuts no stream, and their order books take orders through the Gateway', {
  tags: LONG_TAG,
  timeout: 1_800_000,
}, async () => {
  const { client, kubectl, images } = await useCluster();
  const { env } = await clusterEnv();
  await during(createScreen(systemClock, process.stderr), 'gateway', (step) => installGateway(kubectl, step));
  const image = `${images['node-app']}-next`;
  await run('docker', ['tag', images['node-app'], image], { env });
  await loadImages([image]);
  const name = `release-${randomBytes(3).toString('hex')}`;
  const tenants = ['acme', 'globex', 'initech'].map((tenant) => `${tenant}-${name}`);
  const namespaces = tenants.map((tenant) => `tenant-${tenant}`);
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.error(await describeNamespace(kubectl, namespaces[0] ?? ''));
    await kubectl('delete', 'fleetupgrade', name, '--ignore-not-found');
    await kubectl('delete', 'namespace', name, ...namespaces, '--ignore-not-found', '--wait=false');
  });
  const apiServer = await kubectl(
    'get',
    'endpointslice/kubernetes',
    '-n',
    'default',
    '-o=jsonpath={.endpoints[0].addresses[0]}',
  );
  for (const tenant of tenants) {
    const args = installTenantArguments(tenant, {
      'app.image': images['node-app'],
      'book.host': `book.${tenant}.example`,
      'auth.jwt': null,
      'auth.allowAnonymous': true,
      'auth.allowAnonymousExposure': true,
      'expose.ingressClassName': null,
      'expose.gatewayName': gateway.name,
      'expose.gatewayNamespace': gateway.namespace,
      'network.apiServer.cidrs': [`${apiServer}/32`],
      'network.ingressFrom': [
        { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': gateway.namespace } } },
      ],
      // The autoscaler would add pods while the processes start on a busy machine.
      planOverrides: { app: { maxReplicas: 2 }, counter: { replicas: 1 } },
    });
    await run(await helmPath(), [...args, '--kube-context', CONTEXT, '--namespace', name], { env });
  }
  for (const tenant of tenants) {
    await kubectl('wait', '--for=condition=Ready', 'appd/app', 'ob/book', '-n', `tenant-${tenant}`, '--timeout=600s');
    await expect.poll(() => ask(`${tenant}.exchange.example`), patience).toMatchObject({ status: 200 });
    await expect.poll(() => ask(`book.${tenant}.example`, {}, '/v1/status'), patience).toMatchObject({ status: 200 });
  }
  const baseUrl = `http://127.0.0.1:${gateway.port}`;
  const held = await Promise.all(
    tenants.map((tenant) => holdConnections({ baseUrl, host: `${tenant}.exchange.example`, ...STREAMS })),
  );

  const spec = { kinds: ['AppDeployment'], version: '1.5.0', image, namespaces, waves: [1, 100], soakSeconds: 0 };
  await client.create<KubeObject>(FleetUpgrade, {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'FleetUpgrade',
    metadata: { name },
    spec,
  } as KubeObject);
  await expect
    .poll(async () => (await client.get(FleetUpgrade, { namespace: '', name }))?.status, patience)
    .toMatchObject({ upgraded: 3, completionTime: expect.any(String) });
  for (const tenant of tenants) expect(await placeOrder(`book.${tenant}.example`)).toMatchObject({ status: 'open' });

  const count = STREAMS.webSockets + STREAMS.eventStreams;
  for (const streams of held) expect(streams.ledger()).toMatchObject({ open: count, broken: [] });
  for (const streams of held) expect(await streams.release()).toMatchObject({ completed: count, broken: [] });
  for (const namespace of namespaces) {
    const app = await waitFor('the old pods to be gone', async () => {
      const found = await client.get(AppDeployment, { namespace, name: 'app' });
      return found?.status?.lastRollout?.completionTime !== undefined && found;
    });
    expect(app).toMatchObject({
      spec: { version: '1.4.2' },
      status: {
        version: '1.5.0',
        revisions: [{ image }],
        lastRollout: { connections: { severedByDeadline: 0, severedByNode: 0 } },
      },
    });
  }
});
