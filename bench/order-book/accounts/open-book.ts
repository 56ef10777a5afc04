import { createLogger } from '@sluice/runtime/telemetry';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';
import { Store } from '../../../workloads/order-book/log/store.ts';
import { inlineMore } from '../../../workloads/order-book/matching/tuning.ts';
import type { Shape } from '../order-flow.ts';

export const SHAPE: Shape = { accounts: 64, symbols: 4 };

/**
 * Creates an order book in `directory` as the service does, with the symbols and accounts that an OrderFlow of SHAPE
 * needs.
 */
export async function openBook(directory: string) {
  inlineMore();
  const store = await Store.start({ directory, log: createLogger('bench', 'silent'), snapshotEvery: 10 ** 9 });
  const { exchange, log } = store;
  const sequencer = new Sequencer({ exchange, log, maxPending: 1_000_000 });
  for (let symbol = 0; symbol < SHAPE.symbols; symbol++) {
    await sequencer.submit({ kind: 'symbol', name: `S${symbol}`, tickSize: '0.01', lotSize: '0.001' });
  }
  await sequencer.submit({ kind: 'limits', maxOrdersPerAccount: 1_000_000, closedOrdersKept: 100_000 });
  for (let account = 0; account < SHAPE.accounts; account++) await sequencer.accountNumber(`account-${account}`);
  return { store, sequencer };
}
