import type { FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import { CLIENT_ORDER_ID } from '../../admission/order-request.ts';
import type { Market } from '../../exchange/market.ts';
import { BinanceError } from './rejections.ts';
import type { BinanceSymbols } from './symbols.ts';

export type Parameters = Readonly<Record<string, string | undefined>>;

/** Binance parameters that the book does not implement. Ignoring one would place a different order than the client requested. */
const UNSUPPORTED_ORDER_TERMS =
  /^(quoteOrderQty|(above|below|stop)?trailingDelta|(above|below)?peg(PriceType|OffsetType|OffsetValue))$/i;

/** Whether the parameter would change the effect of this request at Binance and cannot be honored here. */
function isUnsupported({ method, routeOptions }: FastifyRequest, name: string): boolean {
  if (name.toLowerCase() !== 'cancelrestrictions') return method === 'POST' && UNSUPPORTED_ORDER_TERMS.test(name);
  return method === 'DELETE' || routeOptions.url?.endsWith('/cancelReplace') === true;
}

/**
 * Reads the parameters from the query and the form body; the query wins when both have one. Unknown parameters are ignored. Throws -1020
 * for an unsupported parameter that has a value.
 */
export function parametersOf(request: FastifyRequest): Parameters {
  const { query, body } = request;
  const parameters: Record<string, string | undefined> = Object.create(null);
  for (const source of [body, query]) {
    if (typeof source !== 'object' || source === null) continue;
    for (const [name, value] of Object.entries(source)) {
      if (typeof value !== 'string') throw new BinanceError(-1101, 'Duplicate values for a parameter detected.');
      if (value !== '' && isUnsupported(request, name)) {
        throw new BinanceError(-1020, `Parameter '${name}' is not supported.`);
      }
      parameters[name] = value;
    }
  }
  return parameters;
}

/** Throws -1102 when it is missing or empty. */
export function required(parameters: Parameters, name: string): string {
  const value = parameters[name];
  if (value !== undefined && value !== '') return value;
  throw new BinanceError(-1102, `Mandatory parameter '${name}' was not sent, was empty/null, or malformed.`);
}

/** Throws -1121 when there is no such symbol. */
export function symbolOf(symbols: BinanceSymbols, name: string): Market {
  const market = symbols.find(name);
  if (market === undefined) throw new BinanceError(-1121, 'Invalid symbol.');
  return market;
}

/** A number of rows, 1 … `max`; Binance gives `max` to who asks for more. Throws -1130 when it is none. */
export function limitOf({ limit }: Parameters, max: number, fallback: number): number {
  if (limit === undefined) return fallback;
  if (/^[1-9]\d{0,8}$/.test(limit)) return Math.min(max, Number(limit));
  throw new BinanceError(-1130, "Data sent for parameter 'limit' is not valid.");
}

const described = (description: string) => Type.String({ description, minLength: 1 });
const oneOf = (description: string, values: readonly string[]) =>
  Type.Unsafe<string>({ type: 'string', description, enum: values });
const amount = (description: string) => Type.String({ description, pattern: '^(0|[1-9]\\d*)(\\.\\d+)?$' });
const orderId = (description: string) => Type.String({ description, pattern: '^[1-9]\\d{0,14}$' });
const clientId = (description: string) => Type.String({ description, pattern: CLIENT_ORDER_ID.source });

/** Parameters by their names, for the API description; they are checked one by one, each with its own number. */
const PARAMETERS = {
  symbol: described('Such as BTCEUR.'),
  symbols: described('A JSON list of symbols.'),
  limit: described('How many at most.'),
  side: oneOf('What the order does.', ['BUY', 'SELL']),
  type: oneOf('What it is.', ['LIMIT', 'LIMIT_MAKER', 'MARKET', 'STOP_LOSS', 'STOP_LOSS_LIMIT']),
  timeInForce: oneOf('How long it rests.', ['GTC', 'IOC', 'FOK']),
  quantity: amount('A multiple of the step of the symbol.'),
  price: amount('Limit, a multiple of the tick of the symbol.'),
  stopPrice: amount('The price that lets a STOP_LOSS enter.'),
  icebergQty: amount('How much of the order is shown at a time.'),
  newClientOrderId: clientId('Your own id: sent again with the same terms, nothing is placed twice.'),
  selfTradePreventionMode: oneOf('What happens when it meets another of the account.', [
    'NONE',
    'EXPIRE_TAKER',
    'EXPIRE_MAKER',
    'EXPIRE_BOTH',
    'DECREMENT',
  ]),
  newOrderRespType: oneOf('How much the answer says.', ['ACK', 'RESULT', 'FULL']),
  orderId: orderId('Id that the book gave.'),
  origClientOrderId: clientId('Id that you gave.'),
  cancelReplaceMode: oneOf('STOP_ON_FAILURE: nothing is placed when the cancel fails; ALLOW_FAILURE: it is.', [
    'STOP_ON_FAILURE',
    'ALLOW_FAILURE',
  ]),
  cancelOrderId: orderId('Id of the order to cancel.'),
  cancelOrigClientOrderId: clientId('Id that you gave to the order to cancel.'),
  orderListId: orderId('Id of the list.'),
  listClientOrderId: described('Given back in the answer.'),
  aboveType: described(
    'Of the order with the higher price: LIMIT_MAKER of a sell, STOP_LOSS or STOP_LOSS_LIMIT of a buy.',
  ),
  abovePrice: amount('Limit of that order.'),
  aboveStopPrice: amount('The price that lets it enter.'),
  aboveTimeInForce: described('GTC, of a STOP_LOSS_LIMIT.'),
  aboveIcebergQty: amount('How much of a LIMIT_MAKER is shown at a time.'),
  aboveClientOrderId: clientId('Your own id of that order.'),
  belowType: described(
    'Of the order with the lower price: STOP_LOSS or STOP_LOSS_LIMIT of a sell, LIMIT_MAKER of a buy.',
  ),
  belowPrice: amount('Limit of that order.'),
  belowStopPrice: amount('The price that lets it enter.'),
  belowTimeInForce: described('GTC, of a STOP_LOSS_LIMIT.'),
  belowIcebergQty: amount('How much of a LIMIT_MAKER is shown at a time.'),
  belowClientOrderId: clientId('Your own id of that order.'),
  limitClientOrderId: clientId('Your own id of the limit.'),
  limitIcebergQty: amount('How much of the limit is shown at a time.'),
  stopClientOrderId: clientId('Your own id of the stop.'),
  stopLimitPrice: amount('Limit of the stop; without one it is a market order.'),
  stopLimitTimeInForce: described('GTC, of a stop with a limit.'),
} as const;

type ParameterName = keyof typeof PARAMETERS;

/** Options of a route with what the API description says of it: which parameters must be there, and which may. */
export function about(
  summary: string,
  required: readonly ParameterName[] = [],
  optional: readonly ParameterName[] = [],
) {
  const query = Object.fromEntries([...required, ...optional].map((name) => [name, PARAMETERS[name]]));
  return { schema: { summary: `Binance-shaped: ${summary}` }, config: { query, required } };
}
