import { type OrderBook, objectStoreUrl } from '@sluice/api';
import { leaderReport } from '@sluice/contract';
import { canonicalJson } from '@sluice/runtime';
import { digest } from '../../children/service.ts';
import type { Issuer } from '../../framework/remember-issued.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import { assessData, type DataState } from '../members/data-loss.ts';
import { isNumber } from '../members/members.ts';
import type { Effective, Observed } from '../observed.ts';

// The record of a deleted OrderBook holds its last sequence number, which the volumes of its successor must reach.

export const bookIssuer: Issuer<Observed> = {
  hasData: (observed) => lastSequence(observed) > 0n,
  factsOf(observed, isFinal) {
    const { book } = observed;
    const target = isFinal && book.status?.backup?.lastSequence !== undefined ? objectStoreOf(book) : undefined;
    const source = bootstrapOf(book);
    return {
      // A restore in place can lower the sequence number of a running order book.
      sequence: isFinal ? String(lastSequence(observed)) : '1',
      ...(target !== undefined && { target }),
      ...(source !== undefined && { source }),
    };
  },
};

/** Like `assessData`, but until a leader reports, the volumes must hold the commands of the predecessor. */
export function assessInheritedData(observed: Effective): DataState {
  const { book, lease } = observed;
  const hasReported = leaderReport.has(lease, 'sequence') || book.status?.sequence !== undefined;
  const sequence = hasReported ? undefined : inheritedSequence(observed);
  if (sequence === undefined) return assessData(observed);
  // The backups of this order book cannot have those commands.
  const { backup: _, ...spec } = book.spec;
  const data = assessData({ ...observed, book: { ...book, spec, status: { ...book.status, sequence } } });
  if (data.stop?.reason !== 'DataLost') return data;
  const { target } = observed.predecessor?.facts ?? {};
  const backups = target === undefined ? '' : ` Its backups were in ${target}; spec.bootstrap.recovery restores them.`;
  const message = truncateMessage(`An earlier OrderBook had this name.${backups} ${data.stop.message}`);
  return { ...data, stop: { ...data.stop, message } };
}

/**
 * Returns the last command of the predecessor, unless the order book gets its data from backups that a user has chosen,
 * or finds those of the predecessor in an object store.
 */
function inheritedSequence({ book, predecessor }: Effective): string | undefined {
  if (predecessor === undefined || book.state.step !== 'Steady') return undefined;
  const { sequence, target, source } = predecessor.facts;
  if (target !== undefined && target === objectStoreOf(book)) return undefined;
  // The predecessor's own manifest would return to where the predecessor started.
  if (book.spec.bootstrap !== undefined && bootstrapOf(book) !== source) return undefined;
  // A restored order book stops by itself, and any restored volume would pass the first command.
  if (!predecessor.isFinal && book.metadata.labels?.['velero.io/restore-name'] !== undefined) return undefined;
  return isNumber(sequence) ? sequence : '1';
}

function lastSequence({ book, lease }: Observed): bigint {
  const stored = book.status?.sequence;
  return leaderReport.read(lease).sequence ?? (isNumber(stored) ? BigInt(stored) : 0n);
}

function objectStoreOf({ spec }: OrderBook): string | undefined {
  return objectStoreUrl(spec.backup?.target);
}

function bootstrapOf({ spec }: OrderBook): string | undefined {
  return spec.bootstrap && digest(canonicalJson(spec.bootstrap));
}
