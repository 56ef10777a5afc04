import { expect } from 'vitest';
import { balanceView } from '../../../workloads/order-book/api/rest/views.ts';
import type { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { amountText } from '../../../workloads/order-book/exchange/ledger/asset.ts';
import { place, START_MS } from '../writers/book-commands.ts';
import { evictedOrder, fundedInputs } from '../writers/funded-book.ts';

/** Checks the balances, fees and keys after `fundedInputs` and the order after the snapshot. It repeats the transfers. */
export function expectFundedBook(exchange: Exchange, snapshot: number): void {
  const balancesOf = (account: string) =>
    exchange.ledger
      .balancesOf(account)
      .slice(0, 2)
      .map((balance) => Object.values(balanceView(balance)).join(' '));
  // Alice bought 3 lots at 110 as the taker and 1 at 101 as the maker. She holds 3 × 101, and 2 × 132 for the pair.
  expect(balancesOf('alice')).toEqual(['BTC 0.00039930 0.00000000', 'EUR 4503599.626372496 0.000567000']);
  expect(balancesOf('frank')).toEqual(['BTC 0.00090000 0.00070000', 'EUR 0.000430950 0.000000000']);
  expect(balancesOf('venue')).toEqual(['BTC 0.00000070 0.00000000', 'EUR 0.000000050 0.000000000']);
  const fees = exchange.markets
    .get('BTC-EUR')
    ?.latestTrades(3)
    .map(({ makerFee, takerFee }) => [makerFee, takerFee].map((fee) => (fee === undefined ? fee : amountText(fee, 0))));
  expect(fees).toEqual([
    ['0.0000001', '0.00000005'],
    ['0', '0.0000006'],
    [undefined, undefined],
  ]);
  if (snapshot > 8) {
    expect([...exchange.armed]).toEqual(['heidi']);
    expect(exchange.apply(evictedOrder, 1)).toMatchObject({ rejection: 'alreadyPlaced' });
  } else {
    expect(exchange.orders.get(3)?.status).toBe('cancelled');
    expect(exchange.orders.get(22)).toMatchObject({ quoteQuantity: 400, quantity: 3, status: 'filled' });
  }
  expect([...exchange.keys.byId.values()]).toEqual([
    {
      id: 'kept',
      account: 'alice',
      publicKey: 'A'.repeat(43),
      readOnly: true,
      description: 'Bot ü',
      createdMs: START_MS + 50,
    },
  ]);
  for (const transfer of fundedInputs.filter(({ kind }) => kind === 'transfer'))
    expect(exchange.apply(transfer, 1)).toMatchObject({ transferred: { repeated: true } });
  if (snapshot > 7) expectLedger2(exchange);
}

function expectLedger2(exchange: Exchange): void {
  // Grace sold 0.005 ETH for 15.00005 USD. Of her fee of 0.01500005 USD, she has paid one cent.
  expect(exchange.ledger.balancesOf('grace').slice(2).map(balanceView)).toEqual([
    { asset: 'ETH', available: '1267650600228.219401496703205376', held: '0.005000000000000000' },
    { asset: 'USD', available: '14.99005', held: '0.00' },
  ]);
  const buy = (quantity: number) =>
    exchange.apply(place(60, 'heidi', 'ETH-USD', { side: 0, price: 300_001, quantity }), 1);
  expect(buy(1)).toMatchObject({ rejection: 'orderTooSmall' });
  expect(buy(5)).toMatchObject({ trades: [{ makerFee: 2n * 10n ** 16n }] });
  expect(['d1', 'd3', 'w2'].map((id) => exchange.ledger.transfers.ids?.find(id)?.outcome)).toEqual([
    'applied',
    'applied',
    'insufficientFunds',
  ]);
}
