import { isDeepStrictEqual } from 'node:util';
import { codedErrorOf, reportIgnored } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import type { OrderGateway } from '../../admission/order-gateway.ts';
import { type PlaceBody, parseTerms } from '../../admission/order-request.ts';
import { rejectionError } from '../../admission/rejections.ts';
import { isNotLeader } from '../../errors.ts';
import { NO_EXTRA, type Terms } from '../../exchange/command.ts';
import type { Order } from '../../exchange/order.ts';
import type { CommandReply } from '../commands.ts';
import { commandsOf } from '../commands.ts';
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
const RATE_LIMITED = -1015;
const NOT_AMENDABLE =
  'A replacement with the same client order ID can change only the price and quantity of a resting order that is not in a list. Send a different newClientOrderId.';

/**
 * Adds the route that cancels an order and places another, as two consecutive commands, like Binance. The new order is
 * validated before anything is canceled. To keep time priority, clients use `PATCH /v1/orders/{id}` instead. A
 * replacement that reuses the client order ID is an amendment; see `amend`.
 */
export function addCancelReplace(app: FastifyInstance, options: BinanceOrdersOptions): void {
  const { gateway, exchange, symbols, secured } = options;
  const names = ['cancelOrderId', 'cancelOrigClientOrderId', 'orderRateLimitExceededMode'] as const;
  commandsOf(app).post(
    '/order/cancelReplace',
    about('cancel an order and place a new one', [...REQUIRED, 'cancelReplaceMode'], [...OPTIONAL, ...names]),
    async (request, reply) => {
      const parameters = parametersOf(request);
      const account = accountOf(request, secured, 'x-mbx-apikey');
      const mayFail = modeOf(parameters);
      const alwaysCancels = isCancelOnly(parameters, reply);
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
      const cancelTarget = async (): Promise<object> => {
        const { id } = findOrder(exchange, symbols, account, target, -2011);
        const { order } = await (alwaysCancels
          ? gateway.cancelDespiteRateLimit(account, id)
          : gateway.cancel(account, id));
        return cancelledView(exchange, order);
      };
      // Binance responds with 429 only in this combination of modes.
      const failure = (cancel: OperationResult, placed: OperationResult): BinanceError =>
        failed(cancel, placed, alwaysCancels && !mayFail && isRateLimited(placed) ? 429 : undefined);
      if (old?.status === 'open' && reused?.id === old.id) {
        const placed = await amend(gateway, old, body, detail);
        if (placed.result === 'SUCCESS') {
          const response = cancelledView(exchange, { ...old, status: 'cancelled' });
          return combinedResponse({ result: 'SUCCESS', response }, placed);
        }
        throw failure(
          alwaysCancels && isRateLimited(placed) ? await runFirstOperation(cancelTarget) : NOT_ATTEMPTED,
          placed,
        );
      }
      // The order book would treat a new order that reuses a closed order's client order ID as a retry, which would
      // leave the client without an open order.
      if (old?.status === 'open' && reused?.status !== 'open')
        throw failed(NOT_ATTEMPTED, await runOperation(rejectDuplicate));
      const cancel = await runFirstOperation(cancelTarget);
      if (cancel.result === 'FAILURE' && !mayFail) throw failed(cancel, NOT_ATTEMPTED);
      const placed = await runOperation(async () => {
        if (old !== undefined && reused?.id === old.id) return rejectDuplicate();
        const { order, trades } = await gateway.place(account, body);
        return placedView(order, trades, detail);
      });
      if (cancel.result === 'FAILURE' || placed.result === 'FAILURE') throw failure(cancel, placed);
      return combinedResponse(cancel, placed);
    },
  );
}

/**
 * Replaces an open order by one with the same client order ID. A client order ID names one order for as long as the book remembers it, so
 * the order is amended in one command and keeps its order ID. On failure it stays as it was.
 */
function amend(gateway: OrderGateway, old: Order, body: PlaceBody, detail: string): Promise<OperationResult> {
  const { account, id, market, filled } = old;
  return runFirstOperation(async () => {
    const terms = parseTerms(body, market, 0);
    if (!canAmend(old, terms)) throw new BinanceError(-2010, NOT_AMENDABLE);
    // The request specifies the open quantity, but the quantity of an amendment includes the filled part.
    const change = { price: market.tick.format(terms.price), quantity: market.lot.format(filled + terms.quantity) };
    const { order, trades } = await gateway.replace(account, id, change);
    return placedView(order, trades, detail);
  });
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

/** Returns whether the order is canceled even above the rate limit. */
function isCancelOnly({ orderRateLimitExceededMode: mode }: Parameters, reply: CommandReply): boolean {
  if (mode && mode !== 'CANCEL_ONLY' && mode !== 'DO_NOTHING') reportIgnored(reply, 'orderRateLimitExceededMode');
  return mode === 'CANCEL_ONLY';
}

function isRateLimited({ response }: OperationResult): boolean {
  return response !== null && 'code' in response && response.code === RATE_LIMITED;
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

function failed(cancel: OperationResult, placed: OperationResult, status?: number): BinanceError {
  const data = combinedResponse(cancel, placed);
  if (cancel.result === 'SUCCESS' || placed.result === 'SUCCESS') {
    return new BinanceError(-2021, 'Order cancel-replace partially failed.', { status: status ?? 409, data });
  }
  return new BinanceError(-2022, 'Order cancel-replace failed.', { data });
}
