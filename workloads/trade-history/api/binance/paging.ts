import { BinanceError, limitOf, type Parameters } from '@sluice/order-book/api';
import { type Column, type PageRequest, readPage } from '../../store/pages.ts';
import type { Query } from '../../store/query.ts';
import type { Rows } from '../../store/schema.ts';
import { MAX_LIMIT } from '../context.ts';

/** Throws -1100 unless the parameter is absent or a whole number. */
export function integerOf(parameters: Parameters, name: string): number | undefined {
  const text = parameters[name];
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new BinanceError(-1100, `Illegal characters found in parameter '${name}'; legal range is '^[0-9]{1,15}$'.`);
}

/** A time with 16 digits is in microseconds. Rows have whole milliseconds, so `round` narrows the range to those. */
function timeOf(parameters: Parameters, name: string, round: (ms: number) => number): number | undefined {
  const text = parameters[name] ?? '';
  if (!/^[1-9]\d{15}$/.test(text)) return integerOf(parameters, name);
  return Number(text.slice(0, -3)) + round(Number(text.slice(-3)) / 1_000);
}

export function rangeOf(parameters: Parameters): {
  startMs: number | undefined;
  endMs: number | undefined;
  limit: number;
} {
  return {
    startMs: timeOf(parameters, 'startTime', Math.ceil),
    endMs: timeOf(parameters, 'endTime', Math.floor),
    limit: limitOf(parameters, MAX_LIMIT, 500),
  };
}

interface Listing<Table extends keyof Rows> extends Pick<PageRequest<Table>, 'table' | 'where' | 'filter'> {
  /** The columns that clients see as the ID and the time of a row. */
  readonly id: Column<Table>;
  readonly time: Column<Table>;
  readonly fromId: number | undefined;
}

/** A page grows by at most this many rows in order to finish a millisecond. */
const MAX_GROUP = 10_000;

/**
 * Returns the rows from `fromId` or `startTime` on, or else the newest ones, oldest first. Clients continue with the next
 * ID or millisecond, so a page exceeds its limit instead of ending between rows that share one.
 */
export async function readBinancePage<Table extends keyof Rows>(
  query: Query,
  { id, time, fromId, ...listing }: Listing<Table>,
  parameters: Parameters,
): Promise<Rows[Table][]> {
  const { startMs, endMs, limit } = rangeOf(parameters);
  const orderBy = fromId === undefined ? time : id;
  const isAscending = (fromId ?? startMs) !== undefined;
  const where = [...listing.where, [id, '>=', fromId], [time, '>=', startMs], [time, '<=', endMs]] as const;
  const request = { ...listing, where, orderBy, isAscending };
  const rows = await readPage(query, { ...request, limit: limit + 1 });
  const next = rows[limit]?.[orderBy] as number | undefined;
  let page = rows.filter((row) => row[orderBy] !== next);
  if (next !== undefined && page.length < limit) {
    const group = await readPage(query, { ...request, where: [...where, [orderBy, '=', next]], limit: MAX_GROUP });
    // ccxt pages by time with the highest limit, and discards the rows beyond it. It gets the group with the next page.
    const isForNextPage = fromId === undefined && limit === MAX_LIMIT && group.length <= limit;
    if (!isForNextPage) page = [...page, ...group];
  }
  return isAscending ? page : page.reverse();
}
