import type { Model } from '../assess.ts';
import type { Evidence, Phase } from './state.ts';

/** Rejected: the spec has failed a check in validation/spec-checks.ts. The last accepted one keeps running. */
export function detectRejected(_: Model, { rejection, idleness }: Evidence): Phase | undefined {
  return rejection && { phase: 'Rejected', rejection, isIdle: idleness?.leftMs === 0 };
}
