import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import { cancelAll } from '../../admission/cancel-all.ts';
import type { OrderGateway } from '../../admission/order-gateway.ts';
import { type PlaceBody, parseClientOrderId, parseOrderId } from '../../admission/order-request.ts';
import { ownOrder, rejectionError } from '../../admission/rejections.ts';
import { errors, hasCode } from '../../errors.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Order } from '../../exchange/order.ts';
import type { SelfTrade } from '../../exchange/terms.ts';
import { type CommandRequest, commandsOf } from '../commands.ts';
import type { HistoryProxy } from '../history-proxy.ts';
import { accountOf } from '../streams/account.ts';
import { clientIdOf, orderIdIn } from './client-id.ts';
import { NO_FEES, orderCommissionView } from './commissions.ts';
import { about, flagOf, type Parameters, parametersOf, required, symbolOf } from './parameters.ts';
import { BinanceError } from './rejections.ts';
import type { BinanceSymbols } from './symbols.ts';
import { listedOrderView, PREVENTION_MODES, placedView } from './views.ts';

export interface BinanceOrdersOptions {
  readonly clock: Clock;
  readonly gateway: OrderGateway;
  readonly exchange: Exchange;
  readonly symbols: BinanceSymbols;
  /** Whether requests need a token. The token's subject then identifies the account. */
  readonly secured: boolean;
  readonly history?: HistoryProxy | undefined;
}

/** Parameters of a new order. */
export const REQUIRED = ['symbol', 'side', 'type'] as const;
export const OPTIONAL = [
  'quantity',
  'quoteOrderQty',
  'timeInForce',
  'price',
  'stopPrice',
  'icebergQty',
  'newClientOrderId',
  'selfTradePreventionMode',
  'newOrderRespType',
] as const;

/** Adds the Binance-compatible routes that place, read and cancel single orders. */
export function addBinanceOrders(app: FastifyInstance, options: BinanceOrdersOptions): void {
  const { gateway, exchange, symbols, secured, history } = options;
  const account = (request: CommandRequest): string => accountOf(request, secured, 'x-mbx-apikey');

  const { schema, config } = about('place an order', REQUIRED, OPTIONAL);
  commandsOf(app).post(
    '/order',
    { schema, config: { ...config, clientId: { parameter: 'newClientOrderId' } } },
    async (request) => {
      const parameters = parametersOf(request);
      const detail = detailOf(parameters);
      const owner = account(request);
      const body = placeBody(parameters, symbols);
      const { order, trades } = await gateway.place(owner, body);
      return placedView(order, trades, detail);
    },
  );

  const test = about('validate an order without placing it', REQUIRED, [...OPTIONAL, 'computeCommissionRates']);
  commandsOf(app).post('/order/test', test, async (request) => {
    const owner = account(request);
    const parameters = parametersOf(request);
    gateway.check(owner, placeBody(parameters, symbols));
    if (flagOf(parameters, 'computeCommissionRates') !== true) return {};
    const { ledger } = exchange;
    const { number } = symbolOf(symbols, required(parameters, 'symbol'));
    return orderCommissionView(ledger.isOn ? ledger.fees.of(owner, number) : NO_FEES);
  });

  app.get(
    '/order',
    about('get an order of the account', ['symbol'], ['orderId', 'origClientOrderId']),
    async (request, reply) => {
      try {
        return listedOrderView(exchange, findOrder(exchange, symbols, account(request), parametersOf(request)));
      } catch (error) {
        if (history?.hasMoreOrders && hasCode(error, errors.orderNotFound))
          return history.findOrder(request, reply, historyPathOf(request));
        throw error;
      }
    },
  );

  commandsOf(app).delete(
    '/order',
    about('cancel an open order', ['symbol'], ['orderId', 'origClientOrderId']),
    async (request) => {
      const parameters = parametersOf(request);
      const { id } = findOrder(exchange, symbols, account(request), parameters, -2011);
      return cancelledView(exchange, (await gateway.cancel(account(request), id)).order);
    },
  );

  app.get('/openOrders', about("list the account's open orders", [], ['symbol']), async (request) => {
    const { symbol } = parametersOf(request);
    const name = symbol === undefined ? undefined : symbolOf(symbols, symbol).config.name;
    const owner = account(request);
    return exchange.orders.openIds(owner, name).map((id) => listedOrderView(exchange, ownOrder(exchange, owner, id)));
  });

  commandsOf(app).delete(
    '/openOrders',
    about("cancel all of the account's open orders in a symbol", ['symbol']),
    async (request) => {
      const symbol = symbolOf(symbols, required(parametersOf(request), 'symbol')).config.name;
      const scope = { account: account(request), symbol };
      return cancelAll(gateway, exchange, scope, (order) => cancelledView(exchange, order));
    },
  );
}

export function cancelledView(exchange: Exchange, order: Order): object {
  return { ...listedOrderView(exchange, order), origClientOrderId: clientIdOf(order), transactTime: order.updatedMs };
}

/**
 * Returns the order that `orderId` or `origClientOrderId` identifies. Throws error `code` (default -2013) if the
 * account has no such order.
 */
