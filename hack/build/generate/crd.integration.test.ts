import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, inject, test } from 'vitest';
import { controlPlaneBinaries } from '../../../test-harness/control-plane/binaries.ts';
import { samples } from './samples.ts';

// Tests how kubectl presents the Sluice kinds, using the generated files as they are on disk.

const namespace = 'generated-files';
const root = join(import.meta.dirname, '../../..');

let kubectlPath: string;

async function kubectl(...args: string[]): Promise<string> {
  const where = ['--kubeconfig', inject('kubeconfig'), '--namespace', namespace];
  const { stdout } = await promisify(execFile)(kubectlPath, [...args, ...where]);
  return stdout;
}

/** Returns the output of `kubectl explain` as a single line. */
async function explain(field: string): Promise<string> {
  return (await kubectl('explain', field)).replaceAll(/\s+/g, ' ');
}

beforeAll(async () => {
  kubectlPath = (await controlPlaneBinaries()).kubectl;
  await kubectl('create', 'namespace', namespace);
});

describe('kubectl explain', () => {
  test.for([
    ['orderbook', 'OrderBook runs a price-time priority matching engine as a managed database'],
    [
      'orderbook.spec',
      'symbols <[]Object> -required- Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.',
    ],
    [
      'orderbook.spec',
      'deletionPolicy <string> enum: Retain, Delete What happens to the volumes when this resource is deleted',
    ],
    [
      'ob.spec.replicas',
      'Number of members (pods), an odd number from 1 to 9. Up to five members vote, and an order is acknowledged once a majority of the voters has it on disk. Default: 1.',
    ],
    ['ob.spec.backup', 'Continuous backup: every command is archived within seconds'],
    [
      'seqc.spec.leaseDurationSeconds',
      '2 to 60 seconds. Lower values fail over faster but tolerate shorter delays. Default: 3.',
    ],
    ['appd.spec.drain', 'Connection draining: how a terminating pod is kept running'],
    [
      'appd.spec.drain.deadlineSeconds',
      'are reported as severedByDeadline, unless the application closes them before it exits. Default: 300.',
    ],
    ['appd.status.conditions', 'Latest observations of the state of the resource.'],
  ] as const)('%s contains: %s', async ([field, sentence]) => {
    expect(await explain(field)).toContain(sentence);
  });
});

describe('kubectl get', () => {
  test.for([
    ['appd', ['NAME', 'VERSION', 'READY', 'UPDATED', 'DRAINING', 'OPEN-CONNECTIONS', 'AGE']],
    ['seqc', ['NAME', 'ORDERING', 'READY', 'HOLDER', 'HIGH-WATER', 'AGE']],
    ['ob', ['NAME', 'VERSION', 'READY', 'LEADER', 'MEMBERS', 'SEQUENCE', 'LAG', 'BACKUP', 'AGE', 'STATE']],
  ] as const)('%s shows the columns %j', async ([shortName, columns]) => {
    await kubectl('apply', '-k', join(root, 'config/samples'));
    const [head] = (await kubectl('get', shortName)).split('\n');
    expect(head?.trim().split(/\s+/)).toEqual(columns);
  });

  test('lists all kinds by category', async () => {
    await kubectl('apply', '-k', join(root, 'config/samples'));
    const names = (await kubectl('get', 'sluice', '-o', 'name')).trim().split('\n');
    expect(names).toEqual(
      expect.arrayContaining([
        'appdeployment.sluice.dev/go-app',
        'appdeployment.sluice.dev/node-app',
        'orderbook.sluice.dev/spot',
        'sequencecounter.sluice.dev/invoices',
      ]),
    );
  });
});

test.for(samples)('kubectl apply accepts config/samples/$file without a warning', async ({ file }) => {
  const sample = join(root, 'config/samples', file);
  const output = await kubectl('apply', '--server-side', '--dry-run=server', '--warnings-as-errors', '-f', sample);
  expect(output).toMatch(/serverside-applied \(server dry run\)/);
});

test('kubectl scale changes spec.replicas', async () => {
  await kubectl('apply', '-f', join(root, 'config/samples/appdeployment-go.yaml'));
  await kubectl('scale', 'appd/go-app', '--replicas=4');
  expect(await kubectl('get', 'appd/go-app', '-o', 'jsonpath={.spec.replicas}')).toBe('4');
});
