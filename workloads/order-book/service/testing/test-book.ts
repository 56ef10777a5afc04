import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { type BookService, type BookServiceOptions, startBook } from '../book-service.ts';

/** Starts a book in this process. By default, it has one symbol, no authentication and a free loopback port. */
export function startTestBook(
  options: Pick<BookServiceOptions, 'store'> & Partial<BookServiceOptions>,
): Promise<BookService> {
  return startBook({
    version: 'test',
    clock: systemClock,
    log: createLogger('test', process.env.SLUICE_TEST_LOG ?? 'silent'),
    config: {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
      limits: { maxOrdersPerAccount: 100_000, ordersPerSecondPerAccount: 100_000 },
    },
    host: '127.0.0.1',
    port: 0,
    maxPending: 10_000,
    maxOpenOrders: 100_000,
    auth: undefined,
    ...options,
  });
}
