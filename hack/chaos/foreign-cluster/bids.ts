import { OrderBookClient } from '@sluice/order-book-client';
import { eventually } from '@sluice/runtime';
import { patience } from './cluster.ts';
import type { Level } from './ledger.ts';

/**
 * Reads the bids, including those of every acknowledged order. Any member serves the depth and may lag, so the request
 * requires the sequence number of an order read, which only the leader serves.
 */
export function bidsOf(url: string): Promise<readonly Level[]> {
  const options = { addresses: url, timeoutMs: 5_000 };
  return eventually(`the depth at ${url}`, patience, async () => {
    const linearizable = new OrderBookClient(options);
    await linearizable.openOrders();
    const session = new OrderBookClient({ ...options, consistency: 'session', sequence: linearizable.sequence });
    return (await session.depth('BTC-EUR', 5_000)).bids;
  });
}
