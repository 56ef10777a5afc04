import { CodedError, keepNumbersAsText, serviceErrors } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { cancelAll } from '../../admission/cancel-all.ts';
import type { OrderGateway } from '../../admission/order-gateway.ts';
import { type OrderRequest, parseClientOrderId, parseOrderId, type Span } from '../../admission/order-request.ts';
import { found, marketOf, ownOrder } from '../../admission/rejections.ts';
import { errors } from '../../errors.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Order } from '../../exchange/order.ts';
import { type CommandRequest, commandsOf } from '../commands.ts';
import { accountOf, optionalAccountOf } from '../streams/account.ts';
import { orderView, PREVENTION_MODES } from './views.ts';

export interface CoinbaseOrdersOptions {
  readonly gateway: OrderGateway;
  readonly exchange: Exchange;
  /** Whether requests need a token. The token's subject then identifies the account. */
  readonly secured: boolean;
}

/** Clients send amounts as strings or JSON numbers. A number reaches the handler as its original text. */
const amount = Type.Union([Type.String({ maxLength: 256 }), Type.Number()]);
const AMOUNTS = ['price', 'size', 'stop_price'];
const text = Type.String({ maxLength: 256 });
const orderSchema = Type.Object({
  product_id: text,
  side: text,
  type: Type.Optional(text),
  price: Type.Optional(amount),
  size: Type.Optional(amount),
  time_in_force: Type.Optional(text),
  cancel_after: Type.Optional(text),
  post_only: Type.Optional(Type.Boolean()),
  stp: Type.Optional(text),
  stop: Type.Optional(text),
  stop_price: Type.Optional(amount),
  client_oid: Type.Optional(text),
});
type OrderBody = Type.Static<typeof orderSchema>;
/**
 * Coinbase fields that Sluice does not support. They are rejected, because ignoring one would place a different order
 * than requested.
 */
const UNSUPPORTED = ['funds', 'max_floor', 'stop_limit_price'] as const;

const MAX_ORDERS = 1_000;
const SPANS: Readonly<Record<string, Span>> = { min: 'oneMinute', hour: 'oneHour', day: 'oneDay' };

/**
 * Adds the Coinbase-compatible order routes. A request's signature, timestamp and passphrase are ignored, because they
 * play no part in authentication here.
 */
export function addCoinbaseOrders(app: FastifyInstance, options: CoinbaseOrdersOptions): void {
  const { gateway, exchange, secured } = options;
  const account = (request: CommandRequest): string => accountOf(request, secured, 'cb-access-key');
  keepNumbersAsText(app, AMOUNTS);

  commandsOf(app).post<{ Body: OrderBody }>(
    '/orders',
    {
      schema: { summary: 'Coinbase-compatible: place an order', body: orderSchema },
      config: { clientId: { field: ['client_oid'] } },
    },
    async (request) => {
      return orderView((await gateway.place(account(request), placeBody(request.body))).order);
    },
  );

  app.get<{ Querystring: { product_id?: string; status?: string[] } }>(
    '/orders',
    {
      schema: {
        summary: "Coinbase-compatible: list the account's open orders, newest first",
        querystring: ordersQuery,
      },
    },
    async (request) => {
      const { product_id: product, status = [] } = request.query;
      if (!status.every((word) => OPEN.has(word))) throw new CodedError(serviceErrors.invalidRequest, ONLY_OPEN);
      const owner = account(request);
      const newest = exchange.orders.openIds(owner, product).slice(-MAX_ORDERS).reverse();
      return newest.map((id) => orderView(ownOrder(exchange, owner, id)));
    },
  );

  app.get(
    '/accounts',
    {
      schema: {
        summary: "Coinbase-compatible: list the account's balances",
      },
      config: { ignoresAccount: true },
    },
    async (request) => {
      const owner = optionalAccountOf(request, secured, 'cb-access-key');
      if (owner === undefined) return [];
      return exchange.ledger.balancesOf(owner).map(({ asset, available, held }) => ({
        id: asset.name,
        currency: asset.name,
        balance: asset.format(available + held),
        available: asset.format(available),
        hold: asset.format(held),
        profile_id: owner,
        trading_enabled: !exchange.blocked.has(owner),
      }));
    },
  );

  app.get<{ Params: { id: string } }>(
    '/orders/:id',
    { schema: { summary: 'Coinbase-compatible: get an order by its ID or by client:<client_oid>' } },
    async (request) => orderView(findOrder(exchange, account(request), request.params.id)),
  );

  commandsOf(app).delete<{ Params: { id: string }; Querystring: { product_id?: string } }>(
    '/orders/:id',
    { schema: { summary: 'Coinbase-compatible: cancel an open order', querystring: productQuery } },
    async (request, reply) => {
      const { product_id: product } = request.query;
      const own = findOrder(exchange, account(request), request.params.id);
      const order = found(product === undefined || own.market.config.name === product ? own : undefined);
      await gateway.cancel(account(request), order.id);
      reply.type('application/json; charset=utf-8');
      return JSON.stringify(request.params.id);
    },
  );

  commandsOf(app).delete<{ Querystring: { product_id?: string }; Body: { product_id?: string } | null | undefined }>(
    '/orders',
    { schema: { summary: "Coinbase-compatible: cancel all of the account's open orders", querystring: productQuery } },
    async (request) => {
      const owner = account(request);
      // Some clients send the product in the body. Ignoring it would cancel the orders of all other products too.
      const product = request.query.product_id ?? request.body?.product_id;
      if (product !== undefined) marketOf(exchange, product);
      return cancelAll(gateway, exchange, { account: owner, symbol: product }, ({ id }) => String(id));
    },
  );
}

