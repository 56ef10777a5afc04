import { posix } from 'node:path';
import {
  type AnnotationPatch,
  backupReport,
  type FenceCheck,
  isHistoryFolder,
  MAX_LINEAGE,
  type OwnershipConflict,
} from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Archive } from '../archive.ts';
import { admitFirstStart, ConflictError, type FirstStart } from '../ownership/first-start.ts';
import { isClaimed } from '../ownership/record.ts';
import { RecordWriter } from '../ownership/writer.ts';
import { LATER_TIMELINE } from './fence.ts';
import { type Closing, type Inspected, inspectLineage, isPromoted } from './inspect-lineage.ts';
import { isAnyIntact } from './intact-history.ts';
import type { Writer } from './writer-notes.ts';

/** What the members and the operator need from a check. */
export interface FenceQuestions extends Omit<Writer, 'isResuming'>, FirstStart, Closing {
  /** The directories of the histories that the order book's data belongs to, oldest first. */
  readonly lineage?: readonly string[];
  readonly checkRequests?: readonly string[];
  /** See `memberReport`. Each is true if any member reports it. */
  readonly hasOwnData?: boolean;
  readonly knowsStandby?: boolean;
  /** The last check in the backup Lease, which an earlier process may have made. */
  readonly lastCheck?: FenceCheck | undefined;
}

/** The interval of the checks that no member waits for. The archiver reads the current history's fence more often. */
const CHECK_MS = 15_000;

/**
 * Checks that the order book still owns its data: that no standby was promoted from the current history, or from an
 * earlier one that the data belongs to. An OrderBook gets a new history with each new UID and each new timeline.
 */
export class FenceWatch {
  private readonly archive: Archive;
  private readonly clock: Clock;
  private readonly writer: RecordWriter;
  private result: { readonly check: FenceCheck; readonly fenced: Archive | undefined } | undefined;
  /** The requests of the last check, and the conflict that it found, if it failed. */
  private failure:
    | { readonly requests: readonly string[]; readonly conflict: OwnershipConflict | undefined }
    | undefined;
  /** When a check last found that the record had lost the current history. */
  lostAtMs: number | undefined;
  private last = { question: '', atMs: 0 };
  /** Why the last check could not use the ownership record, although it succeeded. */
  recordProblem: Error | undefined;

  constructor(archive: Archive, clock: Clock) {
    this.archive = archive;
    this.clock = clock;
    this.writer = new RecordWriter(archive, clock);
  }

  /** Whether the last check found a fence in any history of the data. Undefined before the first check. */
  get isFenced(): boolean | undefined {
    return this.result && this.result.fenced !== undefined;
  }

  get isHistoryLost(): boolean {
    return this.failure?.conflict?.type === 'HistoryLost';
  }

  /** The annotations of the backup Lease. Until this process has checked a fence, the previous report stays. */
  annotations(): AnnotationPatch {
    const { archive, failure } = this;
    const { check, fenced = archive.fence.isPresent ? archive : undefined } = this.result ?? {};
    const problems = backupReport.patch({ failedRequests: failure?.requests, conflict: failure?.conflict });
    if (fenced === undefined && check === undefined) return problems;
    const { description: fenceLocation } = fenced ?? archive;
    const isFenced = fenced !== undefined;
    return { ...problems, ...backupReport.write({ isFenced, fenceLocation, fenceCheck: check }) };
  }

  /** Resolves to whether it checked for a new question. The caller must have read the questions before the call. */
  async check(questions: FenceQuestions): Promise<boolean> {
    const { lineage = [], checkRequests = [], stop, timeoutSeconds, isClosing, mayUndo, knowsStandby } = questions;
    const earlier = [...new Set(lineage)].filter((folder) => isHistoryFolder(folder) && folder !== this.archive.path);
    const question = JSON.stringify([earlier, checkRequests, stop, timeoutSeconds, isClosing, mayUndo, knowsStandby]);
    const isNew = question !== this.last.question;
    if (!isNew && this.clock.monotonic() - this.last.atMs < CHECK_MS) return false;
    try {
      if (this.needsAdmission(earlier, questions)) await admitFirstStart(this.archive, questions);
      this.result = await this.answer(earlier.slice(1 - MAX_LINEAGE), questions);
    } catch (error) {
      this.failure = { requests: checkRequests, conflict: error instanceof ConflictError ? error.conflict : undefined };
      throw error;
    }
    this.failure = undefined;
    this.last = { question, atMs: this.clock.monotonic() };
    return isNew;
  }

  /** A published check counts as lineage, so none is published before the admission. That holds for one target only. */
  private needsAdmission(earlier: readonly string[], { lineage = [], hasOwnData, lastCheck }: FenceQuestions): boolean {
    if (hasOwnData === true || earlier.length > 0) return false;
    const wasAdmittedElsewhere =
      lastCheck?.writer?.isClaimed === true && !lastCheck.unfenced.includes(this.archive.description);
    return lineage.length === 0 || wasAdmittedElsewhere;
  }

