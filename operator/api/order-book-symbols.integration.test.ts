import { type Cluster, connectKubeconfig, type KubeObject, Namespace } from '@sluice/runtime';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import { OrderBook, type OrderBookSymbol } from './order-book.ts';
import { MAX_RECORDED_SYMBOLS } from './order-book-symbols.ts';

const namespace = 'api-symbols';
const btc = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '1' };
const eth = { ...btc, name: 'ETH-EUR' };

let cluster: Cluster;
beforeAll(async () => {
  cluster = await connectKubeconfig({ path: inject('kubeconfig') });
  await cluster.client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});
afterAll(() => cluster.close());

async function createBook(name: string, symbols: readonly OrderBookSymbol[]) {
  const { client } = cluster;
  const key = { namespace, name };
  const spec = { symbols, auth: { allowAnonymous: true } };
  const book = { apiVersion: 'sluice.dev/v1alpha1', kind: 'OrderBook', metadata: key, spec };
  await client.create<KubeObject>(OrderBook, book);
  return {
    edit: (change: object) => client.mergePatch(OrderBook, key, { spec: change }),
    record(inEffect: readonly OrderBookSymbol[]) {
      const sizes = (field: 'tickSize' | 'lotSize') =>
        Object.fromEntries(inEffect.map((one) => [one.name, one[field]]));
      const status = { symbols: { tickSizes: sizes('tickSize'), lotSizes: sizes('lotSize') } };
      return client.mergePatch(OrderBook, key, { status }, { subresource: 'status' });
    },
  };
}

test.for(['tickSize', 'lotSize'])(
  'delist a symbol, then list it with another %s: the edit is refused',
  async (field) => {
    const { edit, record } = await createBook(field.toLowerCase(), [btc, eth]);
    await record([btc, eth]);
    const changed = { symbols: [btc, { ...eth, [field]: '0.5' }], delistedSymbols: [] };
    const message = `the ${field} of a listed or delisted symbol may not change`;
    await expect(edit(changed)).rejects.toThrow(message);
    await edit({ symbols: [btc], delistedSymbols: [eth.name] });
    await expect(edit(changed)).rejects.toThrow(message);
    await edit({ symbols: [btc, { ...eth, tickSize: '0.010' }], delistedSymbols: [] });
  },
);

test('a tick size that was never in effect can be corrected', async () => {
  const { edit, record } = await createBook('corrected', [btc, eth]);
  await edit({ symbols: [{ ...btc, tickSize: '1' }, eth] });
  await record([btc]);
  // The spec and the status disagree now, which must block neither status writes nor the correction.
  await record([btc]);
  await edit({ symbols: [btc, { ...eth, tickSize: '1' }] });
});

test('the rules stay within the cost limit with the most symbols', async () => {
  const all = Array.from({ length: MAX_RECORDED_SYMBOLS }, (_, n) => ({ ...btc, name: `S${n}` }));
  const { edit, record } = await createBook('most', all.slice(0, 255));
  await record(all);
  await edit({ symbols: all.slice(0, 256) });
});
