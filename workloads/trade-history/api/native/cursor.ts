import { CodedError } from '@sluice/kit';
import { errors } from '@sluice/order-book/api';
import type { Status } from '../../store/status.ts';

// A cursor is a position and the generation of the history, which changes whenever rows that a client may have read are
// deleted.

export function cursorPattern(numbers: number): string {
  return `^\\d{1,15}(-\\d{1,15}){${numbers - 1}}_[0-9a-f]{1,20}$`;
}

export function formatCursor(status: Status, position: readonly unknown[]): string {
  return `${position.join('-')}_${generationOf(status)}`;
}

/** Returns the position. Throws SLUICE_TIMELINE_CHANGED. */
export function parseCursor(status: Status, cursor: string | undefined): number[] | undefined {
  const [position, generation] = cursor?.split('_') ?? [];
  if (position === undefined || generation === generationOf(status)) return position?.split('-').map(Number);
  const message =
    'The cursor is from before a restore, a data loss or a rebuild of the history, so rows that you have read may be undone. Read again without the cursor.';
  throw new CodedError(errors.timelineChanged, message);
}

function generationOf({ id, rewinds }: Status): string {
  return `${id.slice(0, 8)}${rewinds}`;
}