const productQuery = Type.Object({ product_id: Type.Optional(text) });
const ordersQuery = Type.Object({ product_id: Type.Optional(text), status: Type.Optional(Type.Array(text)) });
/** Coinbase Exchange's status names for an order that can still trade. */
const OPEN: ReadonlySet<string> = new Set(['received', 'pending', 'open', 'active']);
const ONLY_OPEN =
  'Only open orders can be listed. Omit status or set it to "open". To read a closed order, request it by ID.';

function findOrder(exchange: Exchange, account: string, id: string): Order {
  if (!id.startsWith('client:')) return ownOrder(exchange, account, parseOrderId(id));
  return found(exchange.orders.byClientId(account, parseClientOrderId(id.slice('client:'.length))));
}

/**
 * Converts a Coinbase order to a request for the gateway, which validates it further. Without `stp`, self-trade
 * prevention defaults to decrement, as on Coinbase.
 */
function placeBody(body: OrderBody): OrderRequest {
  const { price, size, stop_price: stopPrice, client_oid: clientOrderId, post_only: postOnly } = body;
  if (size === undefined)
    throw new CodedError(
      errors.invalidQuantity,
      'size is required. Orders that specify funds instead are not supported.',
    );
  const unsupported = UNSUPPORTED.find((name) => isSet(Reflect.get(body, name)));
  if (unsupported !== undefined) throw new CodedError(serviceErrors.invalidRequest, `${unsupported} is not supported.`);
  const selfTrade = PREVENTION_MODES[body.stp ?? 'dc'];
  if (selfTrade === undefined) throw new CodedError(errors.invalidSelfTrade, 'stp must be "dc", "co", "cn" or "cb".');
  const { side, type = 'limit' } = body;
  if (side !== 'buy' && side !== 'sell') throw new CodedError(errors.invalidSide, 'side must be "buy" or "sell".');
  if (type !== 'limit' && type !== 'market')
    throw new CodedError(errors.invalidType, 'type must be "limit" or "market".');
  checkStop(body);
  return {
    symbol: body.product_id,
    side,
    type,
    quantity: String(size),
    selfTrade,
    ...lifetime(body),
    ...(price !== undefined && { price: String(price) }),
    ...(stopPrice !== undefined && { stopPrice: String(stopPrice) }),
    ...(postOnly !== undefined && { postOnly }),
    ...(clientOrderId !== undefined && { clientOrderId }),
  };
}

/** Clients that serialize every field of a struct send null, an empty string or zero for an amount that is not set. */
function isSet(amount: unknown): boolean {
  return amount !== undefined && Number(amount) !== 0;
}

/**
 * Checks that `stop` matches the side. A sell stop (`loss`) triggers on a falling price, and a buy stop (`entry`) on a
 * rising price.
 */
function checkStop({ stop, stop_price: stopPrice, side }: OrderBody): void {
  if (stop === undefined && stopPrice === undefined) return;
  const expected = side === 'sell' ? 'loss' : 'entry';
  if (stopPrice !== undefined && (stop === undefined || stop === expected)) return;
  throw new CodedError(
    errors.invalidStop,
    `A ${side} stop order requires stop_price, and stop must be "${expected}" or omitted.`,
  );
}

function lifetime({
  time_in_force: timeInForce,
  cancel_after: cancelAfter,
}: OrderBody): Pick<OrderRequest, 'timeInForce' | 'lifetime'> {
  const isTimed = timeInForce === 'GTT';
  const span = cancelAfter === undefined || !Object.hasOwn(SPANS, cancelAfter) ? undefined : SPANS[cancelAfter];
  if (isTimed !== (cancelAfter !== undefined) || (isTimed && span === undefined)) {
    throw new CodedError(
      errors.invalidExpiry,
      'cancel_after must be "min", "hour" or "day" with time_in_force "GTT", and is not allowed otherwise.',
    );
  }
  if (span !== undefined) return { timeInForce: 'GTD', lifetime: span };
  if (timeInForce === undefined) return {};
  if (timeInForce === 'GTC' || timeInForce === 'IOC' || timeInForce === 'FOK') return { timeInForce };
  throw new CodedError(errors.invalidTimeInForce, 'time_in_force must be "GTC", "GTT", "IOC" or "FOK".');
}
