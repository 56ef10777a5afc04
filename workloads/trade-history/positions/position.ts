import type { Query } from '../store/database.ts';
import { add } from '../store/decimal.ts';
import { lastFillOf } from '../store/schema.ts';

/** The totals of one account in one symbol, as decimal strings. Values are in the quote asset. */
export type Position = Readonly<Record<'symbol' | 'bought' | 'sold' | 'bought_value' | 'sold_value', string>>;

/** The positions of an account after trade `last_trade`. Redis and the table `positions` store the same record. */
export interface Holdings {
  readonly account: string;
  readonly last_trade: number;
  readonly symbols: readonly Position[];
}

/** Returns the holdings that have been written to PostgreSQL. */
export function readHoldings(query: Query, accounts: readonly string[]): Promise<Holdings[]> {
  return query<Holdings>(
    `SELECT account, coalesce(last_trade, 0) AS last_trade, coalesce(symbols, '[]') AS symbols
     FROM unnest($1::text[]) AS account LEFT JOIN history.positions USING (account)`,
    accounts,
  );
}

/** Adds to each of `holdings` the fills that it lacks, up to trade `lastTrade`. */
export async function bringUpTo(query: Query, holdings: readonly Holdings[], lastTrade: number): Promise<Holdings[]> {
  const changes = await query<Position & { account: string }>(
    `SELECT account, totals.* FROM unnest($1::text[], $2::bigint[]) AS known (account, last_fill), LATERAL (
       SELECT symbol, sum(quantity * is_buy) AS bought, sum(quantity * (1 - is_buy)) AS sold,
         sum(price * quantity * is_buy) AS bought_value, sum(price * quantity * (1 - is_buy)) AS sold_value
       FROM history.fills, CAST(side = 'buy' AS integer) AS is_buy
       WHERE account = known.account AND id > last_fill AND id <= $3 GROUP BY symbol) AS totals`,
    holdings.map(({ account }) => account),
    holdings.map(({ last_trade }) => lastFillOf(last_trade)),
    lastFillOf(lastTrade),
  );
  const byAccount = Map.groupBy(changes, ({ account }) => account);
  return holdings.map(({ account, last_trade, symbols }) => ({
    account,
    last_trade: Math.max(last_trade, lastTrade),
    symbols: sumBySymbol([...symbols, ...(byAccount.get(account) ?? [])]),
  }));
}

function sumBySymbol(positions: readonly Position[]): Position[] {
  return Array.from(
    Map.groupBy(positions, ({ symbol }) => symbol),
    ([symbol, parts]) => {
      const sum = (field: keyof Position): string => parts.map((part) => part[field]).reduce(add);
      return {
        symbol,
        bought: sum('bought'),
        sold: sum('sold'),
        bought_value: sum('bought_value'),
        sold_value: sum('sold_value'),
      };
    },
  ).sort((a, b) => (a.symbol < b.symbol ? -1 : 1));
}
