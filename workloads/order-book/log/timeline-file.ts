import { hash } from 'node:crypto';
import { join } from 'node:path';
import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../errors.ts';
import { laterVersion } from '../later-version.ts';

/** The version of the timeline file. Format 1 is a bare decimal number. A later one must be JSON with `formatVersion`. */
export const TIMELINE_FORMAT = 1;

/** Returns the path of the file with the number of the clients' timeline. It is absent for the first one. */
export function timelineFile(directory: string): string {
  return join(directory, 'timeline');
}

export function encodeTimeline(timeline: number): string {
  return `${timeline}`;
}

/** Throws SLUICE_LATER_VERSION or SLUICE_TIMELINE_DAMAGED, because a wrong number would hide a data loss from clients. */
export function decodeTimeline(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text.trim())) return Number(text);
  const format = Number(/"formatVersion":\s*(\d+)/.exec(text)?.[1]);
  if (format > TIMELINE_FORMAT) throw laterVersion(`a timeline file in format ${format}`);
  throw new CodedError(
    errors.timelineDamaged,
    `The file "timeline" in the data directory must contain a positive integer, but contains ${JSON.stringify(text.slice(0, 40))}. In Kubernetes, delete the file, and the member recreates it from the leader Lease. Otherwise, restore the backup to a new directory.`,
  );
}

/** Returns what a book that starts from a backup adds to its timeline number, so that it differs from the original's. */
export function recoveryOffset(uid: string): number {
  return hash('sha256', uid, 'buffer').readUInt32BE(0);
}
