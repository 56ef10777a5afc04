import { CodedError, serviceErrors } from '@sluice/kit';
import { countWith, observeWith } from '@sluice/runtime/telemetry';
import { errors } from '../errors.ts';
import type { Command, PlaceCommand } from '../exchange/command.ts';
import type { Executed, Outcome } from '../exchange/exchange.ts';
import type { Market } from '../exchange/market.ts';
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
import type { Releases } from './work-limits.ts';

/**
 * The result of an accepted command. `trades` holds the order's own trades from this command. For a retry, it holds all
 * trades of the order that the order book still retains.
 */
export interface Accepted {
  readonly order: Order;
  readonly trades: readonly Trade[];
  /**
   * The order's filled quantity and traded value before the first trade that belongs in `trades`. Set only if `trades`
   * may be incomplete.
   */
  readonly before?: Executed;
  /** True for a retry: an order with the same client order ID and terms already existed, and nothing changed. */
  readonly repeated: boolean;
}

/**
 * Order entry for the protocols that use decimal strings. It converts their requests to commands and returns the
 * results as objects. Each asynchronous method resolves when the command is durable, or rejects with the coded error
 * for the client.
 */
export interface OrderGateway {
  /** Validates the order as `place` would and throws if the order itself is invalid. Places nothing. */
  check(account: string, body: OrderRequest): void;
  place(account: string, body: OrderRequest): Promise<Accepted>;
  /** Places both orders of an OCO, or neither. */
  placeOco(account: string, body: OcoBody): Promise<{ readonly stop: Accepted; readonly limit: Accepted }>;
  replace(account: string, orderId: number, body: ReplaceBody): Promise<Accepted>;
  cancel(account: string, orderId: number): Promise<Accepted>;
  /** Like `cancel`, but an open order is canceled without counting toward the account's rate limit. */
  cancelDespiteRateLimit(account: string, orderId: number): Promise<Accepted>;
}

