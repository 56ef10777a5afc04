import { type Command, NO_EXTRA } from '../../command.ts';
import type { Exchange } from '../../exchange.ts';
import { SELF_TRADES } from '../../terms.ts';
import { limitLeg, listing } from '../../testing/command-flow.ts';
import { isWideTransfer, type TransferCommand } from '../commands.ts';

export const SYMBOLS = {
  'BTC-EUR': { base: 'BTC', quote: 'EUR', lot: 10n ** 14n, tickLot: 10n ** 12n },
  'ETH-EUR': { base: 'ETH', quote: 'EUR', lot: 10n ** 15n, tickLot: 5n * 10n ** 13n },
  // Listed after the upgrade. A lot is more than 2^64 units of PEPE, and most trades are below one unit of ETH.
  'PEPE-ETH': { base: 'PEPE', quote: 'ETH', lot: 10n ** 21n, tickLot: 10n ** 12n },
};
const DECIMALS = { BTC: 8, ETH: 3, EUR: 7 };
/** About what a few orders need, so that accounts often run out of funds. */
const AMOUNTS = { BTC: 400_000, ETH: 40, EUR: 600_000, PEPE: 4e22 };
const TRADERS = ['a', 'b', 'c', '__proto__'];
export const ACCOUNTS = [...TRADERS, 'fees'];

export const setUp: Command[] = [
  ...listing,
  ...TRADERS.map((account) => ({ kind: 'account', account }) as const),
  { kind: 'limits', maxOrdersPerAccount: 100, closedOrdersKept: 20 },
  { kind: 'balances', timeMs: 0, feeAccount: 'fees' },
  ...Object.entries(DECIMALS).map(([name, decimals]) => ({ kind: 'asset', name, decimals }) as const),
  { kind: 'settlement', symbol: 'BTC-EUR', base: 'BTC', quote: 'EUR' },
  { kind: 'settlement', symbol: 'ETH-EUR', base: 'ETH', quote: 'EUR' },
];
export const upgrade: Command[] = [
  { kind: 'upgradeLedger', timeMs: 0, feeAccount: 'fees' },
  { kind: 'symbol', name: 'PEPE-ETH', tickSize: '0.000000001', lotSize: '1000' },
  { kind: 'asset', name: 'PEPE', decimals: 18 },
  { kind: 'settlement', symbol: 'PEPE-ETH', base: 'PEPE', quote: 'ETH' },
  { kind: 'fees', account: '', symbol: 'PEPE-ETH', rates: { maker: 33_333, taker: 100_000 } },
];

/** Returns a function that generates a command which fits the exchange's state. */
export function generator(random: () => number): (exchange: Exchange) => Command {
  const between = (low: number, high: number) => low + Math.floor(random() * (high - low + 1));
  const pick = <T>(values: readonly T[]) => values[between(0, values.length - 1)] as T;
  const rarely = (value: number) => (random() < 0.2 ? value : 0);
  const price = () => (random() < 0.05 ? between(60, 160) : between(96, 104));
  const sent: TransferCommand[] = [];
  return (exchange) => {
    const [timeMs, account, symbol] = [exchange.sequence, pick(TRADERS), pick([...exchange.markets.keys()])];
    const [side, quantity] = [pick([0, 1] as const), between(1, 12)];
    const orderId = pick(exchange.orders.openIds(account)) ?? 1;
    const plain = {
      kind: 'place',
      timeMs,
      account,
      symbol,
      side,
      quantity,
      postOnly: false,
      clientOrderId: '',
    } as const;
    const extra = { ...NO_EXTRA, selfTrade: pick(SELF_TRADES), stopPrice: rarely(price()), linkedTo: rarely(orderId) };
    const market = { ...plain, type: 'market', timeInForce: 'IOC', price: 0 } as const;
    const limit = { ...plain, type: 'limit', timeInForce: 'GTC', price: price() } as const;
    const resting = { ...extra, displayQuantity: rarely(between(1, quantity)), expiresMs: rarely(timeMs + 30) };
    const stop = { ...pick([market, limit]), extra: { ...NO_EXTRA, stopPrice: price() } };
    const [asset, usual] = pick(Object.entries(AMOUNTS).filter(([name]) => exchange.ledger.assets.has(name)));
    const { isUpgraded } = exchange.ledger;
    const huge = 2n ** (isUpgraded ? 128n : 53n) - BigInt(between(1, 20) * usual);
    const amount = random() < 0.02 ? huge : BigInt(between(1, usual));
    const isFinal = isUpgraded && random() < 0.3;
    const transfer = { kind: 'transfer', timeMs, id: `t${timeMs}`, account, asset, amount, isFinal } as const;
    const rates = pick([undefined, { maker: between(0, 100_000), taker: between(0, 100_000) }]);
    const repeated = pick(sent.filter((one) => isUpgraded || !isWideTransfer(one)));
    const choices: [weight: number, command: Command][] = [
      [12, limit],
      [16, { ...limit, extra: resting, postOnly: random() < 0.1, clientOrderId: pick(['', '', '', 'x', '7']) }],
      [4, { ...limit, timeInForce: pick(['IOC', 'FOK'] as const), extra }],
      [8, { ...market, timeInForce: pick(['IOC', 'IOC', 'FOK'] as const), extra }],
      [
        4,
        { ...market, quantity: 0, quoteQuantity: between(50, 1_500), extra: { ...extra, stopPrice: 0, linkedTo: 0 } },
      ],
      [5, { kind: 'oco', timeMs, account, symbol, stop, limit: { ...limitLeg, side, quantity, price: price() } }],
      [6, { kind: 'cancel', timeMs, account, orderId }],
      [8, { kind: 'replace', timeMs, account, orderId, price: pick([0, price()]), quantity: pick([0, quantity]) }],
      [5, { ...transfer, type: 'deposit' }],
      [6, { ...transfer, type: 'withdrawal' }],
      [2, Object.assign({ ...transfer, type: 'deposit' as const }, repeated, pick([{}, { amount }]))],
      [
        1,
        {
          kind: 'fees',
          rates,
          ...pick([
            { account: '', symbol },
            { account, symbol },
            { account, symbol: '' },
          ]),
        },
      ],
      [0.2, { kind: 'balances', timeMs, feeAccount: pick(['fees', 'a']) }],
      [1, { kind: 'expire', timeMs }],
      [0.7, { kind: 'phase', timeMs, symbol, phase: pick(['call', 'call', 'call', 'halted'] as const) }],
      [5, { kind: 'phase', timeMs, symbol, phase: 'continuous' }],
      [
        0.5,
        {
          kind: 'band',
          symbol,
          ...pick([
            { lowest: 98, highest: 102 },
            { lowest: 1, highest: 999 },
          ]),
        },
      ],
      [0.1, { kind: 'kill', timeMs, account, blocked: true }],
      [2, { kind: 'kill', timeMs, account, blocked: false }],
    ];
    let left = random() * choices.reduce((sum, [weight]) => sum + weight, 0);
    for (const [weight, command] of choices) {
      left -= weight;
      if (left >= 0) continue;
      if (command.kind === 'transfer') sent.push(command);
      return command;
    }
    return limit;
  };
}
