import type { CodedError, RateLimit } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Exchange } from '../exchange/exchange.ts';
import { type Placement, termsRejection } from '../exchange/placement.ts';
import { hasId } from '../exchange/storage/client-ids.ts';
import { mayRest } from '../exchange/terms.ts';
import type { Sequencer } from '../log/sequencer.ts';
import type { BookMetrics } from '../metrics.ts';
import type { RejectionName } from '../rejections.ts';
import { WorkLimits } from './work-limits.ts';

export interface AdmissionOptions {
  readonly clock: Clock;
  readonly exchange: Exchange;
  readonly sequencer: Sequencer;
  /** Symbols that accept new orders. Orders in the journal's other symbols can still be read and canceled. */
  readonly listed: ReadonlySet<string>;
  readonly rateLimit: RateLimit;
  /** Maximum number of open orders across all accounts and symbols, which bounds the memory of the process. */
  readonly maxOpenOrders: number;
  /** Returns the error that currently rejects all commands that could trade, or undefined if they are accepted. */
  readonly rejection: () => CodedError | undefined;
  readonly metrics: BookMetrics;
  /** An account that may place no order. */
  readonly reservedAccount?: string | undefined;
}

/**
 * Decides which client commands are passed to the sequencer. Every protocol converts its requests to a Placement and
 * checks it here, so the same rules apply to all of them. Checking an order allocates no memory.
 */
export class Admission {
  readonly options: AdmissionOptions;
  /** Limits the matching work that open orders can cause. Every admitted order or amendment must reserve its share. */
  readonly work: WorkLimits;
  /** Indexed by symbol number: 1 if the symbol accepts new orders. */
  private trading = new Uint8Array(0);

  constructor(options: AdmissionOptions) {
    this.options = options;
    this.work = new WorkLimits(options.exchange);
  }

  /**
   * Returns the reason to reject the order, or undefined if it is admitted. `ahead` is the number of orders that may
   * rest and will be submitted before this one, but have not reached the sequencer yet. Checks that depend on resting
   * orders are left to the exchange, which runs them when it applies the command.
   */
  rejectionOf(order: Placement, ahead: number): RejectionName | undefined {
    return this.validationRejectionOf(order) ?? this.capacityRejection(order, ahead);
  }

  /** Returns the reason why the order itself is invalid, regardless of how full the order book is. */
  validationRejectionOf(order: Placement): RejectionName | undefined {
    const fault = termsRejection(order) ?? this.work.validationRejectionOf(order);
    if (fault !== undefined) return fault;
    const { exchange, reservedAccount } = this.options;
    if (reservedAccount !== undefined && exchange.orders.accounts.name(order.account) === reservedAccount)
      return 'accountBlocked';
    if (this.acceptsOrders(order.market)) return undefined;
    // An order for a symbol that never existed cannot be a retry, whatever its client ID.
    const hasExisted = order.market < exchange.markets.size;
    return hasExisted && this.isKnown(order) ? undefined : 'unknownSymbol';
  }

  /**
   * Returns the reason to reject the two orders of a one-cancels-other (OCO) pair, or undefined if they are admitted.
   * The symbol and capacity checks use the stop order for both: on a retry, the limit order may be unknown if the order
   * book had rejected the stop.
   */
  rejectionOfOco(stop: Placement, limit: Placement): RejectionName | undefined {
    return termsRejection(limit) ?? this.work.validationRejectionOf(limit) ?? this.rejectionOf(stop, 1);
  }

  /** Returns whether the symbol with this number accepts new orders. */
  acceptsOrders(market: number): boolean {
    const { exchange, listed } = this.options;
    if (this.trading.length !== exchange.markets.size) {
      this.trading = Uint8Array.from(exchange.markets.values(), ({ config }) => (listed.has(config.name) ? 1 : 0));
    }
    return this.trading[market] === 1;
  }

  /** Applies the account's rate limit to `count` commands, and returns how many of them are allowed. */
  limitRate(account: string, count: number): number {
    const { rateLimit, metrics } = this.options;
    const granted = count === 0 ? 0 : rateLimit.take(account, count);
    if (granted < count) metrics.rateLimited.inc(count - granted);
    return granted;
  }

  /**
   * Enforces `maxOpenOrders`, and the limit on the client order IDs that are kept for retries. Each pending command is
   * counted, because it may become an open order.
   */
  private capacityRejection(order: Placement, ahead: number): RejectionName | undefined {
    const { clock, exchange, sequencer, maxOpenOrders } = this.options;
    if (exchange.orders.evictedIds.isFull(clock) && hasId(order.clientId) && !this.isKnown(order)) return 'overloaded';
    if (exchange.orders.open + sequencer.pending + ahead < maxOpenOrders) return undefined;
    return mayRest(order.terms, order.stopPrice) && !this.isKnown(order) ? 'bookFull' : undefined;
  }

  /**
   * Returns whether the order's client ID is already known. A retry places nothing, so it is admitted even if the order
   * book is full or the symbol was removed from the symbols file.
   */
  private isKnown({ account, clientId }: Placement): boolean {
    return this.options.exchange.orders.clientIds.find(account, clientId) !== 0;
  }
}
