import { hash } from 'node:crypto';
import { backupErrors, type DataShape, type RecoveryResult } from '@sluice/contract';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Archive } from '../archive.ts';
import { checkShape } from '../check-shape.ts';
import { continueHistory } from '../continue-history.ts';
import { recordPromotion } from '../fencing/take-over.ts';
import { LeaseWatch } from '../ownership/lease.ts';
import { isClaimed } from '../ownership/record.ts';
import type { Follower } from '../ownership/succession.ts';
import { resultOf } from '../recover.ts';
import { ContinuousRestore, type Restored } from '../restore.ts';
import { uncheckedAccounts } from '../restore-warnings.ts';
import { type Problem, problemOf } from '../service/lease-report.ts';
import { findPrimary, hasStopped, type Primary } from './primary.ts';
import type { ReportStandby, StandbyDirectives } from './standby-lease.ts';

export interface StandbyOptions extends Follower {
  readonly clock: Clock;
  readonly log: Logger;
  /** The history to start from. The standby moves on to whichever continues it. */
  readonly archive: Archive;
  readonly report: ReportStandby;
}

const LEASE_MS = 1_000;
/** The interval between reads of the backups. It does not affect the RPO, because a promotion reads them again. */
const FOLLOW_MS = 15_000;
const PROMOTION_RETRY_MS = 3_000;
/** How long a standby that has enrolled looks for the primary's acknowledgement at the shorter interval. */
const ACKNOWLEDGEMENT_MS = 60_000;
/** How often the standby enrolls again. That also shows a revoked permission to write before a disaster. */
const ENROLL_MS = 900_000;

/** Keeps a copy of an order book current from its backups until a promotion is requested. */
export class Standby {
  private readonly options: StandbyOptions & { readonly enrollmentId: string };
  private copy: ContinuousRestore;
  private position: RecoveryResult | undefined;
  private problem: Problem | undefined;
  /** Reports the promotion of another standby. It lasts while the record is lost, or this one's is requested. */
  private rivalError: unknown;
  private verifiedMs = Number.NEGATIVE_INFINITY;
  /** The first enrollment that still awaits an acknowledgement. Replication can overwrite each one in a replica. */
  private enrolledMs: number | undefined;
  private isConfirmed = true;
  private readonly lease: LeaseWatch;
  private hasFence = false;
  /** `requested` once the lease has been read after the request, so that a further renewal is a later one. */
  private request: 'none' | 'requested' | 'refused' = 'none';

  constructor(options: StandbyOptions) {
    const targetId = hash('sha256', options.archive.description).slice(0, 8);
    this.options = { ...options, enrollmentId: `${options.recoveryId}-${targetId}` };
    this.lease = new LeaseWatch(options.clock);
    this.copy = new ContinuousRestore(options.archive);
  }

  /** Resolves to the newest archived state once this standby holds the fence. Failures are reported and retried. */
  async untilPromoted(): Promise<Restored> {
    const { clock, log } = this.options;
    for (let attemptedMs = Number.NEGATIVE_INFINITY; ; await pause(clock, LEASE_MS)) {
      const directives = await this.report();
      const isUrgent = directives.isPromotionRequested || this.hasFence || this.awaitsPrimary;
      if (clock.monotonic() - attemptedMs < (isUrgent ? PROMOTION_RETRY_MS : FOLLOW_MS)) continue;
      try {
        const promoted = await this.step(directives);
        this.problem = undefined;
        if (promoted !== undefined) return promoted;
      } catch (error) {
        const problem = problemOf(error as Error);
        if (problem.message !== this.problem?.message) log.error({ err: error }, 'the standby failed; retrying');
        if (problem.code === backupErrors.fenced) this.rivalError = error;
        this.problem = problem;
      }
      attemptedMs = clock.monotonic();
    }
  }

  /** Resolves to the final state if the standby is promoted. */
  private async step(directives: StandbyDirectives): Promise<Restored | undefined> {
    const { isPromotionRequested, mayPromoteUnconfirmed = false, isPromotionForced: isForced = false } = directives;
    const { log, recoveryId } = this.options;
    let primary = await this.findPrimary(directives);
    // A promotion that has written a fence must finish, even if the request was withdrawn.
    if (primary.unfenced.length === primary.open.length) {
      this.hasFence = false;
      const lease = await this.lease.observe(primary.open, primary.source);
      // Catch up first, so that a standby that cannot take over does not stop the primary.
      await this.follow(primary, directives.shape);
      if (!isPromotionRequested || !(primary.isConfirmed || mayPromoteUnconfirmed)) return undefined;
      // A refusal lasts, because the request must not take effect by surprise in a later outage of the primary.
      if (this.request === 'none') this.request = 'requested';
      else if (lease === 'renewed') this.request = 'refused';
      const hasExpired = lease === 'expired' && this.request !== 'refused';
      if (!isForced && !hasExpired && !hasStopped(primary, this.position?.sequence)) return undefined;
    } else if (primary.unfenced.length > 0) {
      // The primary may have started a timeline since the first fence. Once fenced, it would never upload a snapshot.
      await this.copy.catchUp();
    }
    for (const { archive } of primary.unfenced) {
      if (!(await archive.fence.acquire(recoveryId))) return undefined;
      log.info({ backups: archive.description }, 'fenced the primary');
    }
    this.hasFence = true;
    // The lease may have been renewed just before the fence.
    if (primary.unfenced.length > 0) primary = await this.findPrimary(directives);
    return primary.unfenced.length === 0 ? this.takeOver(primary, isForced) : undefined;
  }

