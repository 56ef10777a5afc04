import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HIGH_PREFIX, paddedValue, type StoreSettings } from '@sluice/contract';
import { eventually } from '@sluice/runtime/clock';
import { Lease } from '@sluice/runtime/kube';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../test-harness/servers/server.ts';
import { createReplicaSet, loadWhile, type Replica, type ReplicaSet } from './testing/replicas.ts';

let replicas: ReplicaSet;
let folder: string;
let server: BrokerServer;
let all: Replica[];
let urls: string[];

beforeAll(async () => {
  replicas = await createReplicaSet(inject('kubeconfig'));
  folder = await mkdtemp(join(tmpdir(), 'sluice-gapless-'));
  server = await startPostgres();
  await writeFile(join(folder, 'url'), `${server.url}/postgres?user=sluice`);
  const place = 'Postgres/logins/ledgers';
  const store: StoreSettings = { type: 'Postgres', place, folder, ledger: crypto.randomUUID(), table: 'ledgers' };
  await replicas.createLedger();
  all = await replicas.startThree('Gapless', store);
  urls = all.map(({ url }) => url);
  await replicas.send(place);
});
afterAll(async () => {
  await replicas.reset();
  await replicas.close();
  await server.stop();
  await rm(folder, { recursive: true });
});

const post = (body: object, key?: string) =>
  fetch(`${urls[0]}/v1/next`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(key !== undefined && { 'idempotency-key': key }) },
    body: JSON.stringify(body),
  });

it('leaves no gap when a replica and the database are killed under load, and returns the same numbers to a retried request', async () => {
  const figures = await loadWhile(
    urls,
    2_000,
    async () => {
      all[2]?.process.kill('SIGKILL');
      await server.kill();
      await server.start();
    },
    { keyed: true },
  );
  expect(figures).toMatchObject({ answers: 2_000, duplicates: 0, missing: 0, inverted: false });
  expect(figures.retried).toBeGreaterThan(0);

  expect(await (await post({})).json()).toMatchObject({ code: 'SLUICE_KEY_MISSING' });
  const first = await (await post({ count: 2 }, 'order-1')).json();
  expect(first).toMatchObject({ values: ['2001', '2002'] });
  expect(await (await post({ count: 2 }, 'order-1')).json()).toEqual(first);
  expect(await (await post({}, 'order-1')).json()).toMatchObject({ code: 'SLUICE_KEY_REUSED' });

  const settled = await fetch(`${urls[1]}/v1/numbers/2002`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ state: 'Void', note: 'cancelled' }),
  });
  expect(settled.status).toBe(200);
  const { numbers } = (await (await fetch(`${urls[0]}/v1/numbers?after=2000`)).json()) as { numbers: object[] };
  expect(numbers).toEqual([
    expect.objectContaining({ number: '2001', state: 'Open', key: 'order-1' }),
    expect.objectContaining({ number: '2002', state: 'Void', key: 'order-1', note: 'cancelled' }),
  ]);

  // The operator reads the high-water mark from the Lease.
  await eventually('the Lease has the current high-water mark', { limitMs: 20_000, everyMs: 250 }, async () => {
    const lease = await replicas.cluster.client.get(Lease, replicas.ledgerKey);
    return lease?.metadata.annotations?.[`${HIGH_PREFIX}default`] === paddedValue(2_003n);
  });
}, 180_000);
