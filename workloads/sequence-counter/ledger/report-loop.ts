import type { NotReadyReason } from '@sluice/contract';
import { type Clock, pause, type Random } from '@sluice/runtime/clock';
import type { AllocatorView } from '../core/allocator.ts';
import { withDeadline } from './deadline.ts';
import { ExternalStoreError } from './ledger.ts';
import type { MovableLedger } from './movable-ledger.ts';
import type { NamedLedger } from './named-ledger.ts';
import type { ReplicaReport, Witness } from './witness.ts';

export interface ReportLoopOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** Absent if the replica has no external store. */
  readonly ledger: MovableLedger | undefined;
  readonly named?: Pick<NamedLedger, 'notReadyReason'> | undefined;
  readonly witness: Pick<Witness, 'report' | 'write'>;
  readonly source: {
    view(): AllocatorView;
    readonly storeError: string | undefined;
    readonly isChangingOrdering?: boolean;
  };
}

const INTERVAL_MS = 2_000;
const TEND_TIMEOUT_MS = 10_000;
/** Consecutive failures before an error is reported. A busy machine occasionally misses a response. */
const FAILURES_BEFORE_REPORT = 3;

/**
 * Until `signal` aborts, periodically tends a movable ledger and tells the operator whether this replica can issue
 * numbers. Never rejects.
 */
export async function runReportLoop(options: ReportLoopOptions, signal: AbortSignal): Promise<void> {
  const { clock, random, ledger, named, witness, source } = options;
  let failures = 0;
  let isUsable = false;
  while (!signal.aborted) {
    // A store that is full or read-only fails only the writes of the source.
    const error = ledger && ((await tend(clock, ledger, signal)) ?? source.storeError);
    const obstacle = named?.notReadyReason;
    failures = error === undefined || obstacle === 'AwaitingLedger' ? 0 : failures + 1;
    const shouldReport = failures >= FAILURES_BEFORE_REPORT;
    isUsable = failures === 0 || (isUsable && !shouldReport);
    const { refusalReason, seenMarks } = source.view();
    // After a rollback, this process's memory may be the only evidence. Recording it stops the other replicas too, and
    // makes the stop survive a restart. Otherwise, this call only catches up on a failed write.
    await witness.write(refusalReason === undefined ? new Map() : seenMarks, signal);
    const report: ReplicaReport = {
      ledger: ledger && refusalReason,
      store: shouldReport ? error : undefined,
      usable: isUsable ? ledger?.place : undefined,
      notReady: obstacle ?? notReadyReason(source),
    };
    await witness.report(report, signal);
    // Add jitter so that the replicas do not all run at the same time.
    await pause(clock, INTERVAL_MS * (0.75 + random() / 2), signal).catch(() => undefined);
  }
}

/**
 * Resolves to the message of an error from the external store, or to undefined. A write conflict only means that another
 * replica was faster, and the API server is monitored elsewhere.
 */
async function tend(clock: Clock, ledger: MovableLedger, signal: AbortSignal): Promise<string | undefined> {
  const limit = { signal, timeoutMs: TEND_TIMEOUT_MS, what: 'the ledger migration check' };
  try {
    await withDeadline(clock, limit, (limited) => ledger.tend(limited));
    return undefined;
  } catch (error) {
    return error instanceof ExternalStoreError ? error.message : undefined;
  }
}

function notReadyReason(source: ReportLoopOptions['source']): NotReadyReason | undefined {
  if (source.isChangingOrdering === true) return 'ChangingOrdering';
  return source.view().isExhausted ? 'Exhausted' : undefined;
}
