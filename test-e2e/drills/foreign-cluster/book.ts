import { OrderBook } from '@sluice/api';
import { eventually, HopelessError } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { applyBook, leaderWith } from '../../fixtures/book.ts';
import { bidsOf } from '../../fixtures/checkers/bids.ts';
import { bidAt, compareWithLedger, type Discrepancies } from '../../fixtures/checkers/ledger.ts';
import { type ForeignCluster, NAMESPACE, patience } from './cluster.ts';
import { poolSettings } from './restrictions.ts';

const ORDERS_PER_PHASE = 200;
const source = { namespace: NAMESPACE, name: 'spot' };
const restored = { namespace: NAMESPACE, name: 'restored' };
const settings = {
  storage: { size: '500Mi' },
  pod: { ...poolSettings, sidecarResources: { limits: { cpu: '1' } } },
  auth: { allowAnonymous: true, allowAnonymousExposure: true },
  service: { type: 'NodePort' },
  // The clients run outside the cluster.
  networkPolicy: { mode: 'Disabled' },
} as const;

const backupVolume = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`;
const backupRequest = `
apiVersion: sluice.dev/v1alpha1
kind: Backup
metadata: { name: after-failover }
spec: { orderBookName: ${source.name} }`;

/**
 * Places orders on a three-member book while its leader is killed, then restores a backup as a second book. Compares
 * both books with the orders that were acknowledged.
 */
export async function failOverAndRestore(cluster: ForeignCluster, step: Step): Promise<Discrepancies[]> {
  const { client } = cluster;
  step.update('starting three members');
  await cluster.apply(backupVolume);
  const target = { volume: { claimName: 'backups' } };
  const backup = {
    schedule: '0 * * * *',
    target,
    retentionDays: 1,
    verify: true,
    pod: { resources: poolSettings.resources },
  };
  await applyBook(client, source, { ...settings, replicas: 3, backup });
  const leader = await eventually('three members', patience, () => leaderWith(3, client, source));
  await checkSpread(cluster);

  step.update(`placing orders while ${leader} is killed`);
  const url = await cluster.urlOf(source.name);
  const ledger: number[] = [];
  const placeOrders = async (): Promise<void> => {
    for (let placed = 0; placed < ORDERS_PER_PHASE; placed++) ledger.push(await place(url, ledger.length + 1));
  };
  await placeOrders();
  await Promise.all([placeOrders(), cluster.kubectl('delete', 'pod', leader, '--grace-period=0', '--force')]);
  await placeOrders();
  await eventually('three members again', patience, () => leaderWith(3, client, source));

  step.update('backing up');
  await cluster.apply(backupRequest);
  await cluster.kubectl('wait', 'obb/after-failover', '--for=condition=Ready', '--timeout=5m');
  step.update('restoring');
  await applyBook(client, restored, { ...settings, bootstrap: { recovery: { orderBookName: source.name } } });
  await eventually('the restored book', patience, () => leaderWith(1, client, restored));
  const urls = [url, await cluster.urlOf(restored.name)];
  return Promise.all(urls.map(async (one) => compareWithLedger(await bidsOf(one), ledger)));
}

async function checkSpread(cluster: ForeignCluster): Promise<void> {
  const members = (await cluster.client.get(OrderBook, source))?.status?.members?.map(({ name }) => name) ?? [];
  const nodes = await cluster.kubectl('get', 'pod', ...members, '-o', 'jsonpath={.items[*].spec.nodeName}');
  if (new Set(nodes.split(' ')).size !== 3) throw new Error(`the members do not run on three nodes: ${nodes}`);
}

/** Places a bid and returns its price once it is acknowledged. Retries use the same client order ID. */
function place(url: string, price: number): Promise<number> {
  const order = bidAt(price);
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(order) };
  return eventually(`order ${price} is acknowledged`, { ...patience, everyMs: 100 }, async () => {
    const response = await fetch(`${url}/v1/orders`, { ...request, signal: AbortSignal.timeout(5_000) });
    const text = await response.text();
    if (response.ok) return price;
    throw response.status >= 500 ? new Error(text) : new HopelessError(text);
  });
}
