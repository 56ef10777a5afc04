import type { Terms } from './command.ts';
import type { Market } from './market.ts';
import type { OrderStatus } from './record.ts';

/** A point-in-time copy of an order. It does not reflect later changes. */
export interface Order extends Terms {
  /** The sequence number of the command that placed the order. */
  readonly id: number;
  readonly account: string;
  /** The client order ID, or '' if the client specified none. */
  readonly clientOrderId: string;
  readonly market: Market;
  /** The original price and quantity, against which a request with the same client order ID is compared. */
  readonly placed: { readonly price: number; readonly quantity: number };
  /** The filled quantity in lots. */
  readonly filled: number;
  /** The traded value in ticks × lots, or undefined if an older version filled the order without recording it. */
  readonly traded: bigint | undefined;
  readonly status: OrderStatus;
  /** The matching engine's `Reason` for rejecting or canceling the order, or 0 otherwise. */
  readonly reason: number;
  readonly createdMs: number;
  readonly updatedMs: number;
}

const LAST_RFC_3339_MS = Date.parse('9999-12-31T23:59:59.999Z');

/**
 * Returns the expiry time to show in a response, capped at the last time that RFC 3339 can express. A time zone offset
 * can move a client's timestamp into the year 10000 in UTC.
 */
export function displayedExpiryMs(expiresMs: number): number {
  return Math.min(expiresMs, LAST_RFC_3339_MS);
}

/**
 * Whether a filled order with `quoteQuantity` left enough of it for two more lots at its average price. A smaller rest is
 * due to the lot size. A larger one means that the opposite orders ran out, or that it reached the largest quantity.
 */
export function hasQuoteLeft(order: Pick<Order, 'status' | 'quoteQuantity' | 'filled' | 'traded'>): boolean {
  const { status, quoteQuantity, filled, traded } = order;
  if (quoteQuantity === undefined || traded === undefined || status !== 'filled') return false;
  return (BigInt(quoteQuantity) - traded) * BigInt(filled) >= 2n * traded;
}
