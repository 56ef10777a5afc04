import { CodedError } from '@sluice/kit';
import { historyErrors } from '../errors.ts';
import type { Query } from './query.ts';

/** A range of trade numbers or command sequence numbers that the history lacks. */
export interface Gap {
  readonly kind: 'trades' | 'commands';
  readonly first: number;
  readonly last: number;
}

/** The values of `--accept-gap`. Each names one gap, so a flag that is left in place does not hide a later one. */
export type AcceptedGaps = readonly string[];
export const GAP_NAME = /^(trades|commands):\d+-\d+$/;

/** Returns `gap`. Throws SLUICE_HISTORY_GAP unless an administrator has accepted it. */
export function requireAccepted(gap: Gap, accepted: AcceptedGaps): Gap {
  const { kind, first, last } = gap;
  const name = `${kind}:${first}-${last}`;
  if (accepted.includes(name)) return gap;
  const lost = kind === 'trades' ? 'trades and candles' : 'fills, closed orders and positions';
  const message = `The source lacks ${kind} ${first} to ${last}. To continue with incomplete ${lost}, pass --accept-gap ${name}.`;
  throw new CodedError(historyErrors.gap, message);
}

/** Every shard finds the same gap. */
export async function recordGap(query: Query, { kind, first, last }: Gap): Promise<void> {
  await query('INSERT INTO history.gaps VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', kind, first, last);
}
