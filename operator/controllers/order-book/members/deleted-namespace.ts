import { type OrderBook, objectStoreUrl } from '@sluice/api';
import { leaderReport } from '@sluice/contract';
import { canonicalJson } from '@sluice/runtime';
import { digest } from '../../children/service.ts';
import type { Issuer } from '../../framework/remember-issued.ts';
import type { Effective, Observed } from '../observed.ts';
import { isNumber, lastSequenceOf } from './leader-report.ts';

// The record of a deleted OrderBook holds its last sequence number, which the volumes of its successor must reach.

/** Velero sets this label on every object that it restores. */
export const VELERO_RESTORE_LABEL = 'velero.io/restore-name';

export const bookIssuer: Issuer<Observed> = {
  hasData: (observed) => (lastSequenceOf(observed) ?? 0n) > 0n,
  factsOf(observed, isFinal) {
    const { book } = observed;
    const target = isFinal && book.status?.backup?.lastSequence !== undefined ? objectStoreOf(book) : undefined;
    const source = bootstrapDigest(book);
    return {
      // A restore in place can lower the sequence number of a running order book.
      sequence: isFinal ? String(lastSequenceOf(observed) ?? 0n) : '1',
      ...(target !== undefined && { target }),
      ...(source !== undefined && { source }),
    };
  },
};

/**
 * Returns the last command of the predecessor until a leader reports, unless the order book gets its data from backups
 * that a user has chosen, or finds those of the predecessor in an object store.
 */
export function inheritedSequence({ book, lease, predecessor }: Effective): bigint | undefined {
  const hasReported = leaderReport.has(lease, 'sequence') || book.status?.sequence !== undefined;
  if (predecessor === undefined || hasReported || book.transition !== undefined) return undefined;
  const { sequence, target, source } = predecessor.facts;
  if (target !== undefined && target === objectStoreOf(book)) return undefined;
  // The predecessor's own manifest would return to where the predecessor started.
  if (book.spec.bootstrap !== undefined && bootstrapDigest(book) !== source) return undefined;
  // A restored order book stops by itself, and any restored volume would pass the first command.
  if (!predecessor.isFinal && book.metadata.labels?.[VELERO_RESTORE_LABEL] !== undefined) return undefined;
  return isNumber(sequence) ? BigInt(sequence) : 1n;
}

function objectStoreOf({ spec }: OrderBook): string | undefined {
  return objectStoreUrl(spec.backup?.target);
}

function bootstrapDigest({ spec }: OrderBook): string | undefined {
  return spec.bootstrap && digest(canonicalJson(spec.bootstrap));
}
