import {
  type AnnotationPatch,
  type backupDirectives,
  backupReport,
  type FenceCheck,
  isHistoryFolder,
  lossIdOf,
  MAX_LINEAGE,
  type ValuesOf,
} from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Archive, FenceState } from '../archive.ts';
import { admitData, admitFirstStart, conflictError, type FirstStart, requireEnd } from '../ownership/first-start.ts';
import { LeaseWatch } from '../ownership/lease.ts';
import { isClaimed, LATER_TIMELINE } from '../ownership/record.ts';
import { RecordWriter } from '../ownership/writer.ts';
import { closeLineage, inspectLineage, type Lineage } from './inspect-lineage.ts';
import { repeatPromotion } from './take-over.ts';

/** What the members and the operator need from a check. */
export interface FenceQuestions extends FirstStart, ValuesOf<typeof backupDirectives> {
  /** The directories of the histories that the order book's data belongs to, oldest first. */
  readonly lineage?: readonly string[];
  readonly checkRequests?: readonly string[];
  /** See `memberReport`. Each is true if any member reports it. */
  readonly hasOwnData?: boolean;
  readonly knowsStandby?: boolean;
  readonly wasReplaced?: boolean;
  /** Whether a member has its data and is cleared to accept commands. */
  readonly isRunning?: boolean;
  /** The fence timeout that every member enforces, even after a restart. Undefined unless all of them report one. */
  readonly timeoutSeconds?: number | undefined;
  /** Set while all members are paused: the ID of the pause, and the last command. */
  readonly stop?: { readonly id: string; readonly sequence: number } | undefined;
  /** The last check in the backup Lease, which an earlier process may have made. */
  readonly lastCheck?: FenceCheck | undefined;
}

interface Result {
  readonly check: FenceCheck;
  readonly fenced: Archive | undefined;
  /** The histories whose leases are renewed. Undefined unless this order book is a writer with a standby. */
  readonly leased: readonly Archive[] | undefined;
}

/** The interval of the checks that no member waits for. The archiver reads the current history's fence more often. */
const CHECK_MS = 15_000;

/**
 * Checks that the order book still owns its data: that no standby was promoted from the current history, or from an
 * earlier one that the data belongs to. An OrderBook gets a new history with each new UID and each new timeline.
 */
export class FenceWatch {
  readonly writer: RecordWriter;
  private readonly archive: Archive;
  private readonly clock: Clock;
  private readonly successors: LeaseWatch;
  private result: Result | undefined;
  /** What the last check reports if it has failed. */
  private failure: Pick<ValuesOf<typeof backupReport>, 'failedRequests' | 'conflict'> | undefined;
  /** When a check last found that the record had lost the current history. */
  lostAtMs: number | undefined;
  private hasCheckedData = false;
  /** The user has decided about a lost history. That still holds if the next conflict needs another annotation. */
  private isLossAccepted = false;
  private last = { question: '', atMs: 0 };
  /** Why the last check could not write the ownership record, although it succeeded. */
  recordProblem: Error | undefined;

  constructor(archive: Archive, clock: Clock) {
    this.archive = archive;
    this.clock = clock;
    this.writer = new RecordWriter(archive, clock);
    this.successors = new LeaseWatch(clock);
  }

  /** Whether the first snapshot may be taken. It would make the history look current, and end the checks of its data. */
  get mayStartHistory(): boolean {
    // The undo of a promotion needs a snapshot, and a lost history confirms no standby.
    if (this.isHistoryLost) return this.hasCheckedData;
    return this.failure?.conflict === undefined && this.result !== undefined && this.result.fenced === undefined;
  }

  get leased(): Result['leased'] {
    return this.failure?.conflict === undefined ? this.result?.leased : undefined;
  }

  get isHistoryLost(): boolean {
    return this.failure?.conflict?.type === 'HistoryLost';
  }

  /** The annotations of the backup Lease. Until this process has checked a fence, the previous report stays. */
  annotations(): AnnotationPatch {
    const { archive, failure } = this;
    const { check, fenced = archive.fence.isPresent ? archive : undefined } = this.result ?? {};
    const problems = backupReport.patch({ failedRequests: failure?.failedRequests, conflict: failure?.conflict });
    if (fenced === undefined && check === undefined) return problems;
    const { description: fenceLocation } = fenced ?? archive;
    const isFenced = fenced !== undefined;
    return { ...problems, ...backupReport.write({ isFenced, fenceLocation, fenceCheck: check }) };
  }

