import type { RecoveryResult } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { laterTimeline } from '../histories.ts';
import { resultOf } from '../recover.ts';
import { ContinuousRestore, type Restored } from '../restore.ts';
import { type Problem, problemOf } from '../service/lease-report.ts';
import type { ReportStandby } from './standby-lease.ts';

export interface StandbyOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly archive: Archive;
  /** Identifies this standby in the fence, across restarts. */
  readonly recoveryId: string;
  /** The directory to which this order book backs up after its promotion. */
  readonly ownFolder: string;
  readonly report: ReportStandby;
}

const LEASE_MS = 1_000;
/** The interval between reads of the backups. It does not affect the RPO, because a promotion reads them again. */
const FOLLOW_MS = 15_000;
const PROMOTION_RETRY_MS = 3_000;
/** How often the standby checks that it could write the fence, so that a revoked permission shows before a disaster. */
const VERIFY_TARGET_MS = 3_600_000;

/** Keeps a copy of an order book current from its backups until a promotion is requested. */
export class Standby {
  private readonly options: StandbyOptions;
  private readonly copy: ContinuousRestore;
  private position: RecoveryResult | undefined;
  private problem: Problem | undefined;
  private verifiedMs = Number.NEGATIVE_INFINITY;

  constructor(options: StandbyOptions) {
    this.options = options;
    this.copy = new ContinuousRestore(options.archive);
  }

  /** Resolves to the newest archived state once this standby holds the fence. Failures are reported and retried. */
  async untilPromoted(): Promise<Restored> {
    const { clock, log } = this.options;
    for (let attemptedMs = Number.NEGATIVE_INFINITY; ; await pause(clock, LEASE_MS)) {
      const isRequested = await this.report();
      if (clock.monotonic() - attemptedMs < (isRequested ? PROMOTION_RETRY_MS : FOLLOW_MS)) continue;
      try {
        const promoted = await this.step(isRequested);
        this.problem = undefined;
        if (promoted !== undefined) return promoted;
      } catch (error) {
        const problem = problemOf(error as Error);
        if (problem.message !== this.problem?.message) log.error({ err: error }, 'the standby failed; retrying');
        this.problem = problem;
      }
      attemptedMs = clock.monotonic();
    }
  }

  /** Resolves to the final state if the standby is promoted. */
  private async step(isRequested: boolean): Promise<Restored | undefined> {
    const { archive, log, recoveryId, ownFolder } = this.options;
    // A promotion that has written the fence must finish, even if the request was withdrawn.
    if (!(await archive.fence.check(recoveryId))) {
      // Catch up first, so that a standby that cannot take over does not stop the primary.
      await this.follow();
      if (!isRequested) return undefined;
      await archive.fence.acquire(recoveryId);
      log.info({ backups: archive.description }, 'fenced the primary');
    }
    const restored = await this.copy.catchUp();
    await archive.fence.nameSuccessor({ folder: ownFolder, sequence: restored.exchange.sequence });
    return restored;
  }

  private async follow(): Promise<void> {
    const { archive, clock, log } = this.options;
    const position = resultOf(archive, await this.copy.catchUp());
    if (this.position === undefined) log.info({ sequence: position.sequence }, 'following the backups');
    this.position = position;
    const later = laterTimeline(archive.history, await archive.siblings());
    if (later !== undefined) {
      const message = `The primary was restored in place or accepted a data loss, and no longer backs up to ${archive.description}. Set spec.bootstrap.recovery.uid to ${later}.`;
      throw new CodedError(errors.backupSuperseded, message);
    }
    if (clock.monotonic() - this.verifiedMs < VERIFY_TARGET_MS) return;
    await archive.fence.verifyTarget();
    this.verifiedMs = clock.monotonic();
  }

  private report(): Promise<boolean> {
    const { log, recoveryId, report } = this.options;
    return report({ recoveryId, position: this.position, problem: this.problem }).catch((error: unknown) => {
      log.warn({ err: error }, 'cannot update the leader Lease; retrying');
      return false;
    });
  }
}
