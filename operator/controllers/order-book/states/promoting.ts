import type { Model } from '../assess.ts';
import type { Evidence, Phase } from './state.ts';

// Promoting: the recover container of a standby writes the fence, and waits for the lease of the primary to expire. The
// operator only relays the request and reports.

export function detectPromoting(_: Model, { standby }: Evidence): Phase | undefined {
  const isRunning = standby?.promotion.kind === 'AwaitingLease' || standby?.promotion.kind === 'PrimaryFenced';
  return isRunning ? { phase: 'Promoting', standby } : undefined;
}
