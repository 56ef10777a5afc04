import { CodedError } from '@sluice/kit';
import type { FastifyReply } from 'fastify';
import { historyErrors } from '../errors.ts';
import type { Condition } from '../store/pages.ts';
import type { Rows } from '../store/schema.ts';
import type { Boundary, Status } from '../store/status.ts';

// What both APIs do to list the rows of a table.

/** Selects the rows that are not in the archive, and that no other shard can still insert rows before. */
export function storedRange<Table extends keyof Rows>({ archived, last }: Status, table: Table): Condition<Table>[] {
  return [
    ['id', '>', archived[table]?.last],
    ['id', '<=', last[table]],
  ];
}

/**
 * Reports the archive boundary in a header, and returns its time. Throws SLUICE_HISTORY_ARCHIVED if the request starts
 * or ends before it. A start at the epoch requests the oldest retained row.
 */
export function checkBoundary(
  reply: FastifyReply,
  boundary: Boundary | undefined,
  startMs?: number,
  endMs?: number,
): string | undefined {
  if (boundary === undefined) return undefined;
  const time = new Date(boundary.before_ms).toISOString();
  reply.header('sluice-archived-before', time);
  const startsEarlier = startMs !== undefined && startMs > 0 && startMs < boundary.before_ms;
  const endsEarlier = endMs !== undefined && endMs < boundary.before_ms;
  if (startsEarlier || endsEarlier) throw archivedError(boundary);
  return time;
}

export function archivedError({ before_ms }: Boundary): CodedError {
  const message = `The rows before ${new Date(before_ms).toISOString()} (${before_ms}) have moved to the archive. Start at that time or later.`;
  return new CodedError(historyErrors.archived, message);
}