  private async findPrimary(directives: StandbyDirectives): Promise<Primary> {
    const { archive: start } = this.options;
    // Without its record, the first history no longer leads to the one that this process has reached.
    const isRecorded = isClaimed((await start.fence.inspect()).entry);
    const primary = await findPrimary(isRecorded ? start : this.copy.archive, this.options, directives);
    const isUnmoved = primary.source.path === this.copy.archive.path;
    const mayReplaceRival = (isUnmoved && !isRecorded) || directives.isPromotionRequested;
    if (mayReplaceRival && this.rivalError && directives.removedFence === undefined) throw this.rivalError;
    this.rivalError = undefined;
    if (isUnmoved) return primary;
    this.copy = new ContinuousRestore(primary.source);
    this.position = undefined;
    this.enrolledMs = undefined;
    this.verifiedMs = Number.NEGATIVE_INFINITY;
    return primary;
  }

  private get awaitsPrimary(): boolean {
    const waitedMs = this.options.clock.monotonic() - (this.enrolledMs ?? Number.NEGATIVE_INFINITY);
    return !this.isConfirmed && waitedMs < ACKNOWLEDGEMENT_MS && !this.hasFence;
  }

  private async follow({ isEnrolled, isConfirmed }: Primary, shape: DataShape | undefined): Promise<void> {
    const { clock, log, enrollmentId } = this.options;
    const restored = await this.copy.catchUp();
    const position = resultOf(this.copy.archive, restored);
    if (this.position === undefined)
      log.info({ sequence: position.sequence, backups: this.copy.archive.description }, 'following the backups');
    this.position = position;
    this.isConfirmed = isConfirmed;
    if (isConfirmed) this.enrolledMs = undefined;
    if (shape !== undefined) checkShape(restored.exchange, shape);
    if (isEnrolled && clock.monotonic() - this.verifiedMs < ENROLL_MS) return;
    await this.copy.archive.fence.enroll(enrollmentId, clock.now());
    this.verifiedMs = clock.monotonic();
    if (!isEnrolled) this.enrolledMs ??= this.verifiedMs;
  }

  /** Resolves to undefined while the primary may still accept commands. */
  private async takeOver(primary: Primary, isForced: boolean): Promise<Restored | undefined> {
    const { source, open } = primary;
    const lease = await this.lease.observe(open, source);
    const restored = await this.copy.catchUp();
    const lastArchived = restored.exchange.sequence;
    const prefersAvailability = isForced && open.every(({ timeoutSeconds }) => timeoutSeconds === 0);
    if (lease !== 'expired' && !hasStopped(primary, lastArchived) && !prefersAvailability) return undefined;
    const unarchived = await recordPromotion(this.options, primary, lastArchived, this.options.clock.now());
    // An order book that was restored from the source may have claimed it before the record named this one.
    if ((await this.findPrimary({ isPromotionRequested: true })).unfenced.length > 0) return undefined;
    const isUnchecked = open.at(-1)?.mayHaveContinued === true;
    continueHistory(restored.exchange, { unarchived, isUnchecked });
    const report = isUnchecked ? uncheckedAccounts(restored.exchange) : [];
    return { ...restored, history: source.history, sequence: lastArchived, report };
  }

  private async report(): Promise<StandbyDirectives> {
    const { log, recoveryId, report } = this.options;
    const { problem, awaitsPrimary } = this;
    try {
      const directives = await report({
        recoveryId,
        // The standby counts as starting until the primary has had time to acknowledge it.
        position: awaitsPrimary ? undefined : this.position,
        problem,
        ...(this.hasFence && { hasFence: true }),
        ...(this.request === 'refused' && { isRefused: true }),
        ...(!this.isConfirmed && !awaitsPrimary && { isUnconfirmed: true }),
      });
      if (!directives.isPromotionRequested) this.request = 'none';
      else if (directives.wasRefused === true) this.request = 'refused';
      return directives;
    } catch (error) {
      log.warn({ err: error }, 'cannot update the leader Lease; retrying');
      return { isPromotionRequested: false };
    }
  }
}
