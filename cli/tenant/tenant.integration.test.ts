import { randomBytes } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HIGH_PREFIX, paddedValue, REST_PREFIX } from '@sluice/contract';
import { expect, onTestFinished, test } from 'vitest';
import { installTenantArguments, tenantChartDirectory } from '../../hack/build/chart/tenant.ts';
import { emptyCluster } from '../../hack/build/chart/testing/installation.ts';
import { untilEstablished } from '../../hack/local/deploy/kubectl.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import { type Kubectl, runProgram } from '../plugin/kubectl.ts';
import { failed, succeeded } from '../testing/results.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { addTenantCommands } from './command.ts';
import { temporaryBook } from './copy.ts';

// No pod runs here. test-e2e/tenant-copies.test.ts also copies an order book.
test('a tenant with a database and a counter is cloned, exported and moved', {
  tags: LONG_TAG,
  timeout: 900_000,
}, async () => {
  const cluster = await emptyCluster('sluice-system');
  const { kubectl, waitFor } = cluster;
  await cluster.install();
  await untilEstablished(kubectl, 'crd', '--all');
  await cluster.startOperator();
  await cluster.simulateNodes();
  const disks = mkdtempSync(join(tmpdir(), 'sluice-volumes-'));
  onTestFinished(() => rmSync(disks, { recursive: true }));
  const get = (tenant: string, objects: string, path: string) =>
    kubectl('get', objects, '-n', `tenant-${tenant}`, '-o', `jsonpath={${path}}`);
  const install = (tenant: string, values = {}) =>
    cluster.helm(
      ...installTenantArguments(tenant, { book: null, ...values }),
      `--values=${tenantChartDirectory}/examples/valkey.yaml`,
    );
  // Each tenant has one volume, which is a directory here.
  const exec: Kubectl = (args, options) => {
    const volume = join(disks, args.find((one) => one.startsWith('--namespace='))?.split('=tenant-')[1] ?? '');
    if (volume.endsWith('broken')) throw new Error('the disk is full');
    mkdirSync(volume, { recursive: true });
    return runProgram(process.execPath, [...args.slice(args.indexOf('node') + 1, -1), volume], options);
  };
  const sluice = (line: string) =>
    runPlugin(
      [addTenantCommands],
      ['tenant', ...line.split(' '), '--timeout=40s', '--kubeconfig', cluster.kubeconfigPath],
      {
        kubectl: exec,
      },
    );
  const lastNumber = async (tenant: string): Promise<string> => {
    await waitFor(
      () => get(tenant, 'seqc/counter', '.status.conditions[?(@.type=="LedgerRegressed")].status'),
      'False',
    );
    return get(tenant, 'seqc/counter', '.status.counters[0].highWater');
  };
  const content = randomBytes(300_000);
  const expectCopy = (folder: string): void => {
    expect(readFileSync(join(folder, 'log/1')).equals(content)).toBe(true);
    expect(statSync(join(folder, 'empty'))).toMatchObject({ size: 0, mode: 0o100600 });
    expect(readlinkSync(join(folder, 'latest'))).toBe('log/1');
  };

  await install('acme');
  await kubectl('create', 'secret', 'generic', 'payments', '--from-literal=key=live', '-n', 'tenant-acme');
  await waitFor(() => get('acme', 'pvc', '.items[*].status.phase'), 'Bound');
  await lastNumber('acme');
  mkdirSync(join(disks, 'acme/log'), { recursive: true });
  writeFileSync(join(disks, 'acme/log/1'), content);
  writeFileSync(join(disks, 'acme/empty'), '', { mode: 0o600 });
  symlinkSync('log/1', join(disks, 'acme/latest'));
  // A replica has reserved 1,000 numbers, issued 41 and returned the others.
  const marks = [`${HIGH_PREFIX}default=${paddedValue(1_001n)}`, `${REST_PREFIX}default=${paddedValue(42n)}`];
  const asReplica = ['--as=system:serviceaccount:tenant-acme:counter', '--as-group=system:masters'];
  await kubectl('annotate', 'lease/counter-ledger', ...marks, '--overwrite', '-n', 'tenant-acme', ...asReplica);

  expect(await sluice('clone typo staging')).toEqual(failed('is not installed'));
  expect(await sluice('clone acme staging')).toEqual(failed('data-store-0 is in use'));
  expect(await sluice('clone acme staging --allow-live-copy')).toEqual(succeeded('Install the tenant staging'));
  expect(await sluice('clone acme staging')).toEqual(failed('already exists'));
  await install('staging');
  expect(await lastNumber('staging')).toBe('41');
  expect(await get('staging', 'secrets', '.items[*].metadata.name')).toBe('');
  expectCopy(join(disks, 'staging'));

  await waitFor(() => get('staging', 'pvc', '.items[*].status.phase'), 'Bound');
  await install('staging', { suspended: true });
  await waitFor(() => get('staging', 'pods', '.items[*].metadata.name'), '');
  expect(await sluice(`export staging ${disks}/export`)).toEqual(succeeded('is exported'));
  expectCopy(join(disks, 'export/volumes/data-store-0'));
  expect(JSON.parse(readFileSync(join(disks, 'export/last-numbers.json'), 'utf8'))).toEqual({
    counter: { default: '41' },
  });

  await install('acme', { pinned: true, 'app.version': '9.0.0' });
  await waitFor(() => get('acme', 'appd/app', '.status.conditions[?(@.type=="UpToDate")].reason'), 'HeldBack');
  expect(await sluice('move acme moved')).toEqual(failed('would start with 9.0.0'));
  await install('acme');

  // The remedy for a failed move resumes the tenant.
  expect(await sluice('move acme broken')).toEqual(failed('uninstall and install it'));
  await kubectl('delete', 'namespace', 'tenant-broken', '--wait=false');
  await kubectl('delete', 'quota', 'tenant-moved', '-n', 'tenant-acme');
  await cluster.helm('uninstall', 'acme');
  await waitFor(() => get('acme', 'appd,seqc', '.items[*].metadata.name'), '');
  await install('acme');
  await waitFor(() => get('acme', 'appd/app', '.status.revisions[0].readyReplicas'), '2');
  // The original keeps its reservation. Only a copy starts at the first number that was returned.
  expect(await lastNumber('acme')).toBe('1000');

  expect(await sluice('move acme moved')).toEqual(succeeded('Install the tenant moved'));
  await install('moved', { host: 'acme.exchange.example' });
  expect(await lastNumber('moved')).toBe('41');
  expect(await get('moved', 'secrets', '.items[*].metadata.name')).toBe('payments');
  await waitFor(() => get('moved', 'ingresses', '.items[*].spec.rules[0].host'), 'acme.exchange.example');
  expectCopy(join(disks, 'moved'));
  await install('acme');
  const rejections = () => get('acme', 'events', '.items[?(@.involvedObject.name=="counter")].message');
  await expect.poll(rejections, { timeout: 60_000, interval: 1_000 }).toContain('exceeded quota: tenant-moved');
  expect(await get('acme', 'pods', '.items[*].metadata.name')).toBe('');
  expect(await sluice('move acme again')).toEqual(failed('already moved'));

  const target = { s3: { bucket: 'books' } };
  await cluster.helm(
    ...installTenantArguments('exchange', { 'book.backup.target': target, 'book.host': 'book.example' }),
  );
  const book = JSON.parse(await get('exchange', 'ob/book', '@'));
  const temporary = temporaryBook({ ...book, status: { backup: { uid: 'history' } } }, 'shop', undefined);
  const created = JSON.parse(await kubectl('create', '-f', await cluster.file('book.json', temporary), '-o=json'));
  expect(created.spec.bootstrap.recovery).toMatchObject({ namespace: 'tenant-exchange', uid: 'history', target });
  for (const field of ['backup', 'expose']) expect(created.spec).not.toHaveProperty(field);
  const containers = 'jsonpath={.items[*].spec.initContainers[0].name}';
  await waitFor(() => kubectl('get', 'pods', '-n', 'shop', '-o', containers), 'recover');
});
