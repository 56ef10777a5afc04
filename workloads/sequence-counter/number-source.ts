import type { ShutdownStep } from '@sluice/kit';
import type { createRegistry, Metrics } from '@sluice/runtime/telemetry';
import type { AllocatorView } from './core/allocator.ts';
import type { Grant } from './core/value.ts';
import type { NumberBook } from './gapless/register.ts';
import type { NumberRequest } from './gateway/routes.ts';
import type { counterMetrics } from './metrics.ts';

/** The source from which the service issues numbers. */
export interface NumberSource {
  readonly waiting: number;
  /** Whether the first read of the ledger has completed, regardless of what it found. */
  readonly hasReadLedger: boolean;
  /** Why calls to the ledger store are failing, or undefined if they are not. */
  readonly storeError: string | undefined;
  /** Whether another replica holds the ledger, and requests cannot be forwarded to it yet. */
  readonly isConnecting?: boolean;
  /** Whether the source still provides the previous ordering. */
  readonly isChangingOrdering?: boolean;
  /** The record of each issued number, if the source keeps one. */
  readonly book?: NumberBook | undefined;
  start(): void;
  /** Resolves to the numbers for a request, or rejects with a CodedError. */
  next(request: NumberRequest): Promise<Grant>;
  view(): AllocatorView;
  /**
   * Returns the steps of a graceful shutdown, in order. `service` drains the requests in flight, and `lameDuck` waits
   * until no new ones arrive.
   */
  stopSteps(service: ShutdownStep, lameDuck: (isAlone: boolean) => ShutdownStep): ShutdownStep[];
}

/** Limits on how long requests wait for numbers and how many may wait. They apply to every source. */
export const waitingLimits = { timeoutMs: 5_000, maxWaiting: 20_000 } as const;

/** The metrics that a source reports to. */
export interface SourceTelemetry {
  readonly registry: ReturnType<typeof createRegistry>;
  readonly metrics: Metrics<typeof counterMetrics>;
}
