import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { startSecuredBook } from '../../order-book/api/keys/testing/secured-book.ts';
import { binance, createKey, createRootSecret, native, signed } from '../../order-book/api/keys/testing/signing.ts';
import { auth, bearer } from '../../order-book/api/rest/testing/tokens.ts';
import { upgrade } from '../../order-book/api/streams/testing/upgrade.ts';
import { NO_EXTRA } from '../../order-book/exchange/command.ts';
import { place } from '../../order-book/exchange/testing/command-flow.ts';
import { startHistory } from '../testing/drill/environment.ts';
import { HistoryRig } from '../testing/history-rig.ts';

test('a secured history seeds the stream of a token, an API key and an anonymous client', {
  tags: LONG_TAG,
  timeout: 600_000,
}, async () => {
  const [postgres, [port = 0]] = [await startPostgres(), await freePorts(1)];
  onTestFinished(() => postgres.stop());
  const database = `${postgres.url}/postgres?user=sluice`;
  const rig = new HistoryRig(database, '', 'trade_history');
  onTestFinished(() => rig.close());
  await rig.database.create();
  const authFile = join(createRootSecret().folder, 'auth.json');
  writeFileSync(authFile, JSON.stringify(auth));
  const flags = [`--database=${database}`, `--auth-file=${authFile}`, `--book-url=http://127.0.0.1:${port}`];
  const history = await startHistory('serve', () => [...flags, '--public-market-data', '--port']);
  onTestFinished(() => history.stop());
  const { address } = await startSecuredBook({ port, publicMarketData: true, history: { url: new URL(history.url) } });

  // The book and the history get the same 1,100 trades.
  const key = await createKey(address, 'hmac');
  const order = { symbol: 'BTC-EUR', price: '1.00', quantity: '0.11' };
  await native(address, key, 'POST /v1/orders', { ...order, side: 'sell', displayQuantity: '0.0001' });
  const { body } = await native(address, key, 'POST /v1/orders', { ...order, side: 'buy' });
  const terms = { quantity: 1_100, timeMs: Date.parse(body.createdTime) };
  await rig.book.snapshot();
  await rig.book.append([place({ ...terms, side: 1, extra: { ...NO_EXTRA, displayQuantity: 1 } }), place(terms)]);
  await rig.ingest();

  for (const headers of [bearer({ sub: 'bob' }), { 'x-mbx-apikey': key.id }, {}]) {
    const socket = new WebSocket(`${address.replace('http', 'ws')}/ws/btceur@ticker`, { headers });
    const [{ data }] = await once(socket, 'message');
    expect(JSON.parse(data)).toMatchObject({ n: 1_100 });
    socket.close();
    await once(socket, 'close');
  }
  const query = () => signed(key, `timestamp=${Date.now()}`);
  for (const route of ['GET account', 'GET allOrderList'])
    expect((await binance(address, key, route, query())).body.code, route).toBe(-1020);
  const pairs = await fetch(`${address}/sapi/v1/margin/allPairs?${query()}`, { headers: { 'x-mbx-apikey': key.id } });
  expect(await pairs.json()).toEqual([]);

  await history.stop();
  expect(await upgrade(`${address}/ws/btceur@ticker`)).toMatchObject({ status: 503, body: { code: -1001 } });
});
