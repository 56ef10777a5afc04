import { createRateLimit } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { Exchange } from '../exchange/exchange.ts';
import type { Sequencer } from '../log/sequencer.ts';
import { orderBookMetrics } from '../metrics.ts';
import { Admission } from './admission.ts';
import { createOrderGateway } from './order-gateway.ts';

test.for([
  ['BTC-EUR', 'SLUICE_STOPPING'],
  ['NO-EUR', 'SLUICE_UNKNOWN_SYMBOL'],
])('a book that may not commit its configuration yet rejects an order for %s with %s', async ([symbol = '', code]) => {
  const admission = new Admission({
    clock: systemClock,
    exchange: new Exchange(),
    sequencer: {} as Sequencer,
    listed: new Set(['BTC-EUR']),
    rateLimit: createRateLimit(systemClock, 1_000),
    maxOpenOrders: 1_000,
    rejection: () => undefined,
    metrics: createMetrics(orderBookMetrics, createRegistry()),
  });
  const order = { symbol, side: 'buy', price: '1', quantity: '1' } as const;
  await expect(createOrderGateway(admission).place('alice', order)).rejects.toMatchObject({ code });
});
