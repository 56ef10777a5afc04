import { type Call, Caller, type CallerOptions } from '@sluice/http-client';
import type { ApiKey, Balance, CreatedApiKey, NewApiKey, NewTransfer, Transfer } from './accounts.ts';
import type { AcceptedOrder, Depth, NewOrder, NewQuoteOrder, Order, Trade } from './orders.ts';
import { Session } from './session.ts';
import { type ApiKeyCredentials, createSigner, type Signer } from './signing.ts';
import { followStream } from './stream.ts';
import type { StreamMessage, StreamOptions } from './stream-messages.ts';

export { ServiceError as OrderBookError } from '@sluice/http-client';
export type * from './accounts.ts';
export type * from './orders.ts';
export type { ApiKeyCredentials } from './signing.ts';
export type * from './stream-messages.ts';

export interface OrderBookClientOptions extends CallerOptions {
  /** The account that owns the orders, if the order book does not require tokens. */
  readonly account?: string;
  /** An API key that signs every request, instead of `token`. */
  readonly apiKey?: ApiKeyCredentials;
  /** How long a signed request stays valid, in ms. Default 5,000, at most 60,000. */
  readonly recvWindowMs?: number;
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
  /** The `timeline` of the client that `sequence` comes from. */
  readonly timeline?: string | undefined;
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
  private readonly session: Session;
  private signer: Promise<Signer> | undefined;

  constructor(options: OrderBookClientOptions) {
    if (options.apiKey !== undefined && options.token !== undefined)
      throw new RangeError('set only one of the options "apiKey" and "token"');
    this.options = options;
    this.session = new Session(options);
    this.caller = new Caller({ ...options, timeoutMs: options.timeoutMs ?? TIMEOUT_MS }, this.session.observe);
  }

  /** The highest command sequence number seen in any response on the current `timeline`. */
  get sequence(): number {
    return this.session.sequence;
  }

  /** The timeline that `sequence` belongs to. A restore or a data loss starts a new one. */
  get timeline(): string | undefined {
    return this.session.timeline;
  }

  place(order: NewOrder | NewQuoteOrder): Promise<AcceptedOrder> {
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

  /**
   * Yields the account's orders, fills, transfers and balances as they change. It reconnects, and resumes without a gap
   * or a duplicate. Throws SLUICE_RESUME_UNAVAILABLE if the order book no longer has the missed events. Requires Node.js.
   */
  stream(options: StreamOptions = {}): AsyncGenerator<StreamMessage, void> {
    const { addresses, retryTimeoutMs = 30_000, timeoutMs = TIMEOUT_MS } = this.options;
    const requestFor = (path: string): Promise<Call> => this.prepare({ method: 'GET', path });
    return followStream(
      {
        addresses: [addresses].flat(),
        retryTimeoutMs,
        headers: async (path) => this.caller.headersOf(await requestFor(path)),
        get: async (address, path) =>
          new Caller({ ...this.options, addresses: address, timeoutMs, retryTimeoutMs: 0 }, this.session.observe).call(
            await requestFor(path),
          ),
      },
      options,
    );
  }

  /** Returns the balance in every asset. Only an administrator can specify an `account`. */
  async balances(account?: string): Promise<readonly Balance[]> {
    const path = account === undefined ? '/v1/balances' : `/v1/accounts/${encodeURIComponent(account)}/balances`;
    return (await this.call<{ balances: Balance[] }>({ method: 'GET', path })).balances;
  }

  /** Credits an account, once per transfer ID. Requires an administrator's token. */
  deposit(transfer: NewTransfer): Promise<Transfer> {
    return this.call({ method: 'POST', path: '/v1/transfers', body: { ...transfer, type: 'deposit' } });
  }

  /** Debits an account's available balance, once per transfer ID. Requires an administrator's token. */
  withdraw(transfer: NewTransfer): Promise<Transfer> {
    return this.call({ method: 'POST', path: '/v1/transfers', body: { ...transfer, type: 'withdrawal' } });
  }

  /**
   * Requires an administrator's token. The request is not retried after a lost response, because that could create a
   * second key.
   */
  createApiKey(key: NewApiKey): Promise<CreatedApiKey> {
    return this.call({ method: 'POST', path: '/v1/api-keys', body: key, isUnrepeatable: true });
  }

  /** Returns the keys of one account, or of all, oldest first. Requires an administrator's token. */
  async apiKeys(account?: string): Promise<readonly ApiKey[]> {
    const query = account === undefined ? '' : `?${new URLSearchParams({ account })}`;
    return (await this.call<{ keys: ApiKey[] }>({ method: 'GET', path: `/v1/api-keys${query}` })).keys;
  }

  /** Requires an administrator's token. Succeeds even if an earlier attempt of this call had already revoked the key. */
  async revokeApiKey(id: string): Promise<void> {
    await this.call({ method: 'DELETE', path: `/v1/api-keys/${encodeURIComponent(id)}` }, async () =>
      (await this.apiKeys()).some((key) => key.id.startsWith(id)) ? undefined : true,
    );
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

  private async call<T>(request: Call, done?: () => Promise<T | undefined>): Promise<T> {
    return this.caller.call(await this.prepare(request), done);
  }

  /** Adds the account, the read consistency and the signature. */
  private async prepare(request: Call): Promise<Call> {
    const { account, apiKey, recvWindowMs } = this.options;
    const headers = {
      ...(account !== undefined && { 'sluice-account': account }),
      ...this.session.headers(request.method),
    };
    this.signer ??= apiKey && createSigner(apiKey, recvWindowMs);
    const signer = await this.signer;
    return { ...request, headers, sign: signer && ((body) => signer(request.method, request.path, body)) };
  }
}
