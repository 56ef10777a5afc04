import type { Terms } from './command.ts';
import type { Market } from './market.ts';
import type { OrderStatus } from './record.ts';

/** An order as it is when it is asked for: a copy, which does not follow what becomes of the order. */
export interface Order extends Terms {
  /** Sequence of the command that placed it. */
  readonly id: number;
  readonly account: string;
  /** '' when the client gave none. */
  readonly clientOrderId: string;
  readonly market: Market;
  /** The terms as first placed: what a repeated client order id is compared with. */
  readonly placed: { readonly price: number; readonly quantity: number };
  /** Lots. */
  readonly filled: number;
  /** Ticks × lots over its trades; undefined for an order that a version before this one filled and did not keep it for. */
  readonly traded: bigint | undefined;
  readonly status: OrderStatus;
  /** Why the book rejected it or cancelled it: a `Reason` of the engine; 0 otherwise. */
  readonly reason: number;
  readonly createdMs: number;
  readonly updatedMs: number;
}

const LAST_RFC_3339_MS = Date.parse('9999-12-31T23:59:59.999Z');

/** The expiry to show in a response. An offset can move a time into the year 10000 in UTC, which RFC 3339 cannot express. */
export function displayedExpiryMs(expiresMs: number): number {
  return Math.min(expiresMs, LAST_RFC_3339_MS);
}
