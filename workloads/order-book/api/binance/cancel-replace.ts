import { codedErrorOf } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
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

/**
 * Cancels an order and places another: two commands, one after the other, as at Binance. What is wrong with the new order by itself is
 * said before anything is cancelled. A replacement that keeps its place in time is `PATCH /v1/orders/{id}`.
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
      const cancel = await half(async () => {
        const { id } = findOrder(exchange, symbols, account, target, -2011);
        return cancelledView(exchange, (await gateway.cancel(account, id)).order);
      });
      if (cancel.result === 'FAILURE' && !mayFail) throw failed(cancel, NOT_ATTEMPTED);
      const placed = await half(async () => {
        const { order, trades } = await gateway.place(account, body);
        return placedView(order, trades, detail);
      });
      if (cancel.result === 'FAILURE' || placed.result === 'FAILURE') throw failed(cancel, placed);
      return answer(cancel, placed);
    },
  );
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