  /** Resolves to whether it checked for a new question. The caller must have read the questions before the call. */
  async check(questions: FenceQuestions): Promise<boolean> {
    const { lineage = [], checkRequests = [], stop, timeoutSeconds, close, mayUndo, knowsStandby } = questions;
    const earlier = [...new Set(lineage)].filter((folder) => isHistoryFolder(folder) && folder !== this.archive.path);
    const decisions = [close, mayUndo, String(questions.survivorSequence)];
    const question = JSON.stringify([earlier, checkRequests, stop, timeoutSeconds, knowsStandby, decisions]);
    const { lastCheck, hasOwnData } = questions;
    const start = { ...questions, nowMs: this.clock.now(), watch: this.successors };
    const isNew = question !== this.last.question;
    if (!isNew && this.clock.monotonic() - this.last.atMs < CHECK_MS) return false;
    this.isLossAccepted ||= questions.ignoredHistory === lossIdOf(earlier.at(-1) ?? this.archive.path, lastCheck);
    try {
      // Backups without their record may be from before the order book left this target and returned.
      const own = this.result === undefined ? await this.archive.fence.inspect() : undefined;
      if (own?.mayHaveContinued && (await this.archive.lastBackupMs()) > 0) await markLost(own);
      // A published check counts as lineage, so none is published before the admission. That holds for one target only.
      const isAdmitted = lineage.length > 0 && !this.hasLeft(lastCheck);
      if (!hasOwnData && earlier.length === 0 && !isAdmitted) await admitFirstStart(this.archive, start);
      const archives = earlier.slice(1 - MAX_LINEAGE).map((folder) => this.archive.other(folder));
      this.result = await this.answer(archives, start);
    } catch (error) {
      this.failure = { failedRequests: checkRequests, conflict: (error as ValuesOf<typeof backupReport>).conflict };
      this.hasCheckedData = questions.dataSequence !== undefined;
      throw error;
    }
    this.failure = undefined;
    this.isLossAccepted = false;
    this.last = { question, atMs: this.clock.monotonic() };
    return isNew;
  }

  private async answer(earlier: Archive[], questions: FenceQuestions): Promise<Result> {
    const { archive } = this;
    const { checkRequests: requests = [], mayUndo = false, removedFence } = questions;
    const isClosing = questions.close === archive.history;
    const stoppedAt = await this.recordStop(questions, isClosing);
    let lineage = await inspectLineage(archive, earlier, removedFence);
    let { wasReplaced = false } = questions;
    if (isClosing) {
      // Closing a lost history would hide the loss, so it counts as the undo of a promotion.
      const loss = wasReplaced ? undefined : await this.findLoss(lineage, earlier, questions);
      if (loss !== undefined && !mayUndo) throw loss;
      wasReplaced ||= loss !== undefined;
      await closeLineage(lineage, { wasReplaced, mayUndo }, this.successors);
      lineage = await inspectLineage(archive, earlier);
    }
    const { own, all } = lineage;
    const promoted = all.findLast(({ isReplaced }) => isReplaced);
    const isSuperseded = own.holder === LATER_TIMELINE;
    // The members must also reject commands if a later timeline has closed the current history.
    const fenced =
      all.findLast((one) => one.isReplaced && one.holder !== undefined) ??
      (isSuperseded && !isClosing ? own : undefined);
    const isWriter = promoted === undefined && !isSuperseded && !wasReplaced;
    // Without a fence, a replaced order book uploads the snapshot that an undo needs, which must not pass for current.
    if (!isWriter && fenced === undefined && !isSuperseded) await markLost(own);
    const open = all.filter(({ holder }) => holder === undefined).map((one) => one.archive);
    this.recordProblem = undefined;
    if (isWriter) await this.keepRecord(lineage, earlier, questions);
    else this.writer.release();
    // A book whose lost record was just written again has its standbys back.
    const current = isWriter && !isClaimed(own.entry) ? await archive.fence.inspect() : own;
    const hasStandby = [...all, current].some((one) => one.hasStandby);
    const leased = isWriter && hasStandby ? open : undefined;
    const isRenewing = leased !== undefined && requests.length > 0;
    const lease = isRenewing ? await this.writer.renew(leased) : undefined;
    if (isRenewing && lease === undefined) throw new Error('The ownership record has changed during its check.');
    const isClaimant = isWriter && this.recordProblem === undefined;
    const decisions = (questions.lastCheck?.writer?.decisions ?? 0) + Number(isClaimant && this.isLossAccepted);
    const check: FenceCheck = {
      folders: [...earlier, archive].map(({ path }) => path),
      unfenced: all.filter((one) => one !== fenced && !one.isReplaced).map((one) => one.archive.description),
      hasStandby,
      requests,
      ...(promoted?.successor !== undefined && { successor: promoted.successor }),
      writer: {
        ...(promoted !== undefined && { fencedFolder: promoted.archive.path }),
        ...(promoted !== undefined && fenced === undefined && { replacedLocation: promoted.archive.description }),
        ...(fenced !== undefined && { fenceId: fenced.id }),
        ...(stoppedAt !== undefined && { stoppedAt }),
        ...(lease?.timeoutSeconds && { timeoutSeconds: lease.timeoutSeconds }),
        isFollowed: current.hasStandby,
        isSuperseded,
        isClaimed: isClaimant,
        ...(decisions > 0 && { decisions }),
      },
    };
    return { check, fenced: fenced?.archive, leased };
  }

