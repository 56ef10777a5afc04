import { createLogger } from '@sluice/runtime/telemetry';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Gateway } from '../../workloads/order-book/api/rest/testing/gateway.ts';
import { btc } from '../../workloads/order-book/exchange/testing/command-flow.ts';
import { disk } from '../../workloads/order-book/log/journal/disk.ts';
import { Store } from '../../workloads/order-book/log/store.ts';
import { createEventDecoder } from '../../workloads/order-book/publishing/events/chunk.ts';
import { EventFileReader } from '../../workloads/order-book/publishing/events/event-file.ts';
import { parseSymbols } from '../../workloads/order-book/service/symbols.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { expectFundedBook } from './testing/expected-funded-book.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { stages } from './writers/book-commands.ts';
import { fundedInputsFor } from './writers/funded-book.ts';

describe.for(fixturesOf('funded-book'))('$name', ({ name, snapshot }) => {
  const { files } = readFixture(name);

  test.for([
    { source: 'the snapshot and the journal after it', stored: files },
    { source: 'the journal alone', stored: new Map([...files].filter(([path]) => !path.startsWith('snapshot-'))) },
  ])('opens from $source with its balances, fees and keys', async ({ stored }) => {
    const directory = await temporaryDirectory(stored);
    const store = await Store.start({ directory, log: createLogger('test', 'silent'), disk, segmentBytes: 65_536 });
    await store.close();
    expectFundedBook(store.exchange, snapshot);
  });

  test.for(fixturesOf('armed-accounts'))(
    'cancels the orders of the accounts in $name when it starts',
    async (armed) => {
      const directory = await temporaryDirectory(new Map([...files, ...readFixture(armed.name).files]));
      const assets = [
        { name: 'BTC', decimals: 8 },
        { name: 'EUR', decimals: 9 },
      ];
      const { balances } = parseSymbols(JSON.stringify({ symbols: [btc], balances: { assets } }));
      const gateway = new Gateway();
      onTestFinished(() => gateway.remove());
      await gateway.with({ directory, symbols: [btc], balances }, async () => {
        const { orders } = gateway.service.store.exchange;
        expect([orders.openIds('alice'), orders.openIds('frank')]).toEqual([[], [21]]);
      });
    },
  );

  test('yields its events with their fees', async () => {
    const reader = new EventFileReader(await temporaryDirectory(files));
    onTestFinished(() => reader.close());
    const symbols = [...stages.limitOrders, ...fundedInputsFor(snapshot)].filter((input) => input.kind === 'symbol');
    const events = createEventDecoder(symbols, '0')(reader.read(reader.first()));
    const openings = events.filter(({ type }) => type === 'opening');
    expect(openings.slice(0, 1)).toMatchObject(snapshot === 7 ? [] : [{ account: 'alice', balance: '0.00029940' }]);
    expect(events.filter(({ sequence, type }) => sequence === '22' && type === 'filled')).toMatchObject([
      { account: 'frank', fill: { liquidity: 'maker', fee: '0.000000000', feeAsset: 'EUR' } },
      { order: { quoteQuantity: '0.000400' }, fill: { liquidity: 'taker', fee: '0.00000060', feeAsset: 'BTC' } },
    ]);
  });
});
