import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OrderBook } from '@sluice/api';
import { quorumKeys } from '@sluice/contract';
import { eventually, Lease, PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { expect, onTestFinished, test } from 'vitest';
import { entraAuth, entraToken } from '../../libraries/kit/testing/entra-issuer.ts';
import { orderBookController } from '../../operator/controllers/order-book/controller.ts';
import { catalog } from '../../operator/controllers/testing/scenarios/catalog.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import { native } from '../../workloads/order-book/api/keys/testing/signing.ts';
import { bookPods } from '../testing/book-pods.ts';
import { operatedNamespace } from '../testing/operated-namespace.ts';
import { failed, succeeded } from '../testing/results.ts';
import { addBookCommands } from './command.ts';

const long = { tags: LONG_TAG, timeout: 600_000 };

async function startSpot(spec: object) {
  const controller = orderBookController({ catalog, highWaterEveryMs: 500 });
  const operated = await operatedNamespace(addBookCommands, [controller], await bookPods());
  const symbols = ['BTC-EUR', 'ETH-EUR'].map((name) => ({ name, tickSize: '1', lotSize: '1' }));
  await operated.create(OrderBook, 'spot', { symbols, auth: { allowAnonymous: true }, ...spec });
  await operated.until(OrderBook, 'spot', 'Ready');
  /** Resolves to `accepted` or the error code. Buy orders belong to the account `buyer`. */
  const place = async (side: 'buy' | 'sell', price = '100'): Promise<string> => {
    const headers = { 'content-type': 'application/json', 'sluice-account': `${side}er` };
    const body = JSON.stringify({ symbol: 'BTC-EUR', side, price, quantity: '1' });
    const response = await fetch(`${await operated.urlOf('spot-0')}/v1/orders`, { method: 'POST', headers, body });
    return ((await response.json()) as { code?: string }).code ?? 'accepted';
  };
  return { ...operated, place };
}

test('trading controls are in effect when the command exits, and survive hibernation', async () => {
  const { sluice, place, client, namespace } = await startSpot({});
  expect(await sluice('book members ob/spot')).toEqual(succeeded(/spot-0 +Leader +true/));
  expect(await sluice('book halt spot --all')).toEqual(succeeded(/BTC-EUR is halted.*\nETH-EUR is halted/));
  expect(await sluice('book hibernate spot')).toEqual(succeeded('is hibernated'));
  expect((await client.list(Pod, { namespace })).items).toEqual([]);
  expect(await sluice('book resume spot --all')).toEqual(failed('kubectl sluice book wake spot'));
  expect(await sluice('book wake spot')).toEqual(succeeded('is ready'));
  expect(await place('buy')).toBe('SLUICE_HALTED');

  await sluice('book halt spot BTC-EUR --auction');
  expect([await place('buy'), await place('sell')]).toEqual(['accepted', 'accepted']);
  expect(await sluice('book resume spot BTC-EUR')).toEqual(succeeded('Auction trades: 1'));
  expect(await sluice('book band spot BTC-EUR --lowest 9 --highest 1')).toEqual(failed('must not exceed'));
  await sluice('book band spot BTC-EUR --highest 110');
  expect(await place('buy', '111')).toContain('BAND');
  await sluice('book band spot BTC-EUR --clear');
  await sluice('book block spot buyer');
  expect(await place('buy')).toMatch(/KILL|BLOCKED/);
  await sluice('book unblock spot buyer');
  expect(await place('buy', '111')).toBe('accepted');
}, 180_000);

test('with TLS and authentication, a halt needs a token with the admin scope', async () => {
  const { sluice } = await startSpot({ auth: entraAuth, tls: { secretName: 'server' } });
  const folder = mkdtempSync(join(tmpdir(), 'sluice-token-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const haltWith = (token: string) => {
    writeFileSync(join(folder, 'token'), `${token}\n`);
    return sluice(`book halt spot BTC-EUR --token-file ${folder}/token`);
  };
  expect(await sluice('book halt spot BTC-EUR')).toEqual(failed('Set --token-file', 2));
  expect(await haltWith('{"access_token":"a.b.c"}')).toEqual(failed('one JSON Web Token', 2));
  expect(await haltWith(entraToken(0))).toEqual(failed('needs the scope "order-book.admin"'));
  expect(await haltWith(entraToken(200, { scp: 'order-book.admin' }))).toEqual(succeeded('is halted'));
}, 180_000);

test('an administrator funds an account, and creates and revokes its keys', async () => {
  const balances = { assets: ['BTC', 'ETH', 'EUR'].map((name) => ({ name, decimals: 2 })) };
  const { sluice, urlOf } = await startSpot({ auth: entraAuth, balances, apiKeys: { secretName: 'keys' } });
  const folder = mkdtempSync(join(tmpdir(), 'sluice-token-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = (name: string, text: string | Buffer): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const token = file('token', entraToken(0, { scp: 'order-book.admin' }));
  const admin = (line: string) => sluice(`book ${line} --token-file ${token}`);

  const deposit = await admin('deposit spot desk/a 150 EUR');
  const [retry] = /--id \S+/.exec(deposit.stderr) ?? [];
  expect(await admin(`deposit spot desk/a 150 EUR ${retry}`)).toEqual(succeeded(/already complete.* 150.00 EUR/));
  expect(await admin(`deposit spot desk/a 151 EUR ${retry}`)).toEqual(failed('SLUICE_DUPLICATE_TRANSFER_ID'));
  expect(await admin('deposit spot desk/a 0.001 EUR')).toEqual(failed('SLUICE_INVALID_AMOUNT'));

  const apiKey = JSON.parse((await admin('create-key spot desk/a -o json')).stdout);
  const url = `${await urlOf('spot-0')}`;
  await native(url, apiKey, 'POST /v1/orders', { symbol: 'BTC-EUR', side: 'buy', price: '100', quantity: '1' });
  expect(await admin('withdraw spot desk/a 51 EUR')).toEqual(failed('SLUICE_INSUFFICIENT_FUNDS'));
  expect(await admin('withdraw spot desk/a 20 EUR')).toEqual(succeeded('is complete'));
  expect(await admin('balances spot desk/a')).toEqual(succeeded(/EUR +30.00 +100.00/));
  expect(await admin('balances spot')).toEqual(succeeded(/EUR +130.00/));

  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const create = (pem: string | Buffer) => admin(`create-key spot b --read-only --public-key-file ${file('key', pem)}`);
  expect(await create(privateKey.export({ type: 'pkcs8', format: 'pem' }))).toEqual(failed('one PEM public key', 2));
  expect(await create(publicKey.export({ type: 'spki', format: 'pem' }))).toEqual(succeeded(/^Key: +\w+\n$/));
  expect(await admin('list-keys spot --account b')).toEqual(succeeded(/DESCRIPTION\n\w{32} +b +ed25519 +read .*\n$/));
  expect(await admin(`revoke-key spot ${apiKey.id.slice(0, 32)}`)).toEqual(succeeded('is revoked'));
  expect(await admin(`revoke-key spot ${apiKey.id}`)).toEqual(failed('SLUICE_API_KEY_NOT_FOUND'));
  expect(await native(url, apiKey, 'GET /v1/balances')).toMatchObject({ status: 401 });
}, 180_000);

test('a replicated book keeps its orders through a switchover, a reclone and hibernation', long, async () => {
  const { sluice, place, client, namespace, urlOf } = await startSpot({ replicas: 3 });
  const lease = () => client.get(Lease, { namespace, name: 'spot-leader' });
  const volume = async () =>
    (await client.get(PersistentVolumeClaim, { namespace, name: 'data-spot-0' }))?.metadata.uid;
  await eventually('all members vote', { limitMs: 120_000 }, async () => {
    return (await lease())?.metadata.annotations?.[quorumKeys.voters] === 'spot-0,spot-1,spot-2';
  });
  await place('buy');
  expect(await sluice('book switchover spot --to pod/spot-2')).toEqual(succeeded('spot-2'));
  expect((await lease())?.spec?.holderIdentity).toBe('spot-2');
  expect(await sluice('book reclone spot spot-2')).toEqual(failed('it is the leader'));
  const before = await volume();
  expect(await sluice('book reclone spot spot-0')).toEqual(succeeded('has a new volume'));
  expect(await volume()).not.toBe(before);
  expect(await sluice('book switchover spot --to spot-0')).toEqual(succeeded('to spot-0'));
  expect(await sluice('book halt spot BTC-EUR')).toEqual(succeeded('is halted'));
  expect(await sluice('book hibernate spot')).toEqual(succeeded('is hibernated'));
  expect(await sluice('book wake spot')).toEqual(succeeded('is ready'));
  const depth = await fetch(`${await urlOf('spot-0')}/v1/depth?symbol=BTC-EUR`);
  expect(await depth.json()).toMatchObject({ bids: [expect.arrayContaining(['100'])] });
});

test('accepting a gap resumes publishing', long, async () => {
  const redis = await startRedis();
  onTestFinished(() => redis.stop());
  const publish = { type: 'Redis', addresses: [redis.url], subject: 'first', allowPlaintext: true };
  const { sluice, place, client, namespace, until } = await startSpot({ publish });
  const setPublish = async (value: object | null): Promise<void> => {
    await client.mergePatch(OrderBook, { namespace, name: 'spot' }, { spec: { publish: value } });
    await until(OrderBook, 'spot', 'Ready');
  };
  expect(await sluice('book accept-gap spot --subject second')).toEqual(failed('does not report a gap'));
  // Trades that a snapshot covers while publishing is disabled never reach the outbox.
  await setPublish(null);
  for (let order = 0; order < 40; order++) await place(order % 2 === 0 ? 'buy' : 'sell');
  await setPublish(publish);
  await until(OrderBook, 'spot', 'Published', 'StreamGap');
  expect(await sluice('book accept-gap spot --subject a..b')).toEqual(failed('must be words'));
  expect(await sluice('book accept-gap spot --subject second')).toEqual(succeeded('publishes to second'));
  await eventually('the broker has every trade', { limitMs: 60_000 }, async () => {
    return (await client.get(OrderBook, { namespace, name: 'spot' }))?.status?.tradesWaiting === '0';
  });
});