  /** Records that all members are paused, or that one resumes. Resolves to the last command of a recorded pause. */
  private async recordStop({ stop, checkRequests = [] }: FenceQuestions, isClosing: boolean) {
    if (stop === undefined && checkRequests.length === 0) return undefined;
    const { fence } = this.archive;
    const { hasStandby, stoppedAt } = await fence.inspect();
    if (stop === undefined && stoppedAt !== undefined)
      await fence.update((entry) => ({ stop: entry.stop && { ...entry.stop, hasEnded: true } }));
    // Members without a standby may resume while the target is unreachable, and could not take the record back.
    if (stop === undefined || (!hasStandby && !isClosing)) return undefined;
    this.writer.release();
    await fence.update((entry) =>
      entry.stop?.id === stop.id && entry.stop.sequence === stop.sequence ? {} : { stop: { ...stop, hasEnded: false } },
    );
    return stop.sequence;
  }

  /** Rejects if the members must not accept commands. Without a standby, they do not need a writable record. */
  private async keepRecord(lineage: Lineage, earlier: Archive[], questions: FenceQuestions): Promise<void> {
    const { archive } = this;
    const { lastCheck, timeoutSeconds, isRunning = false, promotedFrom } = questions;
    const wasCheckedHere = lastCheck?.folders.at(-1) === archive.path && !this.hasMoved(lastCheck);
    const isFirstContact = !(wasCheckedHere && isRunning) && (await archive.range()) === undefined;
    const isNewTarget = isFirstContact && !(await requireEnd(archive, earlier, questions));
    const loss = await this.findLoss(lineage, earlier, questions);
    if (loss !== undefined) throw loss;
    const continued = isNewTarget ? await admitData(archive, earlier, questions) : undefined;
    const isFirst = isNewTarget && earlier.length === 0 && [undefined, promotedFrom?.folder].includes(continued);
    if (isFirst && promotedFrom !== undefined) await repeatPromotion(lineage.own, promotedFrom);
    if (wasCheckedHere && lastCheck.writer?.isClaimed === true && !isClaimed(lineage.own.entry))
      this.lostAtMs = this.clock.now();
    await this.writer.maintain(lineage, continued ?? earlier.at(-1)?.path, timeoutSeconds).catch((error: Error) => {
      if (lineage.all.some(({ hasStandby }) => hasStandby)) throw error;
      this.recordProblem = error;
    });
  }

  /** Returns the conflict if a standby is known, and the target has lost the record that would show its promotion. */
  private async findLoss({ own, all }: Lineage, earlier: Archive[], { lastCheck, knowsStandby }: FenceQuestions) {
    // A member whose volume was just replaced learns of the standby from the last check, which must therefore stay.
    const wasFollowed = knowsStandby === true || lastCheck?.hasStandby === true;
    const { path: folder, description } = earlier.at(-1) ?? this.archive;
    const isAbandoned = lastCheck?.hasStandby === true && this.hasLeft(lastCheck);
    if (!wasFollowed || isAbandoned || this.isLossAccepted) return undefined;
    // This process may have claimed its history as a first start, before the members reported the earlier one.
    const isPremature = earlier.length > 0 && own.entry.predecessor === undefined;
    const isIntact = all.some((one) => isClaimed(one.entry) && !(one === own && isPremature));
    const hasSuccessor = own.holder !== undefined || all.some(({ isReplaced }) => isReplaced);
    if (isIntact || hasSuccessor || this.writer.holdsLease) return undefined;
    for (const state of all) await markLost(state);
    const message = `A standby has followed ${description}, and its ownership record is missing.`;
    return conflictError({ type: 'HistoryLost', folder }, message);
  }

  /** Whether the order book was the writer in another target. It can leave a standby only if the user has abandoned it. */
  private hasLeft(lastCheck: FenceCheck | undefined): boolean {
    return lastCheck?.writer?.isClaimed === true && this.hasMoved(lastCheck);
  }

  private hasMoved(lastCheck: FenceCheck | undefined): boolean {
    const { path, description } = this.archive;
    return lastCheck?.folders.at(-1) === path && !lastCheck.unfenced.includes(description);
  }
}

/** It never rejects, because the members must stop even if the target accepts no writes. Every check repeats it. */
async function markLost({ archive, entry }: FenceState): Promise<void> {
  if (entry.isLost !== true) await archive.fence.update(() => ({ isLost: true })).catch(() => undefined);
}
