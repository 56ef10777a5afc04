import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { run } from '../../../hack/local/cluster/command.ts';
import { startSecuredBook } from '../../../workloads/order-book/api/keys/testing/secured-book.ts';
import { asAdmin, createKey } from '../../../workloads/order-book/api/keys/testing/signing.ts';
import { pythonWith } from '../../python-env.ts';
import { LONG_TAG } from '../../tier.ts';
import { ccxtBinance, installClients, load } from './public-clients.ts';

beforeAll(() => installClients(), 180_000);

describe.each(['hmac', 'ed25519'] as const)('with an %s key on a secured book', (type) => {
  test('ccxt trades, and recognizes a stale, wrong or revoked signature', {
    tags: LONG_TAG,
    timeout: 120_000,
  }, async () => {
    const { address } = await startSecuredBook({ publicMarketData: true });
    const [key, other] = [await createKey(address, type), await createKey(address, type)];
    const client = Object.assign(ccxtBinance(new URL(address).host), { apiKey: key.id, secret: key.secret });
    onTestFinished(async () => void (await client.close()));
    const { id } = await client.createOrder('BTC/EUR', 'limit', 'buy', 0.5, 12);
    expect(await client.fetchOpenOrders('BTC/EUR')).toMatchObject([{ id }]);
    await client.cancelOrder(id, 'BTC/EUR');

    const failure = (changes: object) => Object.assign(client, changes).fetchOpenOrders('BTC/EUR').catch(String);
    expect(await failure({ nonce: () => Date.now() - 61_000 })).toMatch(/^InvalidNonce.*-1021/);
    expect(await failure({ nonce: Date.now, secret: other.secret })).toMatch(/^AuthenticationError.*-1022/);
    await asAdmin(`${address}/v1/api-keys/${key.id}`, 'DELETE');
    expect(await failure({ secret: key.secret })).toContain('-2015');
  });

  test('@binance/connector reads market data and trades', async () => {
    const { address } = await startSecuredBook();
    const { id, secret } = await createKey(address, type);
    const { Spot, PrivateKeyAlgo } = load('@binance/connector');
    const api =
      type === 'hmac'
        ? new Spot(id, secret, { baseURL: address })
        : new Spot(id, '', { baseURL: address, privateKey: secret, privateKeyAlgo: PrivateKeyAlgo.ED25519 });
    const terms = { price: '41', quantity: '0.5', timeInForce: 'GTC', recvWindow: 60_000 };
    const { orderId } = (await api.newOrder('BTCEUR', 'BUY', 'LIMIT', terms)).data;
    expect((await api.depth('BTCEUR')).data.bids).toHaveLength(1);
    expect((await api.cancelOrder('BTCEUR', { orderId })).data.status).toBe('CANCELED');
  });
});

test('a client order ID with ":" and "/" works as on Binance, where the signature covers the bytes sent', {
  tags: LONG_TAG,
  timeout: 300_000,
}, async () => {
  const folder = join(import.meta.dirname, 'python');
  const python = pythonWith(join(folder, 'clients.txt'));
  const { address } = await startSecuredBook();
  const { id, secret } = await createKey(address, 'hmac');
  const output = await run(python, [join(folder, 'client_ids.py'), new URL(address).host, id, secret]);
  // python-binance signs a form before it is percent-encoded, which Binance's change log of 2025-12-17 rules out.
  expect(JSON.parse(output)).toEqual({ form: -1022, webSocket: 'a:b/c', query: 'a:b/c' });
  const official = new (load('@binance/connector').Spot)(id, secret, { baseURL: address });
  const terms = { price: '7', quantity: '1', newClientOrderId: 'd:e/f' };
  expect((await official.newOrder('BTCEUR', 'BUY', 'LIMIT', terms)).data.clientOrderId).toBe('d:e/f');
});
