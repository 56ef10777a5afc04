import { CodedError } from '@sluice/kit';
import { historyErrors } from '../errors.ts';
import { insert, type Query } from './database.ts';

/** A range of trade numbers or command sequence numbers that the history lacks. */
export interface Gap {
  readonly kind: 'trades' | 'commands';
  readonly first: number;
  readonly last: number;
}

/** The values of `--accept-gap`. Each names one gap, so a flag that is left in place does not hide a later one. */
export type AcceptedGaps = readonly string[];
export const GAP_NAME = /^(trades|commands):\d+-\d+$/;

/** Throws SLUICE_HISTORY_GAP unless an administrator has accepted the gap. */
export function requireAccepted({ kind, first, last }: Gap, accepted: AcceptedGaps): void {
  const name = `${kind}:${first}-${last}`;
  if (accepted.includes(name)) return;
  const lost = kind === 'trades' ? 'trades and candles' : 'fills, closed orders and positions';
  const message = `The source lacks ${kind} ${first} to ${last}. To continue with incomplete ${lost}, pass --accept-gap ${name}.`;
  throw new CodedError(historyErrors.gap, message);
}

export function recordGap(query: Query, gap: Gap): Promise<void> {
  return insert(query, 'gaps', [gap]);
}

export function listGaps(query: Query): Promise<Gap[]> {
  return query<Gap>('SELECT * FROM history.gaps ORDER BY kind, first');
}
