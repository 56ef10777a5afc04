import { join, resolve } from 'node:path';
import { connectKubeconfig, eventually, Node } from '@sluice/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { startControlPlane } from '../test-harness/control-plane/control-plane.ts';
import { freePorts } from '../test-harness/control-plane/free-ports.ts';
import { startServer } from '../test-harness/control-plane/server-process.ts';
import { LONG_TAG } from '../test-harness/tier.ts';

const root = resolve(import.meta.dirname, '..');

test('a cluster-wide operator serves the metrics of resources and nodes', {
  tags: LONG_TAG,
  timeout: 300_000,
}, async () => {
  // This operator reconciles every namespace, so it cannot use the shared API server.
  const plane = await startControlPlane({ crds: [join(root, 'crds')] });
  onTestFinished(() => plane.stop());
  const { client, close } = await connectKubeconfig({ path: plane.kubeconfigPath });
  onTestFinished(close);
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] };
  await client.create(Node, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'lost' }, status });
  await plane.kubectl('apply', '-f', join(root, 'config/samples/orderbook.yaml'));

  const [port] = await freePorts(1);
  const flags = [`--catalog=${join(root, 'config/manager/catalog.yaml')}`, `--metrics-port=${port}`];
  const command = ['env', `KUBECONFIG=${plane.kubeconfigPath}`, process.execPath, join(root, 'operator/main.ts')];
  const operator = startServer('operator', [...command, ...flags], plane.directory);
  onTestFinished(() => operator.stop());

  const metrics = await eventually('the metrics of the order book', { limitMs: 120_000 }, async () => {
    const response = await fetch(`http://127.0.0.1:${port}/metrics`);
    const text = await response.text();
    return (!response.ok || text.includes('sluice_resource_active{kind="OrderBook"')) && text;
  });
  expect(metrics).toContain('sluice_node_reachable{node="lost"} 0');
});
