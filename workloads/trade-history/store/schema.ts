import type { Position, TransferEvent } from '@sluice/order-book/streams';

/** The version of the tables. A change to them needs a new version, a migration and a fixture. */
export const FORMAT = 4;

/** A restore in place took the number `sequence`, and returned the book to the state after command `toSequence`. */
export interface Restore {
  readonly sequence: number;
  readonly toSequence: number;
}

/** Why a task cannot continue. */
export interface Stop {
  readonly code: string;
  /** The last command that the source shares with the history, if it contradicts later ones. */
  readonly fork?: number;
}

/** How far one shard has progressed. Its writers lock this row, and update it together with their rows. */
export interface State {
  readonly format: number;
  /** Distinguishes a rebuilt history from its predecessor in the archive. */
  readonly id: string;
  readonly shard: number;
  readonly shards: number;
  /** The position in the account events. `last_command` is null until a source of them has been read. */
  readonly last_command: number | null;
  readonly last_index: number;
  /** The last stored event, which a source must repeat. A history of format 1 knows no fingerprint. */
  readonly last_event: (Position & { readonly timeMs: number; readonly fingerprint?: string }) | null;
  /** Why the next fill may skip trade numbers. */
  readonly skipped: 'missing' | 'undone' | null;
  readonly as_of_ms: number;
  readonly max_lag_ms: number;
  /** The backup history that was read last. */
  readonly backup_uid: string | null;
  /** The number of the last trade whose fills are stored. */
  readonly last_fill_trade: number;
  readonly last_order: number;
  /** The last trade in the trades and candles. The trade stream can be ahead of the account events. */
  readonly last_trade: number;
  readonly last_trade_ms: number;
  /** The sequence number of the last restore before that trade, or 0. Null if it is unknown. */
  readonly trade_timeline: number | null;
  /** Every restore in place that a source has reported, in ascending order. */
  readonly restores: readonly Restore[];
  /** By the name of the task. */
  readonly stops: Readonly<Record<string, Stop>>;
  /** The rows of commands up to this one cannot be deleted, because they are archived or do not name their command. */
  readonly rewind_limit: number;
  /** How often a restore or a rewind has taken the history back. */
  readonly rewinds: number;
  /** An earlier release read the commands up to this one, and stored neither their transfers nor their balances. */
  readonly entries_after: number;
}

/** Amounts are decimal strings. */
export interface TradeRow {
  /** The trade number, which counts across all symbols. */
  readonly id: number;
  readonly symbol: string;
  readonly sequence: number;
  readonly price: string;
  readonly quantity: string;
  readonly taker_side: 'buy' | 'sell' | 'none';
  readonly maker_order_id: number;
  readonly taker_order_id: number;
  readonly time_ms: number;
}

/** One account's side of a trade. Trade n has the fills 2n - 1 (the maker's) and 2n. */
export interface FillRow extends Pick<TradeRow, 'id' | 'symbol' | 'sequence' | 'price' | 'quantity' | 'time_ms'> {
  readonly account: string;
  readonly order_id: number;
  readonly side: 'buy' | 'sell';
  readonly liquidity: 'maker' | 'taker' | 'auction';
  /** The sequence number of the command, or 0 in a row of format 1. */
  readonly command: number;
  /** Null if the order book kept no balances at the time. */
  readonly fee: string | null;
  readonly fee_asset: string | null;
  /** The `FillSettlement` of the event, or null if it has none. */
  readonly paid_asset: string | null;
  readonly paid_balance: string | null;
  readonly received_balance: string | null;
  readonly fee_account: string | null;
  readonly fee_account_balance: string | null;
}

/** A `TransferEvent`. The first shard stores them all, and they are never archived. */
export interface TransferRow
  extends Pick<TransferEvent, 'index' | 'type' | 'account' | 'asset' | 'amount' | 'balance'> {
  readonly command: number;
  readonly transfer_id: string | null;
  readonly time_ms: number;
}

/** An order after a command that changed it. Its earlier states are kept, so that a rewind can reopen it. */
export interface OrderRow extends Pick<FillRow, 'command'> {
  /** Increases with every event. */
  readonly id: number;
  readonly account: string;
  readonly symbol: string;
  readonly order_id: number;
  readonly status: string;
  readonly created_ms: number;
  /** When the order changed. The archive advances it for an order that is still open, to keep it. */
  readonly time_ms: number;
  /** The `EventOrder` as JSON text. */
  readonly native: string;
  /** In a row of format 1, the order as the Binance-compatible API shows it. */
  readonly binance: string | null;
  readonly client_order_id: string | null;
}

/** The tables that are paged and archived, with their row types. */
export interface Rows {
  readonly trades: TradeRow;
  readonly fills: FillRow;
  readonly orders: OrderRow;
}

export const SETTLEMENT_COLUMNS = [
  'paid_asset',
  'paid_balance',
  'received_balance',
  'fee_account',
  'fee_account_balance',
] as const;

export const tradeOfFill = (id: number): number => Math.ceil(id / 2);
export const lastFillOf = (trade: number): number => trade * 2;

/** Escapes an account name as in a JSON string. A token's subject can contain a null character, and PostgreSQL text cannot. */
export function storedAccount(account: string): string {
  return JSON.stringify(account).slice(1, -1);
}

/** The inverse of `storedAccount`. */
export function originalAccount(stored: string): string {
  return JSON.parse(`"${stored}"`);
}
