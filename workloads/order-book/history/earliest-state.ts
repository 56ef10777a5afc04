import { posix } from 'node:path';
import { CodedError } from '@sluice/kit';
import { type Archive, framesAfter } from '../backup/archive.ts';
import { type Contents, segmentAfter } from '../backup/contents.ts';
import { previousTimeline } from '../backup/histories.ts';
import { applyWithin } from '../backup/limit.ts';
import { restore } from '../backup/restore.ts';
import { restoreInPlace } from '../backup/restore-in-place.ts';
import { errors, hasCode } from '../errors.ts';
import { Exchange, type RestoreMark } from '../exchange/exchange.ts';
import { decodeExchange, digest, encodeExchange } from '../log/snapshot.ts';

/**
 * Returns the state at the start of the archived log, which precedes the first snapshot of a backup history. That is an
 * empty book, or a state of the previous timeline. Resolves to undefined unless replaying the log from that state
 * reproduces the snapshot.
 */
export async function stateBeforeFirstSnapshot(archive: Archive, contents: Contents): Promise<Exchange | undefined> {
  const [start, end] = [(contents.segments[0]?.first ?? Number.POSITIVE_INFINITY) - 1, contents.snapshots[0]?.sequence];
  if (end === undefined || start >= end) return undefined;
  try {
    const { expected, lastRestore } = await describeSnapshot(archive, end);
    const state = await stateAt(archive, start, lastRestore);
    const exchange = state && decodeExchange(state);
    while (exchange !== undefined && exchange.sequence < end) {
      const segment = segmentAfter(contents, exchange.sequence);
      const stored = segment && (await archive.readSegment(segment));
      if (segment === undefined || stored === undefined) return undefined;
      for (const { frame } of framesAfter(segment, stored.content, exchange.sequence))
        if (applyWithin(exchange, frame, { toSequence: end }).stoppedBy !== undefined) break;
    }
    return state && exchange && digest(exchange) === expected ? decodeExchange(state) : undefined;
  } catch (error) {
    if (error instanceof CodedError && !hasCode(error, errors.backupUnavailable)) return undefined;
    throw error;
  }
}

/** Keeps no reference to the state, so that only one is in memory at a time. */
async function describeSnapshot(
  archive: Archive,
  toSequence: number,
): Promise<{ expected: string; lastRestore: RestoreMark | undefined }> {
  const { exchange } = await restore(archive, { toSequence });
  return { expected: digest(exchange), lastRestore: exchange.lastRestore };
}

async function stateAt(
  archive: Archive,
  sequence: number,
  mark: RestoreMark | undefined,
): Promise<Uint8Array | undefined> {
  if (sequence === 0) return encodeExchange(new Exchange());
  const uid = previousTimeline(archive.history, await archive.siblings());
  if (uid === undefined) return undefined;
  const previous = archive.other(`${posix.dirname(archive.path)}/${uid}`);
  const { exchange } = await (mark?.sequence === sequence
    ? restoreInPlace(previous, { toSequence: mark.toSequence }, previous)
    : restore(previous, { toSequence: sequence }));
  return encodeExchange(exchange);
}
