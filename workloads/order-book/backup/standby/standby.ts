import type { DataShape, RecoveryResult } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { checkShape } from '../check-shape.ts';
import { LATER_TIMELINE } from '../fencing/fence.ts';
import { skipUnarchived } from '../fencing/take-over.ts';
import { laterTimeline } from '../histories.ts';
import { resultOf } from '../recover.ts';
import { ContinuousRestore, type Restored } from '../restore.ts';
import { type Problem, problemOf } from '../service/lease-report.ts';
import type { ReportStandby, StandbyDirectives } from './standby-lease.ts';

export interface StandbyOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** The history to start from. The standby moves on to its later timelines. */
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
/** Added to the primary's timeout for the commands that it has in flight, and for clocks that run at different rates. */
const IN_FLIGHT_MS = 5_000;
const CLOCK_RATE = 1.1;

/** Keeps a copy of an order book current from its backups until a promotion is requested. */
export class Standby {
  private readonly options: StandbyOptions;
  private archive: Archive;
  private copy: ContinuousRestore;
  private position: RecoveryResult | undefined;
  private problem: Problem | undefined;
  private verifiedMs = Number.NEGATIVE_INFINITY;
  /** When this process learned that it holds the fence. */
  private fencedMs: number | undefined;

  constructor(options: StandbyOptions) {
    this.options = options;
    this.archive = options.archive;
    this.copy = new ContinuousRestore(options.archive);
  }

  /** Resolves to the newest archived state once this standby holds the fence. Failures are reported and retried. */
  async untilPromoted(): Promise<Restored> {
    const { clock, log } = this.options;
    for (let attemptedMs = Number.NEGATIVE_INFINITY; ; await pause(clock, LEASE_MS)) {
      const directives = await this.report();
      const isUrgent = directives.isPromotionRequested || this.fencedMs !== undefined;
      if (clock.monotonic() - attemptedMs < (isUrgent ? PROMOTION_RETRY_MS : FOLLOW_MS)) continue;
      try {
        const promoted = await this.step(directives);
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
  private async step({ isPromotionRequested, shape }: StandbyDirectives): Promise<Restored | undefined> {
    const { log, recoveryId } = this.options;
    // A promotion that has written the fence must finish, even if the request was withdrawn.
    if (!(await this.findOpenHistory())) {
      // Catch up first, so that a standby that cannot take over does not stop the primary.
      await this.follow(shape);
      if (!isPromotionRequested || !(await this.archive.fence.acquire(recoveryId))) return undefined;
      log.info({ backups: this.archive.description }, 'fenced the primary');
    }
    return this.takeOver();
  }

  /** Moves to the primary's current timeline, and resolves to whether this standby has already fenced it. */
  private async findOpenHistory(): Promise<boolean> {
    for (;;) {
      const { archive } = this;
      const holder = await archive.fence.holder();
      if (holder === this.options.recoveryId) return true;
      if (holder !== undefined && holder !== LATER_TIMELINE) throw await alreadyPromoted(archive);
      // One timeline at a time, because this standby may hold the fence of any of them.
      const next = nextTimeline(archive.history, await archive.siblings());
      if (next === undefined && holder === undefined) return false;
      if (next === undefined) {
        const message = `The primary has closed ${archive.description} to restore in place or after a data loss, and its new timeline has no backups yet. If the primary is lost, restore a new order book from the closed history.`;
        throw new CodedError(errors.backupSuperseded, message);
      }
      this.archive = archive.sibling(next);
      this.copy = new ContinuousRestore(this.archive);
      this.position = undefined;
      this.verifiedMs = Number.NEGATIVE_INFINITY;
    }
  }

  private async follow(shape: DataShape | undefined): Promise<void> {
    const { clock, log } = this.options;
    const { archive } = this;
    const restored = await this.copy.catchUp();
    const position = resultOf(archive, restored);
    if (this.position === undefined)
      log.info({ sequence: position.sequence, backups: archive.description }, 'following the backups');
    this.position = position;
    if (shape !== undefined) checkShape(restored.exchange, shape);
    if (clock.monotonic() - this.verifiedMs < VERIFY_TARGET_MS) return;
    await archive.fence.verifyTarget();
    this.verifiedMs = clock.monotonic();
  }

  /** Resolves to undefined while a primary with a fence timeout may still accept commands. */
  private async takeOver(): Promise<Restored | undefined> {
    const { clock, ownFolder, recoveryId } = this.options;
    const { archive } = this;
    this.fencedMs ??= clock.monotonic();
    const restored = { ...(await this.copy.catchUp()), history: archive.history };
    const { sequence } = restored.exchange;
    const { hasStopped, timeoutSeconds } = await archive.fence.notes.read(sequence);
    const waitMs = hasStopped || timeoutSeconds === 0 ? 0 : CLOCK_RATE * 1_000 * timeoutSeconds + IN_FLIGHT_MS;
    if (clock.monotonic() - this.fencedMs < waitMs) return undefined;
    await archive.fence.notes.recordPromotion(recoveryId);
    const undone = Math.max(0, (await archive.fence.notes.promotions()) - 1);
    await archive.fence.nameSuccessor({ folder: ownFolder, sequence });
    return hasStopped && undone === 0 ? restored : skipUnarchived(restored, undone);
  }

  private async report(): Promise<StandbyDirectives> {
    const { log, recoveryId, report } = this.options;
    const { position, problem } = this;
    try {
      return await report({ recoveryId, position, problem, ...(this.fencedMs !== undefined && { hasFence: true }) });
    } catch (error) {
      log.warn({ err: error }, 'cannot update the leader Lease; retrying');
      return { isPromotionRequested: false, shape: undefined };
    }
  }
}

function nextTimeline(history: string, histories: readonly string[]): string | undefined {
  const latest = laterTimeline(history, histories);
  const others = histories.filter((one) => one !== latest);
  return latest && (nextTimeline(history, others) ?? latest);
}

async function alreadyPromoted({ fence, description, path }: Archive): Promise<CodedError> {
  const { successor } = await fence.inspect();
  const promoted = successor === undefined ? '' : `, and backs up to ${successor.folder}`;
  const undo = `delete ${path}/fenced from the backup target, after which this standby continues`;
  const otherwise = successor === undefined ? undo : `restore a new one from its backups. If it has none, ${undo}`;
  const message = `Another standby was promoted from ${description}${promoted}. Delete this order book, and recreate it as a standby of the current primary. If the promoted order book no longer exists, ${otherwise}.`;
  return new CodedError(errors.backupFenced, message);
}
