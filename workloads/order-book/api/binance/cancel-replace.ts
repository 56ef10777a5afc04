import { isDeepStrictEqual } from 'node:util';
import { codedErrorOf } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import { type PlaceBody, parseTerms } from '../../admission/order-request.ts';
import { rejectionError } from '../../admission/rejections.ts';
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

/** What came of one half. */
interface Half {
  readonly result: 'SUCCESS' | 'FAILURE' | 'NOT_ATTEMPTED';
  readonly response: object | null;
}

const NOT_ATTEMPTED: Half = { result: 'NOT_ATTEMPTED', response: null };
const OUTCOME_UNKNOWN = -1007;
const NOT_AMENDABLE =
  'A replacement with the same client order ID can change only the price and quantity of a resting order that is not in a list. Send a different newClientOrderId.';

/**
 * Cancels an order and places another: two commands, one after the other, as at Binance. What is wrong with the new order by itself is
 * said before anything is cancelled. A replacement that keeps its place in time is `PATCH /v1/orders/{id}`. A replacement
 * that reuses the client order ID is an amendment, see `amend`.
 */
export function addCancelReplace(app: FastifyInstance, options: BinanceOrdersOptions): void {
  const { gateway, exchange, symbols, secured } = options;
  const names = ['cancelOrderId', 'cancelOrigClientOrderId'] as const;
  app.post(
    '/order/cancelReplace',
    about('cancel an order and place another', [...REQUIRED, 'cancelReplaceMode'], [...OPTIONAL, ...names]),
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
      // The book would take the new order for a retry of the closed one, and the client would be left without an order.
      if (old?.status === 'open' && reused?.status !== 'open') throw failed(NOT_ATTEMPTED, await half(rejectDuplicate));
      const cancel = await half(async () => {
        const { id } = findOrder(exchange, symbols, account, target, -2011);
        return cancelledView(exchange, (await gateway.cancel(account, id)).order);
      });
      if (cancel.result === 'FAILURE' && !mayFail) throw failed(cancel, NOT_ATTEMPTED);
      const placed = await half(async () => {
        if (old !== undefined && reused?.id === old.id) return rejectDuplicate();
        const { order, trades } = await gateway.place(account, body);
        return placedView(order, trades, detail);
      });
      if (cancel.result === 'FAILURE' || placed.result === 'FAILURE') throw failed(cancel, placed);
      return answer(cancel, placed);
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
  const placed = await half(async () => {
    const terms = parseTerms(body, market, 0);
    if (!canAmend(old, terms)) throw new BinanceError(-2010, NOT_AMENDABLE);
    // The requested quantity is what shall be open, and the quantity of an amendment includes what is filled.
    const change = { price: market.tick.format(terms.price), quantity: market.lot.format(filled + terms.quantity) };
    const { order, trades } = await gateway.replace(account, id, change);
    return placedView(order, trades, detail);
  });
  if (placed.result === 'FAILURE') throw failed(NOT_ATTEMPTED, placed);
  return answer({ result: 'SUCCESS', response: cancelledView(exchange, { ...old, status: 'cancelled' }) }, placed);
}

/** Whether the new terms differ in price and quantity only, and the order is in the book without a partner that a cancel would remove. */
function canAmend(old: Order, terms: Terms): boolean {
  const fixed = ({ side, type, timeInForce, postOnly, extra = NO_EXTRA }: Terms): readonly unknown[] => {
    const { stopPrice, displayQuantity, selfTrade, expiresMs } = extra;
    return [side, type, timeInForce, postOnly, stopPrice, displayQuantity, selfTrade, expiresMs];
  };
  const { id, market } = old;
  return isDeepStrictEqual(fixed(old), fixed(terms)) && !market.isWaiting(id) && market.partnerOf(id) === 0;
}

/** The order, or undefined when the lookup fails. The cancel repeats the lookup and reports the error. */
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

/** Whether the new order is placed also when the cancel fails. */
function modeOf(parameters: Parameters): boolean {
  const mode = required(parameters, 'cancelReplaceMode');
  if (mode !== 'STOP_ON_FAILURE' && mode !== 'ALLOW_FAILURE') {
    throw new BinanceError(-1130, "Data sent for parameter 'cancelReplaceMode' is not valid.");
  }
  return mode === 'ALLOW_FAILURE';
}

async function half(run: () => Promise<object>): Promise<Half> {
  try {
    return { result: 'SUCCESS', response: await run() };
  } catch (error) {
    const { body } = binanceRejectionOf(error instanceof BinanceError ? error : codedErrorOf(error));
    // It may have been done: that is no failure, and the whole request says so.
    if (body.code === OUTCOME_UNKNOWN) throw error;
    return { result: 'FAILURE', response: body };
  }
}

function answer(cancel: Half, placed: Half): object {
  return {
    cancelResult: cancel.result,
    newOrderResult: placed.result,
    cancelResponse: cancel.response,
    newOrderResponse: placed.response,
  };
}

function failed(cancel: Half, placed: Half): BinanceError {
  const data = answer(cancel, placed);
  if (cancel.result === 'SUCCESS' || placed.result === 'SUCCESS') {
    return new BinanceError(-2021, 'Order cancel-replace partially failed.', { status: 409, data });
  }
  return new BinanceError(-2022, 'Order cancel-replace failed.', { data });
}
