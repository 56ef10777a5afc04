import { type Call, Caller, type CallerOptions } from '@sluice/http-client';
import type { AcceptedOrder, Depth, NewOrder, Order, Trade } from './orders.ts';

export { ServiceError as OrderBookError } from '@sluice/http-client';
export type * from './orders.ts';

export interface OrderBookClientOptions extends CallerOptions {
  /** Whose orders these are, where the book asks for no tokens. */
  readonly account?: string;
  /**
   * What reads show: everything that anybody was told, which the leader of the book has to answer (`linearizable`, the default); or everything
   * that this client was told, which any member can answer (`session`).
   */
  readonly consistency?: 'linearizable' | 'session';
  /** `sequence` of another client: with `session`, reads show what that one was told too. */
  readonly sequence?: number;
  /** As of any caller, but 2,000 by default: a member that hangs keeps its connections, and another one leads by then. */
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 2_000;

/**
 * Places, changes and cancels orders, each once: every order has a client order id, so that it can be sent again when an answer is lost.
 * Calls resolve to what the book did, and reject with an OrderBookError.
 */
export class OrderBookClient {
  private readonly options: OrderBookClientOptions;
  private readonly caller: Caller;
  private told: number;

  constructor(options: OrderBookClientOptions) {
    this.options = options;
    this.told = options.sequence ?? 0;
    this.caller = new Caller({ ...options, timeoutMs: options.timeoutMs ?? TIMEOUT_MS }, ({ headers }) => {
      this.told = Math.max(this.told, Number(headers.get('sluice-sequence')));
    });
  }

  /** The latest command of the book that an answer told of. */
  get sequence(): number {
    return this.told;
  }

  place(order: NewOrder): Promise<AcceptedOrder> {
    const body = { ...order, clientOrderId: order.clientOrderId ?? crypto.randomUUID() };
    return this.call<AcceptedOrder>({ method: 'POST', path: '/v1/orders', body });
  }

  /** Resolves to the order as it was cancelled, also when a try before had done that already. */
  cancel(id: string): Promise<Order> {
    return this.change({ method: 'DELETE', path: `/v1/orders/${encodeURIComponent(id)}` }, id, ({ status }) => {
      return status === 'cancelled';
    });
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

  /** The oldest 1,000 open orders of the account, behind that with the id `after`. */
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

  /** A change that is sent again may find itself done: then the order tells. */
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
      ...(request.method === 'GET' && consistency === 'session' && { 'sluice-min-sequence': String(this.told) }),
    };
    return this.caller.call({ ...request, headers }, done);
  }
}
