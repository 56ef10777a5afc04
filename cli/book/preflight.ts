import {
  type BookOperation,
  bookStops,
  type OrderBook,
  type PreflightCheck,
  type PreflightInput,
  preflight,
} from '@sluice/api';
import { currentCondition } from '../plugin/readiness.ts';
import type { Session } from '../plugin/session.ts';

/** Throws if the phase of the order book rules the operation out. */
export function checkPhase(book: OrderBook, operation: BookOperation): void {
  const refusal = refusalOf(book, operation);
  if (refusal !== undefined) throw new Error(`cannot ${operation} OrderBook ${book.metadata.name}: ${refusal}`);
}

function refusalOf({ metadata, status }: OrderBook, operation: BookOperation): string | undefined {
  const isPromotion = operation === 'promote';
  switch (status?.phase) {
    case 'Deleting':
      return 'it is being deleted';
    case 'Standby':
    case 'Promoting':
      return isPromotion ? undefined : "it is a standby. Check that the context selects the primary's cluster";
    case 'Closing':
    case 'DeletingVolumes':
    case 'Pausing':
    case 'Demoted': {
      // Repeating a command follows its request again.
      const running = status.transition?.type === 'Demotion' ? 'demote' : 'restore';
      if (operation === running) return undefined;
      return running === 'demote'
        ? 'it is demoted, and is not a standby yet. Promote the standby in the other cluster'
        : 'a restore in place is in progress';
    }
    case 'Hibernated':
      return operation === 'demote'
        ? `it is hibernated. Run "kubectl sluice book wake ${metadata.name}" first`
        : undefined;
    case 'Fenced':
    case 'DataLost':
    case 'Restoring':
    case 'VolumeFull':
    case 'CheckingFence':
    case 'Progressing':
    case 'Serving':
    case 'Rejected':
    case undefined:
      return undefined;
  }
}

/**
 * Lists the checks that the operator runs before the operation, and returns whether all pass. Throws if one fails that
 * needs a user. The list goes to stderr, because a dry run may print a document.
 */
export function showPreflight(
  session: Session,
  book: OrderBook,
  operation: BookOperation,
  furtherChecks: readonly PreflightCheck[] = [],
  acceptsUnconfirmed = false,
): boolean {
  const checks = preflight(operation, { ...preflightInputOf(book), acceptsUnconfirmed }).concat(furtherChecks);
  for (const { name, problem, needsUser } of checks)
    session.progress(
      problem === undefined ? `ok      ${name}` : `${needsUser ? 'FAILED ' : 'waiting'} ${name}: ${problem}`,
    );
  if (checks.some(({ problem, needsUser }) => problem !== undefined && needsUser))
    throw new Error(`cannot ${operation} OrderBook ${book.metadata.name}, because a check failed`);
  return checks.every(({ problem }) => problem === undefined);
}

/** The plugin knows the state of the order book only from its conditions. */
function preflightInputOf(book: OrderBook): PreflightInput {
  const problemOf = (type: string): string | undefined => {
    const { status, message = `${type} is not reported yet.` } = currentCondition(book, type) ?? {};
    return status === 'True' ? undefined : message;
  };
  const ready = currentCondition(book, 'Ready');
  const kind = bookStops.find((stop) => stop === ready?.reason);
  const volumes = currentCondition(book, 'VolumeSized');
  return {
    book,
    stop: ready && kind && { kind, message: ready.message },
    specProblem: problemOf('Accepted'),
    storageClassProblem: volumes?.reason === 'StorageClassNotFound' ? volumes.message : undefined,
    backupProblem: problemOf('BackedUp'),
    publishProblem: problemOf('Published'),
    readyReplicas: book.status?.readyReplicas ?? 0,
  };
}
