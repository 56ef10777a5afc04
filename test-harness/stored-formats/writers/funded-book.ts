import type { Command } from '../../../workloads/order-book/exchange/command.ts';
import { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { EventOutbox } from '../../../workloads/order-book/publishing/events/event-outbox.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { extra, place, START_MS, stages } from './book-commands.ts';
import { writeDataDirectory } from './data-directory.ts';

const timeMs = START_MS + 50;
const key = {
  kind: 'key',
  account: 'alice',
  publicKey: '',
  readOnly: false,
  description: '',
  createdMs: timeMs,
} as const;
const deposit = { kind: 'transfer', type: 'deposit', timeMs } as const;
const market = { type: 'market', timeInForce: 'IOC', price: 0 } as const;

/** The inputs after the stage `limitOrders`. They are no stage, because enabling balances cancels the earlier orders. */
export const fundedInputs: readonly Command[] = [
  { kind: 'balances', timeMs, feeAccount: 'venue' },
  { kind: 'asset', name: 'BTC', decimals: 8 },
  { kind: 'asset', name: 'EUR', decimals: 9 },
  { kind: 'settlement', symbol: 'BTC-EUR', base: 'BTC', quote: 'EUR' },
  { kind: 'fees', account: '', symbol: 'BTC-EUR', rates: { maker: 1_000, taker: 2_000 } },
  { kind: 'fees', account: 'frank', symbol: '', rates: { maker: 0, taker: 500 } },
  { kind: 'fees', account: 'bob', symbol: 'BTC-EUR', rates: undefined },
  { ...deposit, id: 'd1', account: 'alice', asset: 'EUR', amount: 2n ** 52n },
  { ...deposit, id: 'd2', account: 'frank', asset: 'BTC', amount: 300_000n },
  { ...deposit, id: 'w1', account: 'frank', asset: 'BTC', amount: 100_000n, type: 'withdrawal' },
  // These orders get the IDs 21 to 25.
  place(51, 'frank', 'BTC-EUR', { side: 1, price: 110, quantity: 10 }),
  place(52, 'alice', 'BTC-EUR', { ...market, side: 0, quantity: 0, quoteQuantity: 400 }),
  place(53, 'alice', 'BTC-EUR', { side: 0, price: 101, quantity: 4 }),
  place(54, 'alice', 'BTC-EUR', { side: 0, price: 90, quantity: 2 }),
  place(55, 'alice', 'BTC-EUR', { ...market, side: 0, quantity: 2, extra: extra({ stopPrice: 120, linkedTo: 24 }) }),
  { ...key, id: 'revoked' },
  { ...key, id: 'kept', publicKey: 'A'.repeat(43), readOnly: true, description: 'Bot ü' },
  { kind: 'revokeKey', id: 'revoked' },
];

const ether = { ...deposit, account: 'grace', asset: 'ETH' } as const;
/** The inputs for version 2 of the ledger. They follow `fundedInputs`, and use other accounts and assets. */
const ledger2Inputs: readonly Command[] = [
  { kind: 'upgradeLedger', timeMs, feeAccount: 'venue' },
  { kind: 'symbol', name: 'ETH-USD', tickSize: '0.01', lotSize: '0.001' },
  { kind: 'asset', name: 'ETH', decimals: 18 },
  { kind: 'asset', name: 'USD', decimals: 2 },
  { kind: 'settlement', symbol: 'ETH-USD', base: 'ETH', quote: 'USD' },
  { kind: 'minimums', symbol: 'ETH-USD', minimums: { quantity: 2, notional: 500_000 } },
  { kind: 'fees', account: '', symbol: 'ETH-USD', rates: { maker: 1_000, taker: 2_000 } },
  { ...ether, id: 'd3', amount: 2n ** 100n, createdMs: timeMs + 1 },
  { ...ether, id: 'w2', amount: 2n ** 101n, type: 'withdrawal', isFinal: true },
  { ...deposit, id: 'd4', account: 'heidi', asset: 'USD', amount: 10_000n },
  place(56, 'grace', 'ETH-USD', { side: 1, price: 300_001, quantity: 10 }),
  place(57, 'heidi', 'ETH-USD', { side: 0, price: 300_001, quantity: 5 }),
];

/** An order that is evicted at once, and whose client order ID snapshot format 9 keeps for retries. */
export const evictedOrder = {
  ...place(58, 'heidi', 'ETH-USD', { side: 0, price: 250_000, quantity: 2, timeInForce: 'IOC' }),
  clientOrderId: 'evicted',
};
const continuityInputs: readonly Command[] = [
  { kind: 'limits', maxOrdersPerAccount: 50, closedOrdersKept: 0, retryMs: 60_000 },
  { kind: 'armed', account: 'heidi', isArmed: true },
  evictedOrder,
];

/** Returns the inputs that lead to a snapshot of this version. */
export function fundedInputsFor(snapshot: number): readonly Command[] {
  return [...fundedInputs, ...(snapshot > 7 ? ledger2Inputs : []), ...(snapshot > 8 ? continuityInputs : [])];
}

/** Writes the data directory of a book with balances, fees and API keys, and the account events up to its snapshot. */
export async function writeFundedBook(directory: string, snapshot: number): Promise<Files> {
  const book = await writeDataDirectory(directory, 'limitOrders', fundedInputsFor(snapshot));
  const [exchange, outbox] = [new Exchange(), new EventOutbox({ directory, fileBytes: 1 << 20, keepBytes: 0 })];
  exchange.listeners.push(outbox.listen(exchange));
  for (const command of [...stages.limitOrders, ...fundedInputsFor(snapshot)]) exchange.apply(command, 1);
  await outbox.sync();
  outbox.close();
  const events = [...(await readDirectory(directory))].filter(([path]) => path.startsWith('events-'));
  return new Map([...book, ...events]);
}
