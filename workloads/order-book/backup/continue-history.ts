import type { Exchange } from '../exchange/exchange.ts';
import type { ReplacedState } from './replaced-state.ts';
import { blockFundedAccounts, cancelOrders, keepSafetyStops } from './safety-stops.ts';

/** More commands than a writer can accept in two hours at a million per second. */
const UNARCHIVED_COMMANDS = 10_000_000_000;
/** More commands than a writer accepts in a millisecond, on average over hours. */
const COMMANDS_PER_MS = 100;

/** What is known about the end of the history that an order book continues. */
export interface Ending {
  /** The newest state of that history, if the order book returns to an earlier one. */
  readonly latest?: ReplacedState | undefined;
  /** The newest states of the histories that have continued it before, oldest first. */
  readonly successors?: readonly ReplacedState[];
  /** Whether any of these histories has withdrawals that cannot be read. */
  readonly isUnchecked?: boolean;
  /** Absent only if the writer stopped in an orderly way, after a command that the backups hold. */
  readonly unarchived?: Unarchived | undefined;
}

/** Bounds the IDs that were issued, but are not in any readable state. */
export interface Unarchived {
  /** A command that is known to have been accepted. */
  readonly floor?: number;
  /** The number of earlier promotions from the history. Each has used its own range of IDs. */
  readonly promotions?: number;
  /** How long ago the history was last heard of. A book that continued it meanwhile may have left no trace. */
  readonly silentMs?: number;
}

/**
 * Prepares `exchange` to accept commands as a new history. Every restore, promotion and accepted data loss uses this
 * function. No order ID, trade ID or trade number is issued again, no safety stop is lifted, and the orders of accounts
 * with cancel on disconnect are canceled. The writer claims the new history before it accepts a command.
 */
export function continueHistory(exchange: Exchange, ending: Ending): void {
  const { latest, successors = [], isUnchecked = false, unarchived } = ending;
  const toSequence = exchange.sequence;
  if (latest !== undefined) continueIdsAfter(exchange, latest);
  const undone = latest === undefined ? successors : [latest, ...successors];
  for (const state of undone) keepSafetyStops(exchange, state);
  if (isUnchecked) blockFundedAccounts(exchange);
  for (const account of [...exchange.armed, ...undone.flatMap(({ armed }) => armed)]) cancelOrders(exchange, account);
  exchange.armed.clear();
  if (unarchived !== undefined) {
    const floor = Math.max(unarchived.floor ?? 0, ...successors.map(({ sequence }) => sequence));
    const sequence = skippedSequence(exchange.sequence, { ...unarchived, floor });
    exchange.skipTrades(sequence - exchange.sequence);
    exchange.sequence = sequence;
    exchange.tradeIdFloor = sequence;
  }
  if (exchange.sequence > toSequence) exchange.lastRestore = { sequence: exchange.sequence, toSequence };
}

/** Returns the sequence number to which `continueHistory` moves an order book at `sequence`. */
export function skippedSequence(sequence: number, { floor = 0, promotions = 0, silentMs = 0 }: Unarchived): number {
  const known = Math.max(sequence + promotions * UNARCHIVED_COMMANDS, floor);
  return known + UNARCHIVED_COMMANDS + Math.ceil(Math.max(0, silentMs)) * COMMANDS_PER_MS;
}

function continueIdsAfter(exchange: Exchange, latest: ReplacedState): void {
  for (const { config, tradeSequence } of latest.markets) {
    const market = exchange.markets.get(config.name) ?? exchange.addMarket(config);
    market.skipTradesThrough(tradeSequence);
  }
  exchange.tradeNumber = Math.max(exchange.tradeNumber, latest.tradeNumber);
  exchange.tradeIdFloor = Math.max(exchange.tradeIdFloor, latest.tradeIdFloor);
  // The restore is assigned the next sequence number, which identifies it.
  exchange.sequence = Math.max(latest.sequence, exchange.sequence) + 1;
}
