/** One step of a flow. `ref` numbers the orders of the flow, and later steps use it to refer to an order. */
export type FlowStep =
  | { readonly action: 'place'; readonly ref: number; readonly order: FlowOrder }
  | { readonly action: 'cancel'; readonly ref: number }
  | { readonly action: 'replace'; readonly ref: number; readonly price: string; readonly quantity: string };

/** Body of `POST /v1/orders`, without its client order id. */
interface FlowOrder {
  readonly symbol: string;
  readonly side: 'buy' | 'sell';
  readonly timeInForce: 'GTC' | 'IOC';
  readonly price: string;
  readonly quantity: string;
}

// The flow trades BTC-EUR, with a tick of 0.01 and a lot of 0.0001.
const PRICE_DIGITS = 2;
const QUANTITY_DIGITS = 4;
const START_TICKS = 5_000_000;
/** Number of open orders that a flow tracks for cancels and replaces. Older orders are left in the book. */
const REMEMBERED = 400;

/**
 * Generates an endless flow that models a routine trading day and is deterministic for a seed. Of ten steps, five are
 * new orders (one in seven IOC), four are cancels and one is a replace. Prices cluster around a mid price that follows
 * a random walk. The proportions match the public benchmark that the engine is measured against.
 */
export function* orderFlow(seed: number): Generator<FlowStep, never> {
  const random = xorshift(seed);
  const open: { readonly ref: number; readonly side: 'buy' | 'sell' }[] = [];
  let middle = START_TICKS;
  let issued = 0;
  const priceOf = (side: 'buy' | 'sell'): string => {
    // The price is usually a few ticks from the mid price, sometimes far from it, and sometimes on its other side.
    const away = Math.floor(random() ** 3 * 200) - 2;
    return decimal(side === 'buy' ? middle - away : middle + away, PRICE_DIGITS);
  };
  const quantity = (): string => decimal(1 + Math.floor(random() ** 2 * 10_000), QUANTITY_DIGITS);
  for (;;) {
    if (random() < 0.1) middle = Math.max(1_000, middle + (random() < 0.5 ? -1 : 1));
    const kind = random();
    const chosen = open[Math.floor(random() * open.length)];
    if (kind < 0.5 || chosen === undefined) {
      const side = random() < 0.5 ? 'buy' : 'sell';
      const timeInForce = random() < 0.15 ? 'IOC' : 'GTC';
      const ref = issued++;
      if (timeInForce === 'GTC') open.push({ ref, side });
      if (open.length > REMEMBERED) open.shift();
      const order = { symbol: 'BTC-EUR', side, timeInForce, price: priceOf(side), quantity: quantity() } as const;
      yield { action: 'place', ref, order };
    } else if (kind < 0.91) {
      open.splice(open.indexOf(chosen), 1);
      yield { action: 'cancel', ref: chosen.ref };
    } else {
      yield { action: 'replace', ref: chosen.ref, price: priceOf(chosen.side), quantity: quantity() };
    }
  }
}

/** Formats the integer `units` as a decimal with `digits` decimal places. */
function decimal(units: number, digits: number): string {
  const text = String(units).padStart(digits + 1, '0');
  return `${text.slice(0, -digits)}.${text.slice(-digits)}`;
}

/** Marsaglia's xorshift32: small, and the same on every machine. */
function xorshift(seed: number): () => number {
  let state = (seed ^ 0x9e3779b9) | 0 || 1;
  return () => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) / 4_294_967_296;
  };
}
