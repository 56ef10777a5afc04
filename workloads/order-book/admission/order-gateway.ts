import { CodedError, serviceErrors } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Command, PlaceCommand } from '../exchange/command.ts';
import type { Outcome } from '../exchange/exchange.ts';
import type { Order } from '../exchange/order.ts';
import { createPlacement } from '../exchange/placement.ts';
import type { Trade } from '../exchange/trade.ts';
import type { RejectionName } from '../rejections.ts';
import type { Admission } from './admission.ts';
import {
  type OcoBody,
  type OrderRequest,
  parseClientOrderId,
  parseOco,
  parsePrice,
  parseQuantity,
  parseTerms,
  type ReplaceBody,
} from './order-request.ts';
import { marketOf, ownOrder, rejectionError } from './rejections.ts';

/** An accepted command. `trades` are those of the order itself: from this command, or for a retry all that the book retains. */
export interface Accepted {
  readonly order: Order;
  readonly trades: readonly Trade[];
  /** The client order id was there already, with the same terms: nothing was done. */
  readonly repeated: boolean;
}

/**
 * Order entry for the protocols that speak decimal text: turns their words into commands, and answers with objects. Each method resolves
 * when the command is durable, and rejects with the coded error for the client.
 */
export interface OrderGateway {
  /** Throws what is wrong with the order by itself, as `place` would, and places nothing. */
  check(account: string, body: OrderRequest): void;
  place(account: string, body: OrderRequest): Promise<Accepted>;
  /** Both orders of an OCO, or none. */
  placeOco(account: string, body: OcoBody): Promise<{ readonly stop: Accepted; readonly limit: Accepted }>;
  replace(account: string, orderId: number, body: ReplaceBody): Promise<Accepted>;
  cancel(account: string, orderId: number): Promise<Accepted>;
}

export function createOrderGateway(admission: Admission): OrderGateway {
  const { clock, exchange } = admission.options;
  const submit = submitter(admission);
  const order = createPlacement();
  const limit = createPlacement();
  /** The command of the order; `order` is filled with it. */
  const commandOf = (account: string, body: OrderRequest): PlaceCommand => {
    const { symbol } = body;
    const timeMs = clock.now();
    const terms = parseTerms(body, marketOf(exchange, symbol), timeMs);
    const clientOrderId = parseClientOrderId(body.clientOrderId);
    const command = { kind: 'place', timeMs, account, symbol, ...terms, clientOrderId } as const;
    exchange.fill(order, command);
    return command;
  };
  return {
    check: (account, body) => {
      commandOf(account, body);
      throwRejection(admission.faultOf(order));
    },
    place: async (account, body) => {
      const command = commandOf(account, body);
      throwRejection(admission.rejectionOf(order, 0));
      return single(await submit(command));
    },
    placeOco: async (account, body) => {
      const { symbol } = body;
      const timeMs = clock.now();
      const legs = parseOco(body, marketOf(exchange, symbol), timeMs);
      const command = { kind: 'oco', timeMs, account, symbol, ...legs } as const;
      exchange.fillOco(order, limit, command);
      throwRejection(admission.rejectionOfOco(order, limit));
      return oco(await submit(command));
    },
    replace: async (account, orderId, { price, quantity }) => {
      if (price === undefined && quantity === undefined) {
        throw new CodedError(serviceErrors.invalidRequest, 'Send a new price, a new quantity, or both.');
      }
      const { market } = ownOrder(exchange, account, orderId);
      const command = {
        kind: 'replace',
        timeMs: clock.now(),
        account,
        orderId,
        price: price === undefined ? 0 : parsePrice(price, market),
        quantity: quantity === undefined ? 0 : parseQuantity(quantity, market),
      } as const;
      return single(await submit(command));
    },
    cancel: async (account, orderId) => single(await submit({ kind: 'cancel', timeMs: clock.now(), account, orderId })),
  };
}

function throwRejection(rejection: RejectionName | undefined): void {
  if (rejection !== undefined) throw new CodedError(errors[rejection]);
}

type OrderCommand = Extract<Command, { kind: 'place' | 'oco' | 'replace' | 'cancel' }>;
type Done = Exclude<Outcome, { kind: 'rejected' }>;

/** Sends a command to the sequencer when it may pass now, and counts what came of it. */
function submitter(admission: Admission): (command: OrderCommand) => Promise<Done> {
  const { clock, sequencer, rateLimit, rejection, metrics } = admission.options;
  return async (command) => {
    const held = command.kind === 'cancel' ? undefined : rejection();
    if (held !== undefined) throw held;
    if (admission.limitRate(command.account, 1) === 0) {
      const sentence = `The account may send ${rateLimit.perSecondOf(command.account)} commands per second: send this one again later.`;
      throw new CodedError(errors.rateLimited, sentence);
    }
    const started = clock.monotonic();
    const outcome = await sequencer.submit(command);
    metrics.acknowledgeSeconds.observe((clock.monotonic() - started) / 1_000);
    metrics.commands.inc({ kind: command.kind, result: resultOf(outcome) });
    if (outcome.kind === 'rejected') throw rejectionError(outcome);
    return outcome;
  };
}

function single(outcome: Done): Accepted {
  if (outcome.kind !== 'order') throw new Error(`one order was answered as ${outcome.kind}`);
  return accepted(outcome, outcome.order);
}

function oco(outcome: Done): { readonly stop: Accepted; readonly limit: Accepted } {
  if (outcome.kind !== 'oco') throw new Error(`an OCO was answered as ${outcome.kind}`);
  return { stop: accepted(outcome, outcome.stop), limit: accepted(outcome, outcome.limit) };
}

function accepted(outcome: Extract<Done, { kind: 'order' | 'oco' }>, order: Order): Accepted {
  const { repeated } = outcome;
  const trades = outcome.earlierTrades ?? outcome.trades;
  // Stops that it triggered may have traded too, with others.
  const own = trades.filter(({ makerId, takerId }) => makerId === order.id || takerId === order.id);
  return { order, trades: own, repeated };
}

function resultOf(outcome: Outcome): string {
  if (outcome.kind === 'order' || outcome.kind === 'oco') return outcome.repeated ? 'repeated' : 'accepted';
  return outcome.kind === 'rejected' ? 'rejected' : 'configured';
}
