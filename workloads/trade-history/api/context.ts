import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Database } from '../store/database.ts';
import type { TakeSnapshot } from './freshness.ts';

export interface RouteContext {
  readonly clock: Clock;
  readonly log: Logger;
  readonly database: Database;
  readonly snapshot: TakeSnapshot;
  /** Whether requests need a token, whose subject is then the account. */
  readonly secured: boolean;
}

export const MAX_LIMIT = 1_000;
