import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { historyErrors } from '../errors.ts';
import type { PositionReader } from '../positions/position-reader.ts';
import type { Database } from '../store/database.ts';
import type { State } from '../store/schema.ts';

export interface RouteContext {
  readonly clock: Clock;
  readonly log: Logger;
  readonly database: Database;
  readonly positions: PositionReader;
  /** Whether requests need a token, whose subject is then the account. */
  readonly secured: boolean;
}

export const MAX_LIMIT = 1_000;

/** Rejects with SLUICE_HISTORY_NO_ACCOUNTS, where an empty response would claim that the account has never traded. */
export async function requireAccounts(database: Database): Promise<State> {
  const state = await database.state();
  if (state.last_command === null) throw new CodedError(historyErrors.noAccounts);
  return state;
}
