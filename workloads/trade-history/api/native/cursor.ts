import { CodedError } from '@sluice/kit';
import { errors } from '@sluice/order-book/api';
import type { Status } from '../../store/status.ts';

// A cursor is a position and the generation of the history, which changes whenever rows that a client may have read are
// deleted. Cursors of earlier releases have no generation.

const FIRST_FORMAT_WITH_GENERATIONS = 4;

export function cursorPattern(numbers: number): string {
  return `^\\d{1,15}(-\\d{1,15}){${numbers - 1}}(_[0-9a-f]{1,20})?$`;
}

export function formatCursor(status: Status, position: readonly unknown[]): string {
  // Before the migration, a pod of the previous release may receive the request for the next page.
  if (status.format < FIRST_FORMAT_WITH_GENERATIONS) return position.join('-');
  return `${position.join('-')}_${generationOf(status)}`;
}

/** Returns the position. Throws SLUICE_TIMELINE_CHANGED. */
export function parseCursor(status: Status, cursor: string | undefined): number[] | undefined {
  const [position, generation] = cursor?.split('_') ?? [];
  const isCurrent = generation === undefined ? status.rewinds === 0 : generation === generationOf(status);
  if (position === undefined || isCurrent) return position?.split('-').map(Number);
  const message =
    'The cursor is from before a restore, a data loss or a rebuild of the history, so rows that you have read may be undone. Read again without the cursor.';
  throw new CodedError(errors.timelineChanged, message);
}

function generationOf({ id, rewinds }: Status): string {
  return `${id.slice(0, 8)}${rewinds}`;
}
