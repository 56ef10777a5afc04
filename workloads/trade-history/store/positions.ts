import type { Query } from './query.ts';

/** The totals of one account in one symbol, as decimal strings. Values are in the quote asset. */
export type Position = Readonly<Record<'symbol' | 'bought' | 'sold' | 'bought_value' | 'sold_value', string>>;

export function readPositions(query: Query, account: string): Promise<Position[]> {
  return query('SELECT * FROM history.positions WHERE account = $1 ORDER BY symbol COLLATE "C"', account);
}

/** Adds the fills that match `condition` to the positions, or with the sign `-` takes them out. */
export async function applyFills(
  query: Query,
  sign: '+' | '-',
  condition: string,
  ...values: unknown[]
): Promise<void> {
  await query(
    `INSERT INTO history.positions AS old
     SELECT account, symbol, ${sign}sum(quantity * is_buy), ${sign}sum(quantity * (1 - is_buy)),
       ${sign}sum(value * is_buy), ${sign}sum(value * (1 - is_buy))
     FROM (SELECT account, symbol, CAST(side = 'buy' AS integer) AS is_buy, sum(quantity) AS quantity,
       sum(price * quantity) AS value FROM history.fills WHERE ${condition} GROUP BY 1, 2, 3) AS sides
     GROUP BY 1, 2
     ON CONFLICT (account, symbol) DO UPDATE SET bought = old.bought + excluded.bought, sold = old.sold + excluded.sold,
       bought_value = old.bought_value + excluded.bought_value, sold_value = old.sold_value + excluded.sold_value`,
    ...values,
  );
  if (sign === '-') await query('DELETE FROM history.positions WHERE bought = 0 AND sold = 0');
}
