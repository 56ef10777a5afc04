import { CodedError } from '@sluice/kit';
import { counterErrors } from './errors.ts';
import { GaplessNumbers, type GaplessOptions } from './gapless/gapless-numbers.ts';
import { type NumberSource, type SourceTelemetry, waitingLimits } from './number-source.ts';

/** Creates the source for `Gapless` ordering. Every request needs an idempotency key, and every number is recorded. */
export function createGaplessSource(
  options: Omit<GaplessOptions, 'onCall' | keyof typeof waitingLimits>,
  { metrics }: SourceTelemetry,
): NumberSource {
  const numbers = new GaplessNumbers({
    ...options,
    ...waitingLimits,
    onCall: (outcome, seconds) => metrics.storeSeconds.observe({ operation: 'write', outcome }, seconds),
  });
  return {
    get waiting() {
      return numbers.waiting;
    },
    get hasReadLedger() {
      return numbers.hasReadLedger;
    },
    get storeError() {
      return numbers.storeError;
    },
    book: {
      listNumbers: options.register.listNumbers,
      listSeries: options.register.listSeries,
      settle: (operation) => numbers.submit(operation),
      updateSeries: (operation) => numbers.submit(operation),
    },
    start: () => numbers.start(),
    next: async ({ key, ...request }) => {
      if (key === undefined) {
        const message =
          'This counter is Gapless and requires an Idempotency-Key header. Send a unique key with each request, and reuse it for retries.';
        throw new CodedError(counterErrors.keyMissing, message);
      }
      return numbers.submit({ ...request, kind: 'take', key });
    },
    view: () => numbers.view(),
    stopSteps: (service, lameDuck) => [lameDuck(false), service, { name: 'ledger', run: () => numbers.close() }],
  };
}
