import { type Call, Caller, type CallerOptions } from '@sluice/http-client';
import type { AcceptedOrder, Depth, NewOrder, Order, Trade } from './orders.ts';

export { ServiceError as OrderBookError } from '@sluice/http-client';
export type * from './orders.ts';

export interface OrderBookClientOptions extends CallerOptions {
  /** The account that owns the orders, if the order book does not require tokens. */
  readonly account?: string;
  /**
   * Read consistency. With `linearizable` (the default), reads reflect everything acknowledged to any client, which
   * requires the leader. With `session`, they reflect everything that this client has seen, and any member can serve
   * them.
   */
  readonly consistency?: 'linearizable' | 'session';
  /**
   * The highest command sequence number that another client has seen (its `sequence`). With `session` consistency, this
   * client's reads also reflect the commands up to that number.
   */
  readonly sequence?: number;
  /**
   * Timeout of a single request in ms. The default is only 2,000, because a hung order book member keeps its
   * connections open, and another member has become the leader within that time.
   */
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 2_000;

/**
 * Places, replaces and cancels orders exactly once. Every order has a client order ID, so it can be resent safely if a
 * response is lost. Calls resolve to the result, or reject with an OrderBookError.
 */
export class OrderBookClient {
  private readonly options: OrderBookClientOptions;
  private readonly caller: Caller;
  private highestSequence: number;

  constructor(options: OrderBookClientOptions) {
    this.options = options;
    this.highestSequence = options.sequence ?? 0;
    this.caller = new Caller({ ...options, timeoutMs: options.timeoutMs ?? TIMEOUT_MS }, ({ headers }) => {
      this.highestSequence = Math.max(this.highestSequence, Number(headers.get('sluice-sequence')));
    });
  }

  /** The highest command sequence number seen in any response. */
  get sequence(): number {
    return this.highestSequence;
  }

  place(order: NewOrder): Promise<AcceptedOrder> {
    const body = { ...order, clientOrderId: order.clientOrderId ?? crypto.randomUUID() };
    return this.call<AcceptedOrder>({ method: 'POST', path: '/v1/orders', body });
  }

  /** Resolves to the canceled order, even if an earlier attempt of this call had already canceled it. */
  cancel(id: string): Promise<Order> {
    return this.change({ method: 'DELETE', path: `/v1/orders/${encodeURIComponent(id)}` }, id, ({ status }) => {
      return status === 'cancelled';
    });
  }

  /** Cancels the account's open orders in one symbol, or in all. After a retry, the result omits the IDs that earlier attempts canceled. */
  async cancelAll(symbol?: string): Promise<readonly string[]> {
    const query = new URLSearchParams(symbol === undefined ? { all: 'true' } : { symbol });
    return (await this.call<{ cancelled: string[] }>({ method: 'DELETE', path: `/v1/orders?${query}` })).cancelled;
  }

  /** Changes price or total quantity of an open order. */
  replace(id: string, change: { readonly price?: string; readonly quantity?: string }): Promise<Order> {
    const request = { method: 'PATCH', path: `/v1/orders/${encodeURIComponent(id)}`, body: change } as const;
    return this.change(request, id, ({ price, quantity }) => {
      const isSame = (wanted: string | undefined, found: string | undefined): boolean =>
        wanted === undefined || Number(wanted) === Number(found);
      return isSame(change.price, price) && isSame(change.quantity, quantity);
    });
  }

  /** Rejects with SLUICE_ORDER_NOT_FOUND when the account has no such order. */
  order(id: string): Promise<Order> {
    return this.call<Order>({ method: 'GET', path: `/v1/orders/${encodeURIComponent(id)}` });
  }

  /** The order with this client order id, open or not. */
  async orderOf(clientOrderId: string): Promise<Order | undefined> {
    return (await this.list({ clientOrderId }))[0];
  }

  /** Returns the account's oldest 1,000 open orders, starting after the order with ID `after`. */
  openOrders(
    filter: { readonly symbol?: string | undefined; readonly after?: string | undefined } = {},
  ): Promise<readonly Order[]> {
    const given = Object.entries(filter).filter(([, value]) => value !== undefined);
    return this.list({ ...Object.fromEntries(given), limit: '1000' });
  }

  depth(symbol: string, limit = 100): Promise<Depth> {
    const query = new URLSearchParams({ symbol, limit: String(limit) });
    return this.call<Depth>({ method: 'GET', path: `/v1/depth?${query}` });
  }

  /** The latest trades, newest first. */
  async trades(symbol: string, limit = 100): Promise<readonly Trade[]> {
    const query = new URLSearchParams({ symbol, limit: String(limit) });
    return (await this.call<{ trades: Trade[] }>({ method: 'GET', path: `/v1/trades?${query}` })).trades;
  }

  private async list(filter: Readonly<Record<string, string>>): Promise<readonly Order[]> {
    const path = `/v1/orders?${new URLSearchParams(filter)}`;
    return (await this.call<{ orders: Order[] }>({ method: 'GET', path })).orders;
  }

  /**
   * Sends a request that changes the order `id`. If a retry is rejected, reads the order to check whether an earlier
   * attempt applied the change.
   */
  private change(request: Call, id: string, isDone: (order: Order) => boolean): Promise<Order> {
    return this.call(request, async () => {
      const found = await this.order(id);
      return isDone(found) ? found : undefined;
    });
  }

  private call<T>(request: Call, done?: () => Promise<T | undefined>): Promise<T> {
    const { account, consistency } = this.options;
    const headers = {
      ...(account !== undefined && { 'sluice-account': account }),
      ...(request.method === 'GET' &&
        consistency === 'session' && { 'sluice-min-sequence': String(this.highestSequence) }),
    };
    return this.caller.call({ ...request, headers }, done);
  }
}
