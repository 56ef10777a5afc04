import type { Command, ExtraTerms, Leg, PlaceCommand } from '../../../workloads/order-book/exchange/command.ts';

// The inputs of all order book fixtures. Committed fixtures depend on them: add a stage, and never edit an existing one.

/** A command, or a batch of fixed-size command records. */
export type Input = Command | { readonly kind: 'records'; readonly timeMs: number; readonly bytes: Uint8Array };

export const START_MS = 1_700_000_000_000;
const BUY = 0;
const SELL = 1;

type OrderFields = Pick<PlaceCommand, 'side' | 'price' | 'quantity'> & Partial<PlaceCommand>;

const limitOrder = { clientOrderId: '', type: 'limit', timeInForce: 'GTC', postOnly: false } as const;

export function place(offsetMs: number, account: string, symbol: string, fields: OrderFields): PlaceCommand {
  return { kind: 'place', timeMs: START_MS + offsetMs, account, symbol, ...limitOrder, ...fields };
}

export function extra(terms: Partial<ExtraTerms>): ExtraTerms {
  return {
    stopPrice: 0,
    displayQuantity: 0,
    selfTrade: 'allow',
    expiresMs: 0,
    lifetime: 'until',
    linkedTo: 0,
    ...terms,
  };
}

function sellLeg(clientOrderId: string, price: number, terms: Partial<ExtraTerms>): Leg {
  return { ...limitOrder, clientOrderId, side: SELL, price, quantity: 3, extra: extra(terms) };
}

/** Encodes records of account 1 in symbol 0 without product code, so that a layout change cannot alter the input. */
function records(
  offsetMs: number,
  ...rows: { kind: number; terms: number; id: bigint; price: number; quantity: number }[]
): Input {
  const timeMs = START_MS + offsetMs;
  const encoded = rows.map(({ kind, terms, id, price, quantity }) => {
    const bytes = Buffer.alloc(40);
    bytes.writeUInt8(kind, 0);
    bytes.writeUInt8(terms, 1);
    bytes.writeUInt32LE(1, 4);
    bytes.writeBigUInt64LE(id, 8);
    bytes.writeUInt32LE(price, 16);
    bytes.writeUInt32LE(quantity, 20);
    bytes.writeDoubleLE(timeMs, 32);
    return bytes;
  });
  return { kind: 'records', timeMs, bytes: new Uint8Array(Buffer.concat(encoded)) };
}

const oneHour = { expiresMs: START_MS + 3_600_000, lifetime: 'oneHour' } as const;
const oneDay = { expiresMs: START_MS + 86_400_000, lifetime: 'oneDay' } as const;

