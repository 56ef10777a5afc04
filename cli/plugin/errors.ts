import { EXIT_USAGE } from '@sluice/contract';

/** The command failed, or the resource that it inspected has a problem. */
export const EXIT_FAILURE = 1;
/** The command stopped waiting. The operation continues in the cluster. */
const EXIT_TIMEOUT = 3;

/** Reports invalid arguments. Nothing was changed. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Reports that a wait ended before the outcome was known. */
export class PendingError extends Error {
  override readonly name = 'PendingError';
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof UsageError) return EXIT_USAGE;
  return error instanceof PendingError ? EXIT_TIMEOUT : EXIT_FAILURE;
}

/** Returns the message of an error. A failed connection to several addresses has one only in its nested errors. */
export function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === '') return error.errors.map(messageOf).join(', ');
  return error instanceof Error ? error.message : String(error);
}
