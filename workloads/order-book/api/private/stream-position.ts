import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { type Position, parsePosition } from '../../publishing/events/account-event.ts';
import { hasLostData, type TimelineOptions, timelineOf } from '../timeline.ts';

/** An unescaped "+" arrives as a space. */
export const POSITION_PATTERN = '^\\d{1,15}([+ ]\\d{1,10})?(@[\\d.]{1,27})?$';

/**
 * Returns the text that ends every position of the current timeline. Until data is lost, the sequence number alone
 * identifies the timeline.
 */
export function positionSuffix(options: TimelineOptions): string {
  return hasLostData(options) ? `@${timelineOf(options)}` : '';
}

/** Parses a text that matches `POSITION_PATTERN`. Throws SLUICE_RESUME_UNAVAILABLE if it is from another timeline. */
export function parseStreamPosition(text: string, options: TimelineOptions): Position {
  const [point = ''] = text.split('@');
  const position = parsePosition(point.replace(' ', '+'));
  const precedesRestore = position.sequence < (options.exchange.lastRestore?.sequence ?? 0);
  if (!precedesRestore && text === point + positionSuffix(options)) return position;
  const message = `Position ${text} is from before a restore or a data loss. Connect without "after" to start from a snapshot.`;
  throw new CodedError(errors.resumeUnavailable, message);
}