export function findOrder(
  exchange: Exchange,
  symbols: BinanceSymbols,
  account: string,
  parameters: Parameters,
  code = -2013,
): Order {
  const market = symbolOf(symbols, required(parameters, 'symbol'));
  const { orderId, origClientOrderId } = parameters;
  if (orderId === undefined && origClientOrderId === undefined) {
    throw new BinanceError(-1102, "Param 'origClientOrderId' or 'orderId' must be sent, but both were empty/null!");
  }
  const order =
    orderId === undefined
      ? findByClientId(exchange, account, parseClientOrderId(origClientOrderId))
      : exchange.orders.ofAccount(account, parseOrderId(orderId));
  if (order !== undefined && order.market === market) return order;
  if (code === -2011) throw new BinanceError(code, 'Unknown order sent.');
  throw rejectionError({ kind: 'rejected', rejection: 'orderNotFound' });
}

function findByClientId({ orders }: Exchange, account: string, clientId: string): Order | undefined {
  const named = orders.byClientId(account, clientId);
  const id = orderIdIn(clientId);
  if (named !== undefined || id === undefined) return named;
  const order = orders.ofAccount(account, id);
  return order?.clientOrderId === '' ? order : undefined;
}

/** The trade history does not store generated client order IDs, so it gets the order ID too. */
function historyPathOf(request: CommandRequest): string {
  const { orderId, origClientOrderId } = parametersOf(request);
  const id = orderId === undefined ? orderIdIn(origClientOrderId) : undefined;
  return id === undefined ? request.url : `${request.url}&orderId=${id}`;
}

/** Converts Binance parameters to an order request for the gateway, which validates it further. */
export function placeBody(parameters: Parameters, symbols: BinanceSymbols): PlaceBody {
  const market = symbolOf(symbols, required(parameters, 'symbol'));
  const side = sideOf(parameters);
  const { price, stopPrice, icebergQty, newClientOrderId } = parameters;
  const type = required(parameters, 'type');
  const terms = Object.hasOwn(TYPES, type) ? TYPES[type] : undefined;
  if (terms === undefined) throw new BinanceError(-1116, 'Invalid orderType.');
  if (terms.stop) required(parameters, 'stopPrice');
  else if (stopPrice !== undefined) throw new BinanceError(-1106, "Parameter 'stopPrice' sent when not required.");
  const selfTrade = selfTradeOf(parameters);
  const timeInForce = timeInForceOf(parameters);
  return {
    symbol: market.config.name,
    side,
    type: terms.market ? 'market' : 'limit',
    ...sizeOf(parameters),
    ...(terms.maker && { postOnly: true }),
    ...(price !== undefined && { price }),
    ...(stopPrice !== undefined && { stopPrice }),
    ...(timeInForce !== undefined && { timeInForce }),
    ...displayOf(icebergQty),
    ...(selfTrade !== undefined && { selfTrade }),
    ...(newClientOrderId !== undefined && { clientOrderId: newClientOrderId }),
  };
}

function sizeOf(parameters: Parameters): { readonly quantity: string } | { readonly quoteQuantity: string } {
  const { type, quantity, quoteOrderQty } = parameters;
  if (!quoteOrderQty) return { quantity: required(parameters, 'quantity') };
  if (type === 'MARKET' && !quantity) return { quoteQuantity: quoteOrderQty };
  throw new BinanceError(-1020, "Parameter 'quoteOrderQty' is supported only for a MARKET order without 'quantity'.");
}

const TYPES: Readonly<Record<string, { readonly market?: true; readonly maker?: true; readonly stop?: true }>> = {
  LIMIT: {},
  LIMIT_MAKER: { maker: true },
  MARKET: { market: true },
  STOP_LOSS: { market: true, stop: true },
  STOP_LOSS_LIMIT: { stop: true },
};

/**
 * Returns the requested level of detail for the response to a new order. An unknown value means `FULL`, which includes
 * everything in `ACK` and `RESULT`.
 */
export function detailOf({ newOrderRespType: detail }: Parameters): 'ACK' | 'RESULT' | 'FULL' {
  return detail === 'ACK' || detail === 'RESULT' ? detail : 'FULL';
}

export function sideOf(parameters: Parameters): 'buy' | 'sell' {
  const side = required(parameters, 'side');
  if (side !== 'BUY' && side !== 'SELL') throw new BinanceError(-1117, 'Invalid side.');
  return side === 'BUY' ? 'buy' : 'sell';
}

export function selfTradeOf({ selfTradePreventionMode: mode }: Parameters): SelfTrade | undefined {
  if (mode === undefined) return undefined;
  if (Object.hasOwn(PREVENTION_MODES, mode)) return PREVENTION_MODES[mode];
  throw new BinanceError(-1130, "Data sent for parameter 'selfTradePreventionMode' is not valid.");
}

/** Some clients send zero for an order that is not an iceberg, in any spelling: Python and Java print it as `0E-8`. */
export function displayOf(icebergQty: string | undefined): { readonly displayQuantity?: string } {
  return icebergQty === undefined || Number(icebergQty) === 0 ? {} : { displayQuantity: icebergQty };
}

function timeInForceOf({ timeInForce }: Parameters): 'GTC' | 'IOC' | 'FOK' | undefined {
  if (timeInForce === undefined) return undefined;
  if (timeInForce === 'GTC' || timeInForce === 'IOC' || timeInForce === 'FOK') return timeInForce;
  throw new BinanceError(-1115, 'Invalid timeInForce.');
}
