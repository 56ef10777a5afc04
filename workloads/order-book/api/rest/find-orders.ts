import { parseClientOrderId, parseOrderId } from '../../admission/order-request.ts';
import { ownOrder } from '../../admission/rejections.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Order } from '../../exchange/order.ts';
import { STATUSES } from '../../exchange/record.ts';

export interface OrdersQuery {
  readonly symbol?: string;
  readonly clientOrderId?: string;
  readonly status?: readonly string[];
  readonly after?: string;
  readonly limit: number;
}

/** Returns the statuses that the query selects, or undefined if it has no `status` or an unknown one. */
export function statusesOf({ status }: OrdersQuery): string[] | undefined {
  const words = status?.flatMap((text) => text.toLowerCase().replace('canceled', 'cancelled').split(','));
  return words?.every((word) => STATUSES.some((known) => known === word)) ? [...new Set(words)] : undefined;
}

/** Returns the account's orders that match the query of `GET /v1/orders`, oldest first. */
export function findOrders(exchange: Exchange, account: string, query: OrdersQuery): Order[] {
  const { orders } = exchange;
  const { symbol, clientOrderId, after, limit } = query;
  const statuses = statusesOf(query);
  const start = after === undefined ? 0 : parseOrderId(after);
  if (clientOrderId !== undefined) {
    const order = orders.byClientId(account, parseClientOrderId(clientOrderId));
    if (order === undefined || order.id <= start || statuses?.includes(order.status) === false) return [];
    return symbol === undefined || order.market.config.name === symbol ? [order] : [];
  }
  const open = statuses?.includes('open') === false ? [] : orders.openIds(account, symbol);
  const ids = statuses?.some((status) => status !== 'open')
    ? open.concat(orders.closedIds(account, symbol, statuses)).sort((a, b) => a - b)
    : open;
  return ids
    .filter((id) => id > start)
    .slice(0, limit)
    .map((id) => ownOrder(exchange, account, id));
}
