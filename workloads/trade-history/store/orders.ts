import { binanceOrderOf } from '@sluice/order-book/api';
import type { EventOrder } from '@sluice/order-book/streams';
import type { Query } from './query.ts';
import type { OrderRow } from './schema.ts';

export const IS_CLOSED = "status <> 'open'";
/** Selects the latest state of each order, if `orders` is the name of the table in the statement. */
export const IS_LATEST = `(${IS_CLOSED} OR NOT EXISTS (SELECT FROM history.orders AS later
  WHERE (later.account, later.order_id) = (orders.account, orders.order_id) AND later.id > orders.id))`;

/** Returns the account's newest closed order with this order ID or client order ID. */
export async function findClosedOrder(
  query: Query,
  account: string,
  key: 'order_id' | 'client_order_id',
  value: string,
): Promise<OrderRow | undefined> {
  const statement = `SELECT * FROM history.orders WHERE account = $1 AND ${key} = $2 AND ${IS_CLOSED} ORDER BY id DESC LIMIT 1`;
  return value.includes('\0') ? undefined : (await query<OrderRow>(statement, account, value))[0];
}

/** Returns the IDs of the OCO pairs that these orders belong to, by order ID. */
export async function findPairIds(query: Query, account: string, ids: readonly number[]): Promise<Map<number, number>> {
  const rows = await query<{ order_id: number; pair_id: string | null }>(
    `SELECT order_id, coalesce(native::json->>'pairId', binance::json->>'orderListId') AS pair_id
     FROM history.orders WHERE account = $1 AND order_id = ANY($2::bigint[])`,
    account,
    ids,
  );
  return new Map(rows.filter(({ pair_id }) => Number(pair_id) > 0).map((row) => [row.order_id, Number(row.pair_id)]));
}

/** Returns the order as the book's native API shows it. */
export function nativeOrder({ native }: OrderRow): object {
  const { filledValue, pairId, cancelledWithPair, hasQuoteLeft, ...order } = JSON.parse(native) as EventOrder;
  return order;
}

/** Returns the order as the book's Binance-compatible API shows it. */
export function binanceOrder({ native, binance }: OrderRow): object {
  return binance === null ? binanceOrderOf(JSON.parse(native)) : JSON.parse(binance);
}