  private async answer(earlier: readonly string[], questions: FenceQuestions): Promise<FenceWatch['result']> {
    const { checkRequests: requests = [], timeoutSeconds, isClosing = false } = questions;
    const writer = { isResuming: requests.length > 0, timeoutSeconds, stop: await this.stopToRecord(questions) };
    const wasReplaced =
      questions.wasReplaced === true || (isClosing && (await this.undoesLostPromotion(earlier, writer, questions)));
    const { others, own } = await inspectLineage(this.archive, earlier, writer, { ...questions, wasReplaced });
    const histories = [...others, own];
    const promoted = histories.findLast(isPromoted);
    const isSuperseded = own.holder === LATER_TIMELINE;
    const hasStandby = histories.some((one) => one.hasStandby);
    // The members must also reject commands if a later timeline has closed the current history.
    const fenced =
      histories.findLast((one) => isPromoted(one) && one.holder !== undefined) ??
      (isSuperseded && !isClosing ? own : undefined);
    const isWriter = promoted === undefined && !isSuperseded && !wasReplaced;
    // Without a fence, a replaced order book uploads the snapshot that an undo needs, which must not pass for current.
    if (!isWriter && fenced === undefined && !isSuperseded) await own.archive.fence.notes.recordLoss();
    this.recordProblem = histories.find((one) => one.recordProblem !== undefined)?.recordProblem;
    if (isWriter) await this.keepRecord(histories, own, earlier.at(-1), questions);
    const check: FenceCheck = {
      folders: [...earlier, this.archive.path],
      unfenced: histories.filter((one) => one !== fenced && !isPromoted(one)).map(({ archive }) => archive.description),
      hasStandby,
      requests,
      ...(promoted?.successor !== undefined && { successor: promoted.successor }),
      writer: {
        ...(promoted !== undefined && { fencedFolder: promoted.archive.path }),
        ...(promoted !== undefined && fenced === undefined && { replacedLocation: promoted.archive.description }),
        ...(writer.stop !== undefined && { stoppedAt: writer.stop.sequence }),
        ...(timeoutSeconds !== undefined && { timeoutSeconds }),
        isFollowed: own.hasStandby,
        isSuperseded,
        isClaimed: isWriter && this.recordProblem === undefined,
      },
    };
    return { check, fenced: fenced?.archive };
  }

  /**
   * Closing a lost history would hide the loss, and the restored order book would start without any check. It therefore
   * counts as the undo of a promotion, and rejects unless the user has confirmed one.
   */
  private async undoesLostPromotion(
    earlier: readonly string[],
    writer: Writer,
    questions: FenceQuestions,
  ): Promise<boolean> {
    const { others, own } = await inspectLineage(this.archive, earlier, writer, {});
    const found = [...others, own];
    const isOpen = found.every(({ recordProblem }) => recordProblem === undefined) && own.holder === undefined;
    if (!isOpen || found.some(isPromoted)) return false;
    const loss = await this.findLoss(found, earlier.at(-1), questions);
    if (loss !== undefined && questions.mayUndo !== true) throw loss;
    return loss !== undefined;
  }

  /** Rejects if a standby may have been promoted unnoticed. Without a standby, the record is not needed to go on. */
  private async keepRecord(
    histories: readonly Inspected[],
    own: Inspected,
    predecessor: string | undefined,
    questions: FenceQuestions,
  ): Promise<void> {
    const { knowsStandby = false, lastCheck } = questions;
    const hasStandby = histories.some((one) => one.hasStandby);
    if (this.recordProblem === undefined) {
      const loss = await this.findLoss(histories, predecessor, questions);
      if (loss !== undefined) throw loss;
      const wasCheckedHere = lastCheck?.folders.at(-1) === this.archive.path && !this.hasMoved(lastCheck);
      const wasClaimed = wasCheckedHere && lastCheck.writer?.isClaimed === true;
      if (wasClaimed && !isClaimed(own.entry)) this.lostAtMs = this.clock.now();
      const wasMissing = this.isHistoryLost || !isClaimed(own.entry);
      await this.writer
        .maintain({ predecessor, wasMissing, isFollowed: own.hasStandby, knowsStandby })
        .catch((error: Error) => {
          this.recordProblem = error;
        });
    } else if (hasStandby || knowsStandby) {
      throw this.recordProblem;
    }
  }

  /** Returns the conflict if a standby is known, and the target has lost everything that could show its promotion. */
  private async findLoss(
    histories: readonly Inspected[],
    predecessor: string | undefined,
    questions: FenceQuestions,
  ): Promise<ConflictError | undefined> {
    const { lastCheck, ignoredHistory } = questions;
    // A member whose volume was just replaced learns of the standby from the last check, which must therefore stay.
    const knowsStandby = questions.knowsStandby === true || lastCheck?.hasStandby === true;
    const folder = predecessor ?? this.archive.path;
    const isAbandoned = lastCheck?.hasStandby === true && this.hasMoved(lastCheck);
    if (!knowsStandby || isAbandoned || ignoredHistory === posix.basename(folder)) return undefined;
    if (await isAnyIntact(histories, { path: this.archive.path, predecessor, lastCheck })) return undefined;
    for (const { archive } of histories) await archive.fence.notes.recordLoss();
    const message = `A standby has followed ${this.archive.other(folder).description}, and its ownership record is missing.`;
    return new ConflictError({ type: 'HistoryLost', folder }, message);
  }

  /** The operator lets the target change only if there is no standby, or the user has abandoned it. */
  private hasMoved(lastCheck: FenceCheck | undefined): boolean {
    const { path, description } = this.archive;
    return lastCheck?.folders.at(-1) === path && !lastCheck.unfenced.includes(description);
  }

  /** Members without a standby may resume while the target is unreachable, and could not take the note back. */
  private async stopToRecord({ stop, isClosing = false }: FenceQuestions): Promise<Writer['stop']> {
    if (stop === undefined || isClosing) return stop;
    return (await this.archive.fence.inspect()).hasStandby ? stop : undefined;
  }
}
