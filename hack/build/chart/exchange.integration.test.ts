import { X509Certificate } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OrderBook, RELEASE } from '@sluice/api';
import { connectKubeconfig } from '@sluice/runtime';
import { beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { packageExchangeChart } from '../release/chart.ts';
import { exampleExchangeValues, exchangeChartDirectory } from './exchange.ts';
import { helmPath } from './helm.ts';
import { HELM_BUILD_MS, helm, parseManifests } from './testing/render.ts';

beforeAll(() => helmPath().then(() => {}), HELM_BUILD_MS);

async function render(values: object) {
  const command = ['template', 'spot', exchangeChartDirectory, '--namespace=shop', '--kube-version=1.34.4'];
  return parseManifests(await helm([...command, ...exampleExchangeValues(values)]));
}

test.for([
  [{ 'history.image': '' }, 'Set history.image'],
  [{ 'book.auth': null }, 'Set book.auth.jwt'],
  [{ 'book.backup.target': null }, 'Set book.backup.target'],
  [{ 'book.publish': null }, 'Set book.publish.addresses'],
  [{ 'book.balances': null }, 'Set book.balances'],
  [{ 'book.cpu': 2 }, '/book/cpu'],
  [{ 'book.tls.secretName': 'mine' }, 'Remove book.tls'],
  [{ 'tls.issuerRef.name': 'shop-ca' }, 'Set tls.caBundle'],
  [{ 'reconciliation.tokenURL': 'http://issuer.example/token' }, 'tokenURL'],
  [{ 'reconciliation.parameters.client_id': '' }, 'Set reconciliation.parameters.client_id'],
] as const)('the values %j are rejected', async ([values, cause]) => {
  expect(await render(values).catch(({ stderr }) => stderr)).toContain(cause);
});

test('with cert-manager, the chart generates no key, and ingest uses the TLS settings of the broker', async () => {
  const manifests = await render({
    tls: { issuerRef: { name: 'shop-ca' }, caBundle: 'PEM' },
    'book.publish.ca.secretName': 'broker-ca',
    'book.publish.clientCertificate.secretName': 'broker-client',
  });
  const specOf = (kind: string, name: string) =>
    manifests.find((one) => one.kind === kind && one.metadata.name === name)?.spec;
  expect(manifests.map(({ kind }) => kind)).not.toContain('Secret');
  expect(specOf('Certificate', 'spot')).toMatchObject({
    dnsNames: expect.arrayContaining(['spot.shop.svc', 'spot-history.shop.svc']),
  });
  expect(specOf('OrderBook', 'spot')).toMatchObject({
    history: { url: 'https://spot-history.shop.svc:8080', caBundle: 'PEM' },
    backup: { encryption: { secretName: 'spot' } },
    publish: { accountEvents: { subject: 'events.shop.spot' } },
  });
  const flags = ['ca', 'cert', 'key'].map((flag) => `--stream-${flag}=/secrets/files/stream-${flag}`);
  expect(specOf('AppDeployment', 'spot-ingest')).toHaveProperty(
    'template.spec.containers.0.args',
    expect.arrayContaining([
      ...flags,
      '--events-subject=events.shop.spot',
      '--schema=shop_spot',
      '--allow-plaintext=false',
    ]),
  );
});

test('a release name that YAML would read as a boolean stays a string', async () => {
  const values = exampleExchangeValues({ tls: { issuerRef: { name: 'shop-ca' }, caBundle: 'PEM' } });
  const text = await helm(['template', 'no', exchangeChartDirectory, '--kube-version=1.34.4', ...values]);
  const named = parseManifests(text).filter(({ metadata }) => metadata.name === 'no');
  expect(named.map(({ kind }) => kind).sort()).toEqual(['Certificate', 'OrderBook']);
});

test('the API server accepts the packaged chart, and an upgrade keeps its certificate', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'sluice-exchange-'));
  const chart = await packageExchangeChart(
    await helmPath(),
    RELEASE,
    'registry.example/history:1',
    folder.path,
    folder.path,
  );
  expect(await helm(['show', 'values', chart])).toContain('registry.example/history:1');
  const kubeconfig = inject('kubeconfig');
  const { client, close } = await connectKubeconfig({ path: kubeconfig });
  onTestFinished(close);
  const namespace = `exchange-${Date.now()}`;
  const install = async (values: object) => {
    const command = ['upgrade', '--install', 'spot', chart, `--namespace=${namespace}`, '--create-namespace'];
    await helm([...command, ...exampleExchangeValues(values)], kubeconfig);
    return (await client.get(OrderBook, { namespace, name: 'spot' }))?.spec;
  };
  const first = await install({});
  expect(new X509Certificate(first?.history?.caBundle ?? '').ca).toBe(true);
  expect(await install({ 'reconciliation.tokenURL': '' })).toEqual(first);
  await helm(['uninstall', 'spot', `--namespace=${namespace}`], kubeconfig);
});
