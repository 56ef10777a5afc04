import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Venue } from '../../workloads/order-book/api/private/testing/venue.ts';
import { bearer } from '../../workloads/order-book/api/rest/testing/tokens.ts';
import { OrderBookClient, type OrderBookClientOptions, type StreamMessage } from './client.ts';

const venue = new Venue();
const token = bearer({ sub: 'root', scope: 'order-book.admin' }).authorization?.slice('Bearer '.length) ?? '';
const clientWith = (options: Partial<OrderBookClientOptions>) =>
  new OrderBookClient({ addresses: venue.url, ...options });
const bid = { symbol: 'BTC-EUR', side: 'buy', price: '1.00', quantity: '0.0001' } as const;
let admin: OrderBookClient;

beforeAll(async () => {
  await venue.start(1);
  admin = clientWith({ token });
});
afterAll(() => venue.stop());

/** Returns a `fetch` that loses the response to the first write. */
function losingOneResponse(): typeof fetch {
  let isLost = false;
  return async (url, init) => {
    const response = await fetch(url, init);
    if (isLost || init?.method === 'GET') return response;
    isLost = true;
    throw new Error('lost');
  };
}

test('accounts trade with HMAC and Ed25519 keys, and pay fees', async () => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const { id } = await admin.createApiKey({ account: 'bob', publicKey });
  const bob = clientWith({ apiKey: { id, privateKey }, recvWindowMs: 60_000 });
  const hmac = await admin.createApiKey({ account: 'alice' });
  const alice = clientWith({ apiKey: { id: hmac.id, secret: hmac.secret ?? '' }, fetch: losingOneResponse() });
  await admin.deposit({ id: 'a', account: 'alice', asset: 'EUR', amount: '80' });
  await admin.deposit({ id: 'b', account: 'bob', asset: 'BTC', amount: '1' });
  await bob.place({ ...bid, side: 'sell', price: '100.00', quantity: '1', clientOrderId: "it's/a+b" });
  expect(await bob.orderOf("it's/a+b")).toMatchObject({ status: 'open' });
  const order = await alice.place({ symbol: 'BTC-EUR', side: 'buy', type: 'market', quoteQuantity: '50' });
  expect(order).toMatchObject({ filled: '0.5000', fills: [{ fee: '0.00100000', feeAsset: 'BTC' }] });
  expect(await alice.balances()).toEqual([
    { asset: 'BTC', available: '0.49900000', held: '0.00000000' },
    { asset: 'EUR', available: '30.000000', held: '0.000000' },
  ]);
  expect(await admin.balances('bob')).toMatchObject([{ held: '0.50000000' }, { available: '49.950000' }]);
  await expect(alice.balances('bob')).rejects.toMatchObject({ status: 401 });
  await expect(clientWith({ apiKey: { id, privateKey: publicKey } }).balances()).rejects.toMatchObject({
    code: 'SLUICE_INVALID_OPTION',
  });
});

test('a lost response neither repeats a transfer nor creates a second key, and does not fail a revocation', async () => {
  const unlucky = () => clientWith({ token, fetch: losingOneResponse() });
  const funds = { account: 'carol', asset: 'EUR' };
  await unlucky().deposit({ ...funds, id: 'c', amount: '10' });
  const { balance } = await unlucky().withdraw({ ...funds, id: 'd', amount: '4' });
  expect(balance.available).toBe('6.000000');
  await expect(unlucky().createApiKey({ account: 'carol' })).rejects.toMatchObject({ code: 'SLUICE_UNREACHABLE' });
  const [id = '', ...others] = (await admin.apiKeys('carol')).map((key) => key.id);
  expect(others).toEqual([]);
  await unlucky().revokeApiKey(id);
  await expect(admin.revokeApiKey(id)).rejects.toMatchObject({ code: 'SLUICE_API_KEY_NOT_FOUND' });
});

test('the stream resumes through broken connections without a gap or a duplicate, until its key is revoked', async () => {
  const sockets = new Set<Socket>();
  const proxy = createServer((socket) => {
    const upstream = connect(Number(new URL(venue.url).port), '127.0.0.1');
    for (const one of [socket, upstream]) sockets.add(one.on('error', () => {}));
    socket.pipe(upstream).pipe(socket);
  });
  const cut = () => {
    for (const socket of sockets) socket.destroy();
  };
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  onTestFinished(cut);
  await venue.fund('dave');
  const apiKey = await venue.createKey('dave');
  const dave = clientWith({ apiKey });
  const addresses = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const messages: StreamMessage[] = [];
  const ended = (async () => {
    for await (const message of clientWith({ apiKey, addresses }).stream()) messages.push(message);
  })().catch((error) => error);
  await expect.poll(() => messages[0]?.type).toBe('snapshot');
  const placed: string[] = [];
  for (let count = 1; count <= 60; count++) {
    if (count % 15 === 0) cut();
    placed.push((await dave.place(bid)).id);
  }
  await expect.poll(() => messages.flatMap((one) => (one.type === 'accepted' ? one.order.id : []))).toEqual(placed);
  expect(messages.map(({ type }) => type)).toContain('resumed');
  await admin.revokeApiKey(apiKey.id);
  expect(await ended).toMatchObject({ status: 401 });
});

test('the stream reports a gap, and ends when it is aborted', async () => {
  await venue.fund('erin');
  const erin = clientWith({ apiKey: await venue.createKey('erin') });
  await expect(erin.stream({ after: '1' }).next()).rejects.toMatchObject({ code: 'SLUICE_RESUME_UNAVAILABLE' });
  const stop = new AbortController();
  for await (const _ of erin.stream({ signal: stop.signal })) setImmediate(() => stop.abort());
  const nowhere = clientWith({ addresses: 'spot:8080', token });
  await expect(nowhere.stream().next()).rejects.toMatchObject({ code: 'SLUICE_INVALID_OPTION' });
});
