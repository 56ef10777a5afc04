import { isDeepStrictEqual } from 'node:util';
import { codedErrorOf } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import { type PlaceBody, parseTerms } from '../../admission/order-request.ts';
import { rejectionError } from '../../admission/rejections.ts';
import { isNotLeader } from '../../errors.ts';
import { NO_EXTRA, type Terms } from '../../exchange/command.ts';
import type { Order } from '../../exchange/order.ts';
import { accountOf } from '../streams/account.ts';
import {
  type BinanceOrdersOptions,
  cancelledView,
  detailOf,
  findOrder,
  OPTIONAL,
  placeBody,
  REQUIRED,
} from './orders.ts';
import { about, type Parameters, parametersOf, required } from './parameters.ts';
import { BinanceError, binanceRejectionOf } from './rejections.ts';
import { placedView } from './views.ts';

/** The outcome of one half of the request: the cancel or the new order. */
interface OperationResult {
  readonly result: 'SUCCESS' | 'FAILURE' | 'NOT_ATTEMPTED';
  readonly response: object | null;
}

const NOT_ATTEMPTED: OperationResult = { result: 'NOT_ATTEMPTED', response: null };
const OUTCOME_UNKNOWN = -1007;
const NOT_AMENDABLE =
  'A replacement with the same client order ID can change only the price and quantity of a resting order that is not in a list. Send a different newClientOrderId.';

/**
 * Adds the route that cancels an order and places another, as two consecutive commands, like Binance. The new order is
 * validated before anything is canceled. To keep time priority, clients use `PATCH /v1/orders/{id}` instead. A
 * replacement that reuses the client order ID is an amendment; see `amend`.
 */
export function addCancelReplace(app: FastifyInstance, options: BinanceOrdersOptions): void {
  const { gateway, exchange, symbols, secured } = options;
  const names = ['cancelOrderId', 'cancelOrigClientOrderId'] as const;
  app.post(
    '/order/cancelReplace',
    about('cancel an order and place a new one', [...REQUIRED, 'cancelReplaceMode'], [...OPTIONAL, ...names]),
    async (request) => {
      const parameters = parametersOf(request);
      const account = accountOf(request, secured, 'x-mbx-apikey');
      const mayFail = modeOf(parameters);
      const body = placeBody(parameters, symbols);
      const detail = detailOf(parameters);
      gateway.check(account, body);
      const { cancelOrderId, cancelOrigClientOrderId } = parameters;
      const target = {
        symbol: parameters.symbol,
        orderId: cancelOrderId,
        origClientOrderId: cancelOrigClientOrderId,
      };
      const reused =
        body.clientOrderId === undefined ? undefined : exchange.orders.byClientId(account, body.clientOrderId);
      const old = reused && findIfAny(() => findOrder(exchange, symbols, account, target, -2011));
      if (old?.status === 'open' && reused?.id === old.id) return amend(options, old, body, detail);
      // The order book would treat a new order that reuses a closed order's client order ID as a retry, which would
      // leave the client without an open order.
      if (old?.status === 'open' && reused?.status !== 'open')
        throw failed(NOT_ATTEMPTED, await runOperation(rejectDuplicate));
      const cancel = await runFirstOperation(async () => {
        const { id } = findOrder(exchange, symbols, account, target, -2011);
        return cancelledView(exchange, (await gateway.cancel(account, id)).order);
      });
      if (cancel.result === 'FAILURE' && !mayFail) throw failed(cancel, NOT_ATTEMPTED);
      const placed = await runOperation(async () => {
        if (old !== undefined && reused?.id === old.id) return rejectDuplicate();
        const { order, trades } = await gateway.place(account, body);
        return placedView(order, trades, detail);
      });
      if (cancel.result === 'FAILURE' || placed.result === 'FAILURE') throw failed(cancel, placed);
      return combinedResponse(cancel, placed);
    },
  );
}

/**
 * Replaces an open order by one with the same client order ID. A client order ID names one order for as long as the book remembers it, so
 * the order is amended in one command and keeps its order ID. On failure it stays as it was.
 */
