/** The version of the tables. A change to them needs a new version, a migration and a fixture. */
export const FORMAT = 1;

/** The one row that records how far each task has progressed. Writers lock it, and update it together with their rows. */
export interface State {
  readonly format: number;
  /** Distinguishes a rebuilt history from its predecessor in Redis and in the archive. */
  readonly id: string;
  readonly last_trade: number;
  /** The backup history and the last command that were read. Null until a backup has been read. */
  readonly backup_uid: string | null;
  readonly last_command: number | null;
  /** The number of the last trade whose fills are stored. */
  readonly last_fill_trade: number;
  readonly last_order: number;
  /** The table `positions` includes every trade up to this number. */
  readonly last_position_trade: number;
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
}

export interface OrderRow {
  /** Counts the orders in the sequence in which they closed. */
  readonly id: number;
  readonly account: string;
  readonly symbol: string;
  readonly order_id: number;
  readonly status: string;
  readonly created_ms: number;
  /** When the order closed. */
  readonly time_ms: number;
  /** The order as JSON text, as the book's native and Binance-compatible APIs show it. */
  readonly native: string;
  readonly binance: string;
}

/** The tables that are paged and archived, with their row types. */
export interface Rows {
  readonly trades: TradeRow;
  readonly fills: FillRow;
  readonly orders: OrderRow;
}

export const tradeOfFill = (id: number): number => Math.ceil(id / 2);
export const lastFillOf = (trade: number): number => trade * 2;

/** Escapes an account name as in a JSON string. A token's subject can contain a null character, and PostgreSQL text cannot. */
export function storedAccount(account: string): string {
  return JSON.stringify(account).slice(1, -1);
}

export const TABLES = `
CREATE TABLE history.state (
  format integer NOT NULL DEFAULT ${FORMAT}, id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  last_trade bigint NOT NULL DEFAULT 0, backup_uid text, last_command bigint, last_fill_trade bigint NOT NULL DEFAULT 0,
  last_order bigint NOT NULL DEFAULT 0, last_position_trade bigint NOT NULL DEFAULT 0);
INSERT INTO history.state DEFAULT VALUES;

CREATE TABLE history.symbols (name text PRIMARY KEY, binance_name text NOT NULL, id serial);
CREATE INDEX ON history.symbols (binance_name);

CREATE TABLE history.trades (
  id bigint PRIMARY KEY, symbol text NOT NULL, sequence bigint NOT NULL, price numeric NOT NULL, quantity numeric NOT NULL,
  taker_side text NOT NULL, maker_order_id bigint NOT NULL, taker_order_id bigint NOT NULL, time_ms bigint NOT NULL,
  UNIQUE (symbol, sequence));
CREATE INDEX ON history.trades (symbol, time_ms, id);

CREATE TABLE history.fills (
  id bigint PRIMARY KEY, account text NOT NULL, symbol text NOT NULL, sequence bigint NOT NULL, order_id bigint NOT NULL,
  side text NOT NULL, liquidity text NOT NULL, price numeric NOT NULL, quantity numeric NOT NULL, time_ms bigint NOT NULL);
CREATE INDEX ON history.fills (account, id);
CREATE INDEX ON history.fills (account, symbol, sequence);
CREATE INDEX ON history.fills (account, symbol, time_ms, id);
CREATE INDEX ON history.fills (order_id);

CREATE TABLE history.orders (
  id bigint PRIMARY KEY, account text NOT NULL, symbol text NOT NULL, order_id bigint NOT NULL, status text NOT NULL,
  created_ms bigint NOT NULL, time_ms bigint NOT NULL, native text NOT NULL, binance text NOT NULL,
  UNIQUE (account, order_id));
CREATE INDEX ON history.orders (account, id);
CREATE INDEX ON history.orders (account, symbol, created_ms, id);

CREATE TABLE history.candles (
  symbol text, length_ms bigint, start_ms bigint, first_sequence bigint NOT NULL, last_sequence bigint NOT NULL,
  open numeric NOT NULL, high numeric NOT NULL, low numeric NOT NULL, close numeric NOT NULL, volume numeric NOT NULL,
  value numeric NOT NULL, taker_buy_volume numeric NOT NULL, taker_buy_value numeric NOT NULL, trades bigint NOT NULL,
  PRIMARY KEY (symbol, length_ms, start_ms));

CREATE TABLE history.positions (account text PRIMARY KEY, last_trade bigint NOT NULL, symbols jsonb NOT NULL);
CREATE TABLE history.gaps (kind text, first bigint, last bigint NOT NULL, PRIMARY KEY (kind, first));
CREATE TABLE history.archiving (name text PRIMARY KEY, first bigint NOT NULL, last bigint NOT NULL, day text NOT NULL);
`;
