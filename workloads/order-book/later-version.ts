import { CodedError } from '@sluice/kit/coded-error';
import { errors } from './errors.ts';

/** Returns the error for data that is intact but was written in a newer version's format. `what` describes the data. */
export function laterVersion(what: string): CodedError {
  const message = `The data directory contains ${what}, which only a later version of Sluice can read. Run that version instead. No data was changed.`;
  return new CodedError(errors.laterVersion, message);
}
