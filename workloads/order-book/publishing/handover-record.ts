import { readFile, rm, writeFile } from 'node:fs/promises';
import type { Exchange } from '../exchange/exchange.ts';
import { laterVersion } from '../later-version.ts';

export const HANDOVER_FORMAT = 1;

/** The numbers of the last command and the last trade of an order book. */
export interface BookPosition {
  readonly sequence: number;
  readonly trades: number;
}

/** The part of an order book's history during which another site was the primary. */
export interface Handover {
  /** Where this site stopped, when it was demoted. */
  readonly demoted: BookPosition;
  /** Where this site took over again. */
  readonly promoted: BookPosition;
}

/** The record is stored next to the data directory, so that it can be written before that directory exists. */
const recordPath = (directory: string): string => `${directory}.handover.json`;

export function bookPositionOf(exchange: Exchange): BookPosition {
  return { sequence: exchange.sequence, trades: exchange.tradeNumber };
}

/** Writes the record for the data directory, or removes it. The caller must sync the parent directory. */
export function writeHandover(directory: string, handover: Handover | undefined): Promise<void> {
  const path = recordPath(directory);
  if (handover === undefined) return rm(path, { force: true });
  return writeFile(path, JSON.stringify({ formatVersion: HANDOVER_FORMAT, ...handover }), { flush: true });
}

/**
 * Resolves to undefined if there is no readable record, in which case a stream that needs one reports a gap. Rejects
 * with SLUICE_LATER_VERSION.
 */
export async function readHandover(directory: string): Promise<Handover | undefined> {
  const record = await readFile(recordPath(directory), 'utf8')
    .then((text) => JSON.parse(text) as (Partial<Handover> & { readonly formatVersion: number }) | null)
    .catch(() => null);
  if (record === null) return undefined;
  const { formatVersion, demoted, promoted } = record;
  if (formatVersion > HANDOVER_FORMAT) throw laterVersion(`a handover record in format ${formatVersion}`);
  return demoted && promoted && { demoted, promoted };
}
