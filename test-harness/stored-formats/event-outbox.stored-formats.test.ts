import { expect, onTestFinished, test } from 'vitest';
import { btc } from '../../workloads/order-book/exchange/testing/command-flow.ts';
import { createChunkDecoder } from '../../workloads/order-book/publishing/events/chunk.ts';
import { EventFileReader } from '../../workloads/order-book/publishing/events/event-file.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';

test.for(fixturesOf('event-outbox'))('$name yields its events', async ({ name }) => {
  const reader = new EventFileReader(await temporaryDirectory(readFixture(name).files));
  onTestFinished(() => reader.close());
  const fill = { tradeNumber: '1', tradeSequence: '1', price: '1.00', quantity: '0.0002' };
  expect(createChunkDecoder([btc], '0')(reader.read(reader.first()))).toMatchObject([
    { type: 'accepted', sequence: '3', account: 'a', order: { clientOrderId: 'text', displayQuantity: '0.0003' } },
    { type: 'accepted', sequence: '4', account: 'ü', order: { clientOrderId: '7', side: 'buy' } },
    { type: 'filled', fill: { ...fill, liquidity: 'maker', otherOrderId: '4' }, order: { remaining: '0.0003' } },
    { type: 'filled', fill: { ...fill, liquidity: 'taker', otherOrderId: '3' } },
    {
      type: 'closed',
      index: 3,
      time: '1970-01-01T00:00:01.000Z',
      order: { status: 'filled', filledValue: '0.000200' },
    },
  ]);
});
