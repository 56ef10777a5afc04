import { expect, onTestFinished, test } from 'vitest';
import { parseSymbols } from '../../service/symbols.ts';
import { Gateway } from './testing/gateway.ts';
import { auth, bearer } from './testing/tokens.ts';

const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.01' }];
const assets = ['BTC', 'EUR'].map((name) => ({ name, decimals: 4 }));
const admin = bearer({ sub: 'admin', scope: 'order-book.admin' });

test('the symbols file cannot accept transfers whose ID may have been forgotten', () => {
  const text = JSON.stringify({ symbols, balances: { assets, acceptUndatedTransfers: true } });
  expect(() => parseSymbols(text)).toThrow('acceptUndatedTransfers');
});

test('after IDs were forgotten, a transfer needs its createdTime', async () => {
  const config = parseSymbols(JSON.stringify({ symbols, balances: { assets } }));
  const gateway = new Gateway();
  await gateway.start({ symbols: [...config.symbols], balances: config.balances, auth });
  onTestFinished(() => gateway.stop().then(() => gateway.remove()));
  Object.assign(gateway.service.store.exchange.ledger.transfers.ids ?? {}, { isFull: true, forgottenThroughMs: 1 });
  const transfer = { id: 'next', type: 'deposit', account: 'alice', asset: 'EUR', amount: '1' };
  const send = async (createdTime?: string) =>
    (await gateway.call('POST', '/v1/transfers', { ...transfer, createdTime }, admin)).status;
  expect([await send(), await send('2020-01-01T00:00:00Z'), await send()]).toEqual([409, 201, 200]);
});
