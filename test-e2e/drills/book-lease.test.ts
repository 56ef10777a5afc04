import { randomBytes } from 'node:crypto';
import { eventually, Pod, systemClock } from '@sluice/runtime';
import { pause } from '@sluice/runtime/clock';
import { type FaultProxy, startFaultProxy } from '@sluice/runtime/testing';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { withoutApiServer } from '../../hack/local/deploy/containers.ts';
import { kubectlSluice } from '../../hack/local/deploy/plugin.ts';
import { type Bucket, startBucket } from '../fixtures/bucket.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { patience, Site } from '../fixtures/site.ts';
import { startTokenIssuer } from '../fixtures/token-issuer.ts';
import { Treasurer } from './book-lease/treasurer.ts';

const OUTAGE_MS = 60_000 * Number(process.env.MINUTES ?? 5);

type Issuer = Awaited<ReturnType<typeof startTokenIssuer>>;

/** A primary and its standby, each with a client. */
interface Pair {
  readonly standby: string;
  readonly old: Treasurer;
  readonly promoted: Treasurer;
}

drill(
  'a primary trades without its control plane, and stops before its standby starts',
  ['order-book'],
  async (context) => {
    const { screen, namespace, cleanUp, client } = context;
    const bucket = cleanUp.adopt(await startBucket(), (started) => started.stop());
    const { hostname, port } = new URL(bucket.place.target.s3?.endpoint ?? '');
    const link = cleanUp.adopt(await startFaultProxy({ host: hostname, port: Number(port) }, hostname), (one) =>
      one.stop(),
    );
    const issuer = cleanUp.use(await startTokenIssuer('spot'));
    await createSecrets(context, bucket);
    const [early, late] = await during(screen, 'two primaries with standbys', () =>
      Promise.all([
        deploy(context, { name: 'early', replicas: 3, bucket, link, issuer }),
        deploy(context, { name: 'late', replicas: 1, bucket, link, issuer }),
      ]),
    );
    const primaries = [early.old, late.old];
    for (const primary of primaries) primary.start();

    await during(screen, 'API server outage', () => withoutApiServer(OUTAGE_MS, async () => {}));
    await during(screen, 'eviction of the backup pods', () =>
      Promise.all(['early', 'late'].map((name) => evictAndReplace(context, `${name}-backup-0`))),
    );
    // A lease that the new pods did not renew would expire within this time.
    await during(screen, 'renewals by the new pods', () => pause(systemClock, 70_000));
    const beforeCut = {
      orders: early.old.orders.length + late.old.orders.length,
      failedOrders: primaries.flatMap(({ failedOrders }) => failedOrders),
    };
    screen.line(JSON.stringify(beforeCut));

    link.reject(true);
    link.freeze();
    const [justFailed, failedEarlier] = await during(screen, 'promotions', () =>
      Promise.all([promote(namespace, early), pause(systemClock, OUTAGE_MS).then(() => promote(namespace, late))]),
    );

    link.reject(false);
    link.cut();
    const site = new Site({ client, kubectl: context.kubectl }, namespace);
    await during(screen, 'return of the bucket', () =>
      Promise.all(['early', 'late'].map((name) => site.until(name, 'Fenced'))),
    );
    await during(screen, 'backups of the promoted books', () =>
      Promise.all([early, late].map(({ standby }) => site.until(standby, 'Restored'))),
    );
    const result = {
      beforeCut,
      justFailed: { rtoSeconds: justFailed, ...(await compare(early)) },
      failedEarlier: { rtoSeconds: failedEarlier, ...(await compare(late)) },
    };
    context.report(result);
    const intact = { ordersAfterPromotion: 0, repeatedIds: 0, forgottenWithdrawals: [], forgottenRevocations: [] };
    expect(result).toMatchObject({ beforeCut: { failedOrders: [] }, justFailed: intact, failedEarlier: intact });
  },
);

