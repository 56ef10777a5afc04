import { CLIENT_ORDER_ID, type OcoBody } from '../../admission/order-request.ts';
import type { Order } from '../../exchange/order.ts';

// The book stores orders but no lists. Like Binance, this API generates the client IDs of a list's orders if the client
// sends none, and those IDs carry the client ID of the list.

const GENERATED = /^list:[\w-]{16}s:(.+)$/;

/** Returns undefined if the ID cannot be stored. `nonce` has 16 characters, and lets a client reuse `listId`. */
export function withListClientId(body: OcoBody, listId: string, nonce: string): OcoBody | undefined {
  const { stop, limit } = body;
  const idOf = (leg: 's' | 'l'): string => `list:${nonce}${leg}:${listId}`;
  if ((stop.clientOrderId ?? limit.clientOrderId) !== undefined || !CLIENT_ORDER_ID.test(idOf('s'))) return undefined;
  return { ...body, stop: { ...stop, clientOrderId: idOf('s') }, limit: { ...limit, clientOrderId: idOf('l') } };
}

export function listClientIdOf(stop: Pick<Order, 'id' | 'clientOrderId'>): string {
  return GENERATED.exec(stop.clientOrderId)?.[1] ?? `sluice-list-${stop.id}`;
}