async function amend(
  { gateway, exchange }: BinanceOrdersOptions,
  old: Order,
  body: PlaceBody,
  detail: string,
): Promise<object> {
  const { account, id, market, filled } = old;
  const placed = await runFirstOperation(async () => {
    const terms = parseTerms(body, market, 0);
    if (!canAmend(old, terms)) throw new BinanceError(-2010, NOT_AMENDABLE);
    // The request specifies the open quantity, but the quantity of an amendment includes the filled part.
    const change = { price: market.tick.format(terms.price), quantity: market.lot.format(filled + terms.quantity) };
    const { order, trades } = await gateway.replace(account, id, change);
    return placedView(order, trades, detail);
  });
  if (placed.result === 'FAILURE') throw failed(NOT_ATTEMPTED, placed);
  return combinedResponse(
    { result: 'SUCCESS', response: cancelledView(exchange, { ...old, status: 'cancelled' }) },
    placed,
  );
}

/**
 * Whether `old` can be amended in place: `terms` changes only its price and quantity, and it is neither an untriggered
 * stop nor linked to an order that a cancel would also remove.
 */
function canAmend(old: Order, terms: Terms): boolean {
  const fixed = ({ side, type, timeInForce, postOnly, extra = NO_EXTRA }: Terms): readonly unknown[] => {
    const { stopPrice, displayQuantity, selfTrade, expiresMs } = extra;
    return [side, type, timeInForce, postOnly, stopPrice, displayQuantity, selfTrade, expiresMs];
  };
  const { id, market } = old;
  return isDeepStrictEqual(fixed(old), fixed(terms)) && !market.isWaiting(id) && market.partnerOf(id) === 0;
}

/**
 * Returns the order that `find` returns, or undefined if it throws. The cancel step repeats the lookup and reports the
 * error.
 */
function findIfAny(find: () => Order): Order | undefined {
  try {
    return find();
  } catch {
    return undefined;
  }
}

async function rejectDuplicate(): Promise<never> {
  throw rejectionError({ kind: 'rejected', rejection: 'duplicateClientOrderId' });
}

/** Returns whether the new order is placed even if the cancel fails. */
function modeOf(parameters: Parameters): boolean {
  const mode = required(parameters, 'cancelReplaceMode');
  if (mode !== 'STOP_ON_FAILURE' && mode !== 'ALLOW_FAILURE') {
    throw new BinanceError(-1130, "Data sent for parameter 'cancelReplaceMode' is not valid.");
  }
  return mode === 'ALLOW_FAILURE';
}

/** Like `runOperation`, but throws SLUICE_NOT_LEADER: the request has had no effect yet, so it can be forwarded. */
function runFirstOperation(run: () => Promise<object>): Promise<OperationResult> {
  return runOperation(run, isNotLeader);
}

async function runOperation(
  run: () => Promise<object>,
  failsRequest?: (error: unknown) => boolean,
): Promise<OperationResult> {
  try {
    return { result: 'SUCCESS', response: await run() };
  } catch (error) {
    if (failsRequest?.(error)) throw error;
    const { body } = binanceRejectionOf(error instanceof BinanceError ? error : codedErrorOf(error));
    // The command may have been executed, so report an unknown outcome for the whole request instead of a failure.
    if (body.code === OUTCOME_UNKNOWN) throw error;
    return { result: 'FAILURE', response: body };
  }
}

function combinedResponse(cancel: OperationResult, placed: OperationResult): object {
  return {
    cancelResult: cancel.result,
    newOrderResult: placed.result,
    cancelResponse: cancel.response,
    newOrderResponse: placed.response,
  };
}

function failed(cancel: OperationResult, placed: OperationResult): BinanceError {
  const data = combinedResponse(cancel, placed);
  if (cancel.result === 'SUCCESS' || placed.result === 'SUCCESS') {
    return new BinanceError(-2021, 'Order cancel-replace partially failed.', { status: 409, data });
  }
  return new BinanceError(-2022, 'Order cancel-replace failed.', { data });
}
