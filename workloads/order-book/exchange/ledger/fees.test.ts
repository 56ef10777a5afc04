import { seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { digest } from '../../log/snapshot.ts';
import type { Command } from '../command.ts';
import { Exchange } from '../exchange.ts';

const TRADERS = ['a', 'b', 'fees'];

function listing(name: string, tickSize: string, lotSize: string): Command[] {
  return [
    { kind: 'symbol', name, tickSize, lotSize },
    { kind: 'settlement', symbol: name, base: 'ETH', quote: 'USD' },
    { kind: 'fees', account: '', symbol: name, rates: { maker: 7, taker: 2_500 } },
  ];
}

/** Orders from one lot to a billion, so that values, fees and their sums fall on both sides of 2^53 steps. */
function* commands(seed: number, decimals: Readonly<Record<string, number>>): Iterable<Command> {
  const random = seededRandom(seed);
  const upTo = (most: number) => Math.ceil(most ** random());
  yield { kind: 'upgradeLedger', timeMs: 0, feeAccount: 'fees' };
  for (const [asset, places] of Object.entries(decimals)) {
    yield { kind: 'asset', name: asset, decimals: places };
    const amount = 10n ** BigInt(18 + places);
    for (const account of TRADERS)
      yield { kind: 'transfer', type: 'deposit', timeMs: 0, id: account + asset, account, asset, amount };
  }
  yield* listing('COARSE', '0.05', '0.01');
  for (let trade = 0; trade < 600; trade++) {
    // A finer symbol changes the step of both assets while balances are counted in the earlier one.
    if (trade === 300) yield* listing('FINE', '0.001', '0.0001');
    const symbol = trade >= 300 && random() < 0.5 ? 'FINE' : 'COARSE';
    const terms = { timeMs: 0, symbol, price: upTo(1e6), quantity: upTo(1e9), postOnly: false, clientOrderId: '' };
    const seller = Math.floor(random() * TRADERS.length);
    for (const side of [1, 0] as const) {
      const account = TRADERS[(seller + side) % TRADERS.length] as string;
      yield { ...terms, kind: 'place', type: 'limit', timeInForce: 'GTC', account, side };
    }
  }
}

// The digests are those of release 1.0.0. Its members, journals and snapshots must agree with this code.
test.each([
  [{ ETH: 18, USD: 6 }, '7321515e3459470dc9faada98db30744fc88bb41d755fcc602038f7ca1e1781a'],
  [{ ETH: 8, USD: 2 }, 'ace59e760cebd39115921b9297923d6313827892dac1d2963ad721dc8b8d234e'],
  [{ ETH: 0, USD: 18 }, '021789ea6ccde9e5469d36eddb6a925de35e94797b7cd9ea76c137a6f4a59624'],
])('trades with fees settle to the recorded state, with the decimals %o', (decimals, recorded) => {
  const exchange = new Exchange();
  for (const command of commands(1, decimals)) exchange.apply(command, 1);
  expect(exchange.tally).toMatchObject({ trades: 600, rejected: 0 });
  expect(digest(exchange)).toBe(recorded);
});
