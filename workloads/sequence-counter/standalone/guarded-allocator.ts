import {
  Allocator,
  type AllocatorAction,
  type AllocatorOptions,
  type AllocatorView,
  type TakeResult,
} from '../core/allocator.ts';
import type { Instant } from '../core/lease-clock.ts';
import type { GuardedLedger } from './guarded-ledger.ts';

/** Completes the message "No numbers are issued until an administrator advances the ledger: …". */
export function withAdvanceHint(reason: string): string {
  return `${reason}. Run "sluice-counter advance <counter>=<number>" with a number above all that were issued`;
}

/**
 * An allocator that tells clients and the log why the ledger was stopped after a rollback. The base `Allocator` sees
 * only that the ledger record is closed. It also reads the ledger as often as the ledger requires.
 */
export class GuardedAllocator extends Allocator {
  private readonly ledger: Pick<GuardedLedger, 'stopReason' | 'pollMs'>;
  private nudgeAt = 0;

  constructor(options: AllocatorOptions, ledger: Pick<GuardedLedger, 'stopReason' | 'pollMs'>) {
    super(options);
    this.ledger = ledger;
  }

  override take(name: string, count: number, now: Instant): TakeResult {
    const taken = super.take(name, count, now);
    return taken.kind === 'regressed' ? { ...taken, reason: this.explain(taken.reason) } : taken;
  }

  override next(now: Instant): AllocatorAction {
    const { pollMs } = this.ledger;
    if (pollMs === undefined) return super.next(now);
    if (now.monotonic >= this.nudgeAt) {
      this.nudgeAt = now.monotonic + pollMs;
      this.nudge();
    }
    const action = super.next(now);
    return action.kind === 'wait' ? { kind: 'wait', until: Math.min(action.until, this.nudgeAt) } : action;
  }

  override view(now: Instant): AllocatorView {
    const view = super.view(now);
    return view.refusalReason === undefined ? view : { ...view, refusalReason: this.explain(view.refusalReason) };
  }

  private explain(refusalReason: string): string {
    const { stopReason } = this.ledger;
    return stopReason === undefined ? refusalReason : withAdvanceHint(stopReason);
  }
}
