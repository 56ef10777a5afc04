import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { OrderBook, SequenceCounter } from '@sluice/api';
import { type KubeObject, Pod, type Resource } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { certificateFolder } from '../libraries/kit/testing/certificates.ts';
import { runOrderLoad } from '../test-harness/order-book-verification/load/run-order-load.ts';
import { connectOrders } from '../workloads/order-book/api/binary/client.ts';
import { runCounterLoad } from '../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { type Cluster, conditionOf, portForward, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await useCluster();
});

const tls = { secretName: 'listeners' };
const auth = { allowAnonymous: true };
const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];

async function make(resource: Resource, namespace: string, name: string, spec: object): Promise<void> {
  const object: KubeObject & { spec: object } = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: resource.kind,
    metadata: { name, namespace },
    spec,
  };
  await cluster.client.create(resource, object);
}

async function becomesReady(resource: Resource, namespace: string, name: string): Promise<void> {
  await waitFor(`${resource.kind} ${name} is Ready`, async () => {
    const found = await cluster.client.get(resource, { namespace, name });
    return conditionOf(found, 'Ready')?.status === 'True';
  });
}

/** Returns the common name of the certificate that is served on a local port. */
function shownAt(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
      resolve(String(socket.getPeerCertificate().subject.CN));
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

test('every listener serves TLS, and a renewed certificate is loaded without a restart', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-e2e-tls-'));
  const pairs = certificateFolder(folder);
  const ca = pairs.make('first');
  pairs.make('second');
  const files = (name: string) => [`--cert=${pairs.path(name, 'tls.crt')}`, `--key=${pairs.path(name, 'tls.key')}`];
  await withNamespace(cluster, async (namespace) => {
    const inNamespace = ['-n', namespace];
    await cluster.kubectl('create', 'secret', 'tls', tls.secretName, ...inNamespace, ...files('first'));
    await make(SequenceCounter, namespace, 'numbers', { replicas: 2, auth, tls });
    await make(OrderBook, namespace, 'spot', {
      ...{ symbols, auth, tls, binary: {}, storage: { size: '100Mi' }, deletionPolicy: 'Delete' },
      limits: { ordersPerSecondPerAccount: 100_000 },
    });
    await Promise.all([
      becomesReady(SequenceCounter, namespace, 'numbers'),
      becomesReady(OrderBook, namespace, 'spot'),
    ]);
    const pods = await cluster.client.list(Pod, { namespace });
    const uids = pods.items.map(({ metadata }) => metadata.uid);

    const http = await portForward(namespace, 'svc/spot', 8080);
    const binary = await portForward(namespace, 'svc/spot', 8090);
    const counter = await portForward(namespace, 'svc/numbers', 8080);
    const secure = (url: string): string => url.replace('http:', 'https:');
    const portOf = ({ url }: { readonly url: string }): number => Number(new URL(url).port);
    expect(await runOrderLoad({ url: secure(http.url), ca, commands: 200 })).toMatchObject({ failed: 0, retried: 0 });
    const credentials = { kind: 'account', text: 'alice' } as const;
    const client = await connectOrders({ port: portOf(binary), credentials, tls: { ca } });
    expect(client.welcome.symbols).toHaveLength(1);
    client.destroy();
    const numbers = { baseUrl: secure(counter.url), ca, numbers: 50, clients: 2 };
    expect(await runCounterLoad(numbers)).toMatchObject({ answers: 50, duplicates: 0, inverted: false });

    await cluster.kubectl('delete', 'secret', tls.secretName, ...inNamespace);
    await cluster.kubectl('create', 'secret', 'tls', tls.secretName, ...inNamespace, ...files('second'));
    // Updating a pod makes the kubelet refresh its Secret volumes immediately instead of within two minutes.
    await cluster.kubectl('annotate', 'pods', '--all', ...inNamespace, 'e2e.sluice.dev/look=again');
    for (const tunnel of [http, binary, counter]) {
      await waitFor('the renewed certificate', async () => (await shownAt(portOf(tunnel))) === 'second');
      tunnel.stop();
    }
    const after = await cluster.client.list(Pod, { namespace });
    expect(after.items.map(({ metadata }) => metadata.uid)).toEqual(uids);
    expect(after.items.flatMap(({ status }) => status?.containerStatuses?.map((one) => one.restartCount))).toEqual([
      0, 0, 0,
    ]);
  });
  rmSync(folder, { recursive: true });
});