/** Groups of inputs in the order in which their features were added. A fixture has the stages that its commit supports. */
export const stages = {
  // These commands get the sequence numbers 1 to 10.
  limitOrders: [
    { kind: 'symbol', name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' },
    { kind: 'limits', maxOrdersPerAccount: 50, closedOrdersKept: 100 },
    place(1, 'alice', 'BTC-EUR', { clientOrderId: 'first', side: BUY, price: 100, quantity: 10 }),
    place(2, 'bob', 'BTC-EUR', { side: SELL, price: 99, quantity: 4, timeInForce: 'FOK' }),
    place(3, 'bob', 'BTC-EUR', { clientOrderId: '42', side: SELL, price: 105, quantity: 5, postOnly: true }),
    place(4, 'carol', 'BTC-EUR', { side: BUY, price: 0, quantity: 2, type: 'market', timeInForce: 'IOC' }),
    { kind: 'replace', timeMs: START_MS + 5, account: 'alice', orderId: 3, price: 101, quantity: 12 },
    place(6, 'carol', 'BTC-EUR', { side: BUY, price: 101, quantity: 3 }),
    place(7, 'alice', 'BTC-EUR', { side: BUY, price: 90, quantity: 1 }),
    { kind: 'cancel', timeMs: START_MS + 8, account: 'alice', orderId: 9 },
  ],
  // These commands get the sequence numbers 11 to 22.
  advancedOrders: [
    { kind: 'symbol', name: 'ETH-EUR', tickSize: '0.05', lotSize: '0.001' },
    { kind: 'band', symbol: 'ETH-EUR', lowest: 10, highest: 1_000 },
    place(10, 'alice', 'ETH-EUR', { side: SELL, price: 200, quantity: 20, extra: extra({ displayQuantity: 5 }) }),
    place(11, 'bob', 'ETH-EUR', { side: BUY, price: 200, quantity: 7 }),
    place(12, 'bob', 'ETH-EUR', {
      side: BUY,
      price: 220,
      quantity: 2,
      extra: extra({ stopPrice: 210, selfTrade: 'cancelOldest' }),
    }),
    place(13, 'carol', 'ETH-EUR', { side: BUY, price: 150, quantity: 1, extra: extra({ expiresMs: START_MS + 14 }) }),
    { kind: 'expire', timeMs: START_MS + 14 },
    place(15, 'dave', 'ETH-EUR', { side: BUY, price: 140, quantity: 1 }),
    { kind: 'kill', timeMs: START_MS + 16, account: 'dave', blocked: true },
    { kind: 'symbol', name: 'SOL-EUR', tickSize: '1', lotSize: '1' },
    { kind: 'phase', timeMs: START_MS + 17, symbol: 'SOL-EUR', phase: 'call' },
    place(18, 'alice', 'SOL-EUR', { side: BUY, price: 30, quantity: 2 }),
  ],
  // These commands get the sequence numbers 23 to 26. They include two sell orders and a cancellation by client order
  // ID.
  commandRecords: [
    { kind: 'account', account: 'erin' },
    records(
      20,
      { kind: 1, terms: SELL, id: 7n, price: 110, quantity: 6 },
      { kind: 1, terms: SELL, id: 8n, price: 111, quantity: 1 },
      { kind: 4, terms: 0, id: 8n, price: 0, quantity: 0 },
    ),
  ],
  // These commands get the sequence numbers 27 to 30.
  riskAndOco: [
    {
      kind: 'risk',
      account: 'alice',
      symbol: 'BTC-EUR',
      maxQuantity: 500,
      maxNotional: 60_000,
      maxOpenNotional: 700_000,
      maxDistance: 8_000,
    },
    { kind: 'accountOrders', account: 'bob', maxOrders: 20 },
    {
      kind: 'oco',
      timeMs: START_MS + 30,
      account: 'alice',
      symbol: 'ETH-EUR',
      stop: sellLeg('loss', 175, { stopPrice: 180 }),
      limit: sellLeg('profit', 250, {}),
    },
  ],
  // These commands get the sequence numbers 31 to 33.
  lifetimes: [
    place(40, 'carol', 'BTC-EUR', { side: BUY, price: 95, quantity: 2, extra: extra(oneHour) }),
    {
      kind: 'oco',
      timeMs: START_MS + 41,
      account: 'bob',
      symbol: 'BTC-EUR',
      stop: sellLeg('low', 79, { stopPrice: 80, ...oneDay }),
      limit: sellLeg('high', 130, oneDay),
    },
  ],
} as const satisfies Record<string, readonly Input[]>;

export type Stage = keyof typeof stages;

const stageNames = Object.keys(stages) as Stage[];

export function stagesThrough(last: Stage): Stage[] {
  return stageNames.slice(0, stageNames.indexOf(last) + 1);
}

export function inputsThrough(last: Stage): Input[] {
  return stagesThrough(last).flatMap((stage): readonly Input[] => stages[stage]);
}

/** An order that is submitted after the snapshot, so a reader must replay the log to see it. It trades with order 3. */
export const orderAfterSnapshot = place(100, 'frank', 'BTC-EUR', { side: SELL, price: 101, quantity: 1 });
