import { createRateLimit } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { expect, test, vi } from 'vitest';
import { Exchange } from '../exchange/exchange.ts';
import { listing } from '../exchange/testing/command-flow.ts';
import type { Sequencer } from '../log/sequencer.ts';
import { orderBookMetrics } from '../metrics.ts';
import { Admission } from './admission.ts';
import { createOrderGateway } from './order-gateway.ts';

function gatewayOf(exchange: Exchange) {
  const admission = new Admission({
    clock: systemClock,
    exchange,
    sequencer: { pending: 0, submit: async (command) => exchange.apply(command, 1) } as Sequencer,
    listed: new Set(['BTC-EUR']),
    rateLimit: createRateLimit(systemClock, 1_000),
    maxOpenOrders: 1_000,
    rejection: () => undefined,
    metrics: createMetrics(orderBookMetrics, createRegistry()),
  });
  return createOrderGateway(admission);
}

test.for([
  ['BTC-EUR', 'SLUICE_STOPPING'],
  ['NO-EUR', 'SLUICE_UNKNOWN_SYMBOL'],
])('a book that may not commit its configuration yet rejects an order for %s with %s', async ([symbol = '', code]) => {
  const order = { symbol, side: 'buy', price: '1', quantity: '1' } as const;
  await expect(gatewayOf(new Exchange()).place('alice', order)).rejects.toMatchObject({ code });
});

test('while no further client order ID can be kept for retries, only orders with a new one are rejected', async () => {
  const exchange = new Exchange();
  for (const command of listing) exchange.apply(command, 1);
  const gateway = gatewayOf(exchange);
  const order = { symbol: 'BTC-EUR', side: 'buy', price: '1', quantity: '1' } as const;
  await gateway.place('alice', { ...order, clientOrderId: 'known' });
  vi.spyOn(exchange.orders.evictedIds, 'isFull').mockReturnValue(true);
  const overloaded = { code: 'SLUICE_OVERLOADED' };
  await expect(gateway.place('alice', { ...order, clientOrderId: 'new' })).rejects.toMatchObject(overloaded);
  expect(await gateway.place('alice', { ...order, clientOrderId: 'known' })).toMatchObject({ repeated: true });
  expect(await gateway.place('alice', order)).toMatchObject({ repeated: false });
});
