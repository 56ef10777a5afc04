import { cpSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { MemoryDisk } from '../log/journal/testing/memory-disk.ts';
import { as, Gateway, good } from './rest/testing/gateway.ts';
import { connectSenders } from './testing/order-senders.ts';
import provenance from './testing/post-only-stop/provenance.json' with { type: 'json' };

const gateway = new Gateway();
const { call } = gateway;
afterAll(() => gateway.remove());

async function trade(price: string): Promise<void> {
  await call('POST', '/v1/orders', { ...good, side: 'sell', price }, as('maker'));
  await call('POST', '/v1/orders', { ...good, price }, as('taker'));
}

it('a post-only stop in a stored journal can be retried by its client order ID', async () => {
  const directory = mkdtempSync(join(gateway.folder, 'stored-'));
  cpSync(new URL('./testing/post-only-stop/data', import.meta.url), directory, { recursive: true });
  const stops = provenance.requests.filter(({ account }) => account === 'alice');
  expect(stops.map(({ path }) => path)).toEqual(['/v1/orders', '/orders']);
  await gateway.with({ directory }, async () => {
    for (const { path, account, body, response } of stops) {
      const retry = await call('POST', path, body, as(account));
      expect([retry.status, retry.body]).toMatchObject([200, response]);
    }
    expect((await call('GET', '/v1/orders', undefined, as('alice'))).body.orders).toHaveLength(2);
  });
});

it('a triggered post-only stop rests, or is canceled if it would match', async () => {
  await gateway.with({ disk: new MemoryDisk() }, async () => {
    await trade('100.00');
    const stop = { ...good, stopPrice: '101.00', postOnly: true };
    const passive = await call('POST', '/v1/orders', { ...stop, price: '99.00' }, as('alice'));
    const crossing = await call('POST', '/v1/orders', { ...stop, price: '102.00' }, as('alice'));
    expect([passive.status, crossing.status]).toEqual([201, 201]);
    await call('POST', '/v1/orders', { ...good, side: 'sell', price: '102.00' }, as('maker'));
    await trade('101.00');
    const read = async (id: string) => (await call('GET', `/v1/orders/${id}`, undefined, as('alice'))).body;
    expect(await read(passive.body.id)).toMatchObject({ status: 'open', triggered: true });
    expect(await read(crossing.body.id)).toMatchObject({ status: 'cancelled', reason: 'WouldMatch' });
  });
});

it('the REST and Coinbase protocols accept a post-only stop, and the binary port rejects it as in every release', async () => {
  await gateway.with({ disk: new MemoryDisk(), binary: { port: 0 } }, async () => {
    await trade('100.00');
    const { rest, coinbase, binary } = await connectSenders(gateway, (protocol) => protocol);
    const order = { ...good, stopPrice: '101.00', postOnly: true } as const;
    expect(await rest.send(order)).toBe(rest.taken);
    expect(await coinbase.send(order)).toBe(coinbase.taken);
    expect(await binary.send(order)).toBe(binary.rejected('invalidPostOnly', ''));
  });
});
