import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';

/** The minimum and maximum size of one JSON-encoded trade. The maximum includes the comma that follows the trade. */
export const SHORTEST_TRADE_BYTES = 150;
export const MAX_TRADE_BYTES = 512;

/** A setting of the broker that limits the size of a message. */
export interface SizeLimit {
  readonly setting: string;
  readonly bytes: number;
  /** What the broker counts against the limit besides the body. */
  readonly overheadBytes: number;
}

export const NO_LIMIT: SizeLimit = { setting: 'no limit', bytes: Number.POSITIVE_INFINITY, overheadBytes: 0 };

/** Returns the size of the largest message body. */
export function bodyLimitOf({ bytes, overheadBytes }: SizeLimit): number {
  return bytes - overheadBytes;
}

/** Ignores the settings that are not positive, which means that they are unset. */
export function strictestLimit(limits: readonly SizeLimit[]): SizeLimit {
  return limits.filter(({ bytes }) => bytes > 0).sort((a, b) => bodyLimitOf(a) - bodyLimitOf(b))[0] ?? NO_LIMIT;
}

/** Returns the error for a limit that not even a message with a single trade or event fits. */
export function tooLarge(description: string, limit: SizeLimit, bodyBytes: number): CodedError {
  const message = `Cannot publish to the ${description}: the next message needs at least ${bodyBytes + limit.overheadBytes} bytes, which ${limit.setting} of ${limit.bytes} bytes does not allow. Raise it to 4096 or more.`;
  return new CodedError(errors.publishStream, message);
}
