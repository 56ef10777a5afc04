/** The symbol of the sample traffic. Its name labels the trades wherever they appear, and keeps them apart from a user's. */
export const SAMPLE_SYMBOL = { name: 'SAMPLE-EUR', tickSize: '0.01', lotSize: '0.01' } as const;

const FIRST_PRICE_CENTS = 10_000;
/** Orders expire, so that the number of open orders is bounded and none outlives the traffic for long. */
const LIFETIME_MS = 20_000;
const QUOTES_PER_SIDE = 2;

export interface SampleOrder {
  readonly account: 'sample-maker' | 'sample-taker';
  readonly order: Readonly<Record<string, string>>;
}

export interface SampleRound {
  /** The price around which the orders were placed, which is the input of the next round. */
  readonly priceCents: number;
  readonly orders: readonly SampleOrder[];
}

/** Returns bids and asks around a price that moves at random, followed by a market order that trades with one side. */
export function sampleRound(random: () => number, nowMs: number, lastPriceCents = FIRST_PRICE_CENTS): SampleRound {
  const upTo = (most: number): number => 1 + Math.floor(random() * most);
  const hundredths = (count: number): string => (count / 100).toFixed(2);
  const pull = (FIRST_PRICE_CENTS - lastPriceCents) / 100;
  const priceCents = Math.round(lastPriceCents + pull + (random() - 0.5) * 20);
  const symbol = SAMPLE_SYMBOL.name;
  const lifetime = { timeInForce: 'GTD', expiresTime: new Date(nowMs + LIFETIME_MS).toISOString() };
  const quote = (side: string, direction: number): SampleOrder => {
    const price = hundredths(priceCents + direction * upTo(40));
    return { account: 'sample-maker', order: { symbol, side, price, quantity: hundredths(upTo(300)), ...lifetime } };
  };
  const quotes = Array.from({ length: QUOTES_PER_SIDE }, () => [quote('buy', -1), quote('sell', 1)]).flat();
  const taken = { symbol, side: random() < 0.5 ? 'buy' : 'sell', type: 'market', quantity: hundredths(upTo(200)) };
  return { priceCents, orders: [...quotes, { account: 'sample-taker', order: taken }] };
}

export interface Fill {
  readonly price: string;
  readonly quantity: string;
}

/** Places the orders one after another, and returns their fills. Rejects if the order book refuses one. */
export async function placeOrders(address: string, orders: readonly SampleOrder[]): Promise<Fill[]> {
  const fills: Fill[] = [];
  for (const { account, order } of orders) {
    const headers = { 'content-type': 'application/json', 'sluice-account': account };
    const response = await fetch(`${address}/v1/orders`, { method: 'POST', headers, body: JSON.stringify(order) });
    const body = (await response.json()) as { fills: Fill[]; detail?: string };
    if (!response.ok) throw new Error(body.detail);
    fills.push(...body.fills);
  }
  return fills;
}
