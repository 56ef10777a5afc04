import { limitOf, type Parameters } from '../../../order-book/api/binance/parameters.ts';
import { BinanceError } from '../../../order-book/api/binance/rejections.ts';
import type { Query } from '../../store/database.ts';
import { type Column, type PageRequest, readPage } from '../../store/pages.ts';
import type { Rows } from '../../store/schema.ts';
import { MAX_LIMIT } from '../context.ts';

/** Throws -1100 unless the parameter is absent or a whole number. */
export function integerOf(parameters: Parameters, name: string): number | undefined {
  const text = parameters[name];
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new BinanceError(-1100, `Illegal characters found in parameter '${name}'; legal range is '^[0-9]{1,15}$'.`);
}

export function rangeOf(parameters: Parameters): {
  startMs: number | undefined;
  endMs: number | undefined;
  limit: number;
} {
  return {
    startMs: integerOf(parameters, 'startTime'),
    endMs: integerOf(parameters, 'endTime'),
    limit: limitOf(parameters, MAX_LIMIT, 500),
  };
}

interface Listing<Table extends keyof Rows> extends Pick<PageRequest<Table>, 'table' | 'where'> {
  /** The columns that clients see as the ID and the time of a row. */
  readonly id: Column<Table>;
  readonly time: Column<Table>;
  readonly fromId: number | undefined;
}

/**
 * Returns the rows from `fromId` or `startTime` on, or else the newest ones, oldest first. Clients such as ccxt continue
 * with the next ID or millisecond, so a page does not end between rows that share one, unless they fill it.
 */
export async function readBinancePage<Table extends keyof Rows>(
  query: Query,
  { table, where, id, time, fromId }: Listing<Table>,
  parameters: Parameters,
): Promise<Rows[Table][]> {
  const { startMs, endMs, limit } = rangeOf(parameters);
  const orderBy = fromId === undefined ? time : id;
  const isAscending = (fromId ?? startMs) !== undefined;
  const rows = await readPage(query, {
    table,
    where: [...where, [id, '>=', fromId], [time, '>=', startMs], [time, '<=', endMs]],
    orderBy,
    isAscending,
    limit: limit + 1,
  });
  const whole = rows.filter((row) => row[orderBy] !== rows[limit]?.[orderBy]);
  const page = whole.length > 0 ? whole : rows.slice(0, limit);
  return isAscending ? page : page.reverse();
}
