import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';

/** A CodedError in a form that can be passed between threads. */
export interface Failure {
  readonly code: string;
  readonly message: string;
}

/**
 * Serializes an error from a journal thread. An error without a code is unexpected, so the journal is treated as
 * failed.
 */
export function failureOf(error: unknown): Failure {
  if (error instanceof CodedError) return { code: error.code, message: error.message };
  const message = `The journal failed (${reasonOf(error)}) and rejects further commands. Acknowledged commands are safe. Restart the order book.`;
  return { code: errors.journalFailed.code, message };
}

/** Reconstructs the error that `failureOf` serialized. */
export function errorOf({ code, message }: Failure): CodedError {
  const definition = Object.values(errors).find((known) => known.code === code) ?? errors.journalFailed;
  return new CodedError(definition, message);
}

/** Returns an error's message, for embedding in another message. */
export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Returns the error for a disk that is too full for the process to start. */
export function diskFullAtStartup(directory: string, cause: unknown): CodedError {
  const message = `The disk that holds ${directory} is full. Free some space or expand the volume, then restart the order book.`;
  return new CodedError(errors.diskFull, message, { cause });
}
