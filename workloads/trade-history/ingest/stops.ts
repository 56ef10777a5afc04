import { CodedError } from '@sluice/kit';
import { errors } from '@sluice/order-book/api';
import { historyErrors } from '../errors.ts';
import { type Database, saveState } from '../store/database.ts';
import type { State } from '../store/schema.ts';

// A stop is an error that only an administrator can resolve. It is stored, so that the API reports it. It is cleared
// only when its task has read the source up to the history's position again.

const STOP_CODES: ReadonlySet<string> = new Set(
  [historyErrors.gap, historyErrors.differs, historyErrors.archived, errors.backupSuperseded, errors.backupGap].map(
    ({ code }) => code,
  ),
);

export function isStop(error: unknown): error is CodedError {
  return error instanceof CodedError && STOP_CODES.has(error.code);
}

export function recordStop(database: Database, task: string, { code }: CodedError, fork?: number): Promise<void> {
  const stop = { code, ...(fork !== undefined && { fork }) };
  return database.update((query, state) => saveState(query, state, { stops: { ...state.stops, [task]: stop } }));
}

/** Returns the change that removes the stops of the tasks that `isResolved` selects. */
export function withoutStops({ stops }: State, isResolved: (task: string) => boolean): Pick<State, 'stops'> {
  return { stops: Object.fromEntries(Object.entries(stops).filter(([task]) => !isResolved(task))) };
}
