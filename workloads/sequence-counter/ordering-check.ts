import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import { counterErrors } from './errors.ts';
import type { LeaseLedger } from './ledger/lease-ledger.ts';

/** Calls within this time share one read, which limits the load that clients can put on the API server. */
const GATHER_MS = 250;
const REMEMBER_MS = 10_000;

/** Returns a function that tells whether the spec has changed to `Gapless`, which a replica learns before its restart. */
export function createGaplessCheck(clock: Clock, lease: Pick<LeaseLedger, 'readOrdering'>): () => Promise<boolean> {
  let gaplessUntil = Number.NEGATIVE_INFINITY;
  let gathering: Promise<boolean> | undefined;

  async function read(): Promise<boolean> {
    await pause(clock, GATHER_MS);
    gathering = undefined;
    const { specified } = await lease.readOrdering(new AbortController().signal).catch(() => {
      const message =
        'Cannot read whether the ordering is Gapless, which an Idempotency-Key requires. Retry the request.';
      throw new CodedError(counterErrors.noNumbers, message, { retryAfterSeconds: 1 });
    });
    if (specified === 'Gapless') gaplessUntil = clock.monotonic() + REMEMBER_MS;
    return specified === 'Gapless';
  }

  return async () => {
    if (clock.monotonic() < gaplessUntil) return true;
    gathering ??= read();
    return gathering;
  };
}
