import { CodedError, serviceErrors } from '@sluice/kit';
import type { FastifyReply } from 'fastify';
import * as Type from 'typebox';
import { type PageRequest, readPage } from '../../store/pages.ts';
import type { Rows } from '../../store/schema.ts';
import { MAX_LIMIT } from '../context.ts';
import type { Snapshot } from '../freshness.ts';
import { checkBoundary, storedRange } from '../listing.ts';
import { cursorPattern, formatCursor, parseCursor } from './cursor.ts';

const time = (description: string): Type.TOptional<Type.TString> =>
  Type.Optional(Type.String({ maxLength: 64, description }));

export const rangeParameters = {
  startTime: time('The earliest time to include, in RFC 3339 format.'),
  endTime: time('The latest time to include, in RFC 3339 format.'),
  limit: Type.Optional(
    Type.Integer({ minimum: 1, maximum: MAX_LIMIT, default: 100, description: 'The maximum number of results.' }),
  ),
};

export function cursorParameter(numbers: number): Type.TOptional<Type.TString> {
  const description = 'The cursor of the previous page. Keep the other parameters unchanged.';
  return Type.Optional(Type.String({ pattern: cursorPattern(numbers), description }));
}

export const pageParameters = {
  ...rangeParameters,
  order: Type.Optional(Type.Enum(['asc', 'desc'], { description: 'asc lists the oldest first. Defaults to desc.' })),
  cursor: cursorParameter(2),
};

export const pageFields = {
  cursor: Type.Optional(Type.String({ description: 'The position after this page.' })),
  hasMore: Type.Boolean({ description: 'Whether another page follows.' }),
  archivedBefore: Type.Optional(Type.String({ description: 'Rows before this time have moved to the archive.' })),
};

/** The validator has applied the default of `limit`. */
export type PageQuery = Type.Static<Type.TObject<typeof pageParameters>> & { readonly limit: number };

const RFC_3339 = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

/** Throws SLUICE_INVALID_REQUEST for an invalid time. */
export function rangeOf(query: PageQuery): { startMs: number | undefined; endMs: number | undefined } {
  const [startMs, endMs] = (['startTime', 'endTime'] as const).map((name) => {
    // A query string turns the unescaped "+" of an offset into a space.
    const text = query[name]?.replace(/ (?=\d\d:\d\d$)/, '+');
    if (text === undefined) return undefined;
    const [, date] = RFC_3339.exec(text) ?? [];
    const ms = Date.parse(text);
    // Date.parse accepts February 30.
    if (date !== undefined && !Number.isNaN(ms) && new Date(date).toISOString().startsWith(date)) return ms;
    const message = `${name} must be an RFC 3339 time such as 2026-12-24T18:00:00Z, not ${JSON.stringify(text)}.`;
    throw new CodedError(serviceErrors.invalidRequest, message);
  });
  return { startMs, endMs };
}

/** Reads one page. A request with a time range is sorted by time, so that the range limits the index scan. */
export async function readNativePage<Table extends keyof Rows>(
  { query, status }: Snapshot,
  reply: FastifyReply,
  request: Pick<PageRequest<Table>, 'table' | 'where' | 'filter' | 'orderBy'>,
  parameters: PageQuery,
): Promise<{ rows: Rows[Table][]; cursor: string | undefined; hasMore: boolean; archivedBefore: string | undefined }> {
  const { limit, order, cursor } = parameters;
  const { startMs, endMs } = rangeOf(parameters);
  const archivedBefore = checkBoundary(reply, status.archived[request.table], startMs, endMs);
  const orderBy = (startMs ?? endMs) === undefined ? request.orderBy : 'time_ms';
  const found = await readPage(query, {
    ...request,
    where: [
      ...request.where,
      ...storedRange(status, request.table),
      ['time_ms', '>=', startMs],
      ['time_ms', '<=', endMs],
    ],
    orderBy,
    isAscending: order === 'asc',
    after: parseCursor(status, cursor) as PageRequest<Table>['after'],
    limit: limit + 1,
  });
  const rows = found.slice(0, limit);
  const last = rows.at(-1);
  return {
    rows,
    cursor: last === undefined ? cursor : formatCursor(status, [last[orderBy], last.id]),
    hasMore: found.length > limit,
    archivedBefore,
  };
}