async function createSecrets({ kubectl, namespace }: Drill, bucket: Bucket): Promise<void> {
  await kubectl('label', 'namespace', namespace, 'sluice.dev/external-services=allowed');
  await bucket.createSecret(kubectl, namespace);
  const rootSecret = `--from-literal=sluice.dev_api-key-secret=${randomBytes(32).toString('hex')}`;
  await kubectl('-n', namespace, 'create', 'secret', 'generic', 'api-keys', rootSecret);
}

interface PairOptions {
  readonly name: string;
  readonly replicas: 1 | 3;
  readonly bucket: Bucket;
  /** The primary reaches the bucket only through this proxy. */
  readonly link: FaultProxy;
  readonly issuer: Issuer;
}

async function deploy(context: Drill, { name, replicas, bucket, link, issuer }: PairOptions): Promise<Pair> {
  const site = new Site(context, context.namespace);
  const backup = { schedule: '0 * * * *', retentionDays: 1, verify: true, ...bucket.place };
  const spec = {
    auth: { jwt: issuer.jwt },
    apiKeys: { secretName: 'api-keys' },
    balances: { assets: ['BTC', 'EUR'].map((asset) => ({ name: asset, decimals: 6 })) },
  };
  await site.applyBook(name, { ...spec, replicas, backup: { ...backup, ...bucket.placeAt(link.port) } });
  const { uid = '' } = (await site.until(name, 'Restored')).metadata;
  const standby = `${name}-standby`;
  const recovery = { standby: true, orderBookName: name, uid, ...bucket.place };
  await site.applyBook(standby, { ...spec, backup, bootstrap: { recovery } });
  await site.until(standby, 'Standby');
  const token = await issuer.tokenOf('alice', 'order-book.admin');
  const old = context.cleanUp.use(new Treasurer(name, await site.urlOf(name), token));
  await old.deposit();
  return { standby, old, promoted: context.cleanUp.use(new Treasurer(standby, await site.urlOf(standby), token)) };
}

async function evictAndReplace({ client, namespace }: Drill, name: string): Promise<void> {
  const key = { namespace, name };
  const evicted = await eventually(`the pod ${name}`, patience, () => client.get(Pod, key));
  await client.evict(key);
  await eventually(`a new pod ${name}`, patience, async () => {
    const pod = await client.get(Pod, key);
    return pod?.metadata.uid !== evicted.metadata.uid && pod?.status?.phase === 'Running';
  });
}

/** Resolves to the seconds from the command to the first acknowledged order. */
async function promote(namespace: string, { standby, promoted }: Pair): Promise<number> {
  const startMs = systemClock.monotonic();
  promoted.start();
  await kubectlSluice(namespace, 'book', 'promote', standby);
  const { acknowledgedAtMs } = await eventually('an order is acknowledged', patience, () => promoted.orders[0]);
  return Math.round((acknowledgedAtMs - startMs) / 100) / 10;
}

function longestPause({ orders }: Treasurer): number {
  const times = orders.map(({ acknowledgedAtMs }) => acknowledgedAtMs);
  return Math.round(Math.max(...times.map((time, index) => time - (times[index - 1] ?? time))) / 100) / 10;
}

async function compare({ old, promoted }: Pair) {
  const ids = [...old.orders, ...promoted.orders].map(({ id }) => id);
  const promotedAtMs = promoted.orders[0]?.sentAtMs ?? 0;
  return {
    // A promoted book with one member restarts once more.
    laterPauseSeconds: longestPause(promoted),
    orders: ids.length,
    withdrawals: old.withdrawals.length,
    revocations: old.revocations.length,
    ordersAfterPromotion: old.orders.filter(({ acknowledgedAtMs }) => acknowledgedAtMs >= promotedAtMs).length,
    repeatedIds: ids.length - new Set(ids).size,
    forgottenWithdrawals: await promoted.unknownTransfers(old.withdrawals),
    forgottenRevocations: await promoted.activeKeys(old.revocations),
  };
}