export function createOrderGateway(admission: Admission): OrderGateway {
  const { work } = admission;
  const { clock, exchange, listed } = admission.options;
  const submit = submitter(admission);
  const order = createPlacement();
  const limit = createPlacement();
  /** A leader lists its symbols only once it may accept commands. Until then, they are not unknown, but unavailable. */
  const marketFor = (symbol: string): Market => {
    if (exchange.markets.has(symbol) || !listed.has(symbol)) return marketOf(exchange, symbol);
    const message = `The order was rejected because the order book has not started trading ${symbol} yet. Retry later.`;
    throw new CodedError(errors.stopping, message);
  };
  /** Parses the request into a command, and copies its terms into `order`, the reused object that admission checks. */
  const commandOf = (account: string, body: OrderRequest): PlaceCommand => {
    const { symbol } = body;
    const timeMs = clock.now();
    const terms = parseTerms(body, marketFor(symbol), timeMs);
    const clientOrderId = parseClientOrderId(body.clientOrderId);
    const command = { kind: 'place', timeMs, account, symbol, ...terms, clientOrderId } as const;
    exchange.fill(order, command);
    return command;
  };
  return {
    check: (account, body) => {
      commandOf(account, body);
      throwRejection(admission.validationRejectionOf(order));
    },
    place: async (account, body) => {
      const command = commandOf(account, body);
      const releases: Releases = [];
      throwRejection(admission.rejectionOf(order, 0) ?? work.reserveOrder(account, order, releases));
      return single(await submit(command, releases));
    },
    placeOco: async (account, body) => {
      const { symbol } = body;
      const timeMs = clock.now();
      const legs = parseOco(body, marketFor(symbol), timeMs);
      const command = { kind: 'oco', timeMs, account, symbol, ...legs } as const;
      exchange.fillOco(order, limit, command);
      const releases: Releases = [];
      // Only the limit order of an OCO pair reserves matching work, because the stop order is neither an iceberg nor
      // fill-or-kill.
      throwRejection(admission.rejectionOfOco(order, limit) ?? work.reserveOrder(account, limit, releases));
      return oco(await submit(command, releases));
    },
    replace: async (account, orderId, { price, quantity }) => {
      if (price === undefined && quantity === undefined) {
        throw new CodedError(
          serviceErrors.invalidRequest,
          'To amend an order, specify a new price, a new quantity, or both.',
        );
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
      const releases: Releases = [];
      throwRejection(work.reserveAmendment(account, orderId, command.quantity, releases));
      return single(await submit(command, releases));
    },
    cancel: async (account, orderId) => single(await submit({ kind: 'cancel', timeMs: clock.now(), account, orderId })),
    cancelDespiteRateLimit: async (account, orderId) => {
      const isExempt = ownOrder(exchange, account, orderId).status === 'open';
      return single(await submit({ kind: 'cancel', timeMs: clock.now(), account, orderId }, undefined, isExempt));
    },
  };
}

function throwRejection(rejection: RejectionName | undefined): void {
  if (rejection !== undefined) throw new CodedError(errors[rejection]);
}

type OrderCommand = Extract<Command, { kind: 'place' | 'oco' | 'replace' | 'cancel' }>;
type AppliedOutcome = Exclude<Outcome, { kind: 'rejected' }>;

/**
 * Returns a function that submits a command to the sequencer, unless trading commands are suspended or the account is
 * rate limited, and records the outcome in the metrics.
 */
function submitter(
  admission: Admission,
): (command: OrderCommand, releases?: Releases, isExempt?: boolean) => Promise<AppliedOutcome> {
  const { clock, sequencer, rateLimit, rejection, metrics } = admission.options;
  const observe = observeWith(metrics.acknowledgeSeconds, {});
  const countersOf = (kind: OrderCommand['kind']): Record<Result, () => void> => ({
    accepted: countWith(metrics.commands, { kind, result: 'accepted' }),
    repeated: countWith(metrics.commands, { kind, result: 'repeated' }),
    rejected: countWith(metrics.commands, { kind, result: 'rejected' }),
  });
  const count = {
    place: countersOf('place'),
    oco: countersOf('oco'),
    replace: countersOf('replace'),
    cancel: countersOf('cancel'),
  };
  const submit = async (command: OrderCommand, isExempt = false): Promise<AppliedOutcome> => {
    const suspension = command.kind === 'cancel' ? undefined : rejection();
    if (suspension !== undefined) throw suspension;
    if (!isExempt && admission.limitRate(command.account, 1) === 0) {
      const message = `The account exceeded its rate limit of ${rateLimit.perSecondOf(command.account)} commands per second. Retry the command later.`;
      throw new CodedError(errors.rateLimited, message);
    }
    const started = clock.monotonic();
    const outcome = await sequencer.submit(command);
    observe((clock.monotonic() - started) / 1_000);
    count[command.kind][resultOf(outcome)]();
    if (outcome.kind === 'rejected') throw rejectionError(outcome);
    return outcome;
  };
  return (command, releases, isExempt) => {
    if (releases === undefined || releases.length === 0) return submit(command, isExempt);
    return submit(command, isExempt).finally(() => {
      for (const release of releases) release();
    });
  };
}

function single(outcome: AppliedOutcome): Accepted {
  if (outcome.kind !== 'order') throw new Error(`expected the outcome of a single order, got "${outcome.kind}"`);
  return accepted(outcome, outcome.order);
}

function oco(outcome: AppliedOutcome): { readonly stop: Accepted; readonly limit: Accepted } {
  if (outcome.kind !== 'oco') throw new Error(`expected the outcome of an OCO pair, got "${outcome.kind}"`);
  return { stop: accepted(outcome, outcome.stop), limit: accepted(outcome, outcome.limit) };
}

function accepted(outcome: Extract<AppliedOutcome, { kind: 'order' | 'oco' }>, order: Order): Accepted {
  const { repeated } = outcome;
  const trades = outcome.earlierTrades ?? outcome.trades;
  // Keep only this order's trades. Stop orders that it triggered may have traded with other orders.
  const own = trades.filter(({ makerId, takerId }) => makerId === order.id || takerId === order.id);
  if (!repeated && outcome.omittedTrades === undefined) return { order, trades: own, repeated };
  const before = outcome.kind === 'order' ? outcome.before : undefined;
  return { order, trades: own, repeated, before: before ?? NOTHING_EXECUTED };
}

const NOTHING_EXECUTED: Executed = { filled: 0, traded: 0n };

type Result = 'accepted' | 'repeated' | 'rejected';

function resultOf(outcome: Outcome): Result {
  if (outcome.kind === 'order' || outcome.kind === 'oco') return outcome.repeated ? 'repeated' : 'accepted';
  return 'rejected';
}
