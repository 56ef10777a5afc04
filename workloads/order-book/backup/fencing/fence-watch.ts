import { type AnnotationPatch, backupReport, type FenceCheck, isHistoryFolder, MAX_LINEAGE } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Archive } from '../archive.ts';
import { laterTimeline, previousTimeline } from '../histories.ts';
import { type FenceState, LATER_TIMELINE } from './fence.ts';
import type { Writer } from './writer-notes.ts';

/** What the members and the operator need from a check. */
export interface FenceQuestions extends Omit<Writer, 'isResuming'> {
  /** The directories of the histories that the order book's data belongs to, oldest first. */
  readonly lineage?: readonly string[];
  readonly checkRequests?: readonly string[];
  /** Whether the current history must be closed for a restore in place. */
  readonly isClosing?: boolean;
  /** Whether a member has seen a fence, so that a restore in place undoes a promotion. */
  readonly wasReplaced?: boolean;
}

interface Inspected extends FenceState {
  readonly archive: Archive;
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
  private result: { readonly check: FenceCheck; readonly fenced: Archive | undefined } | undefined;
  /** The requests of the last check, if it failed. */
  private failedRequests: readonly string[] | undefined;
  private last = { question: '', atMs: 0 };

  constructor(archive: Archive, clock: Clock) {
    this.archive = archive;
    this.clock = clock;
  }

  /** The annotations of the backup Lease. Until this process has checked a fence, the previous report stays. */
  annotations(): AnnotationPatch {
    const { archive, failedRequests } = this;
    const { check, fenced = archive.fence.isPresent ? archive : undefined } = this.result ?? {};
    const failure = backupReport.patch({ failedRequests });
    if (fenced === undefined && check === undefined) return failure;
    const { description: fenceLocation } = fenced ?? archive;
    return { ...failure, ...backupReport.write({ isFenced: fenced !== undefined, fenceLocation, fenceCheck: check }) };
  }

  /** Resolves to whether it checked for a new question. The caller must have read the questions before the call. */
  async check(questions: FenceQuestions): Promise<boolean> {
    const { lineage = [], checkRequests = [], stop, timeoutSeconds, isClosing } = questions;
    const earlier = [...new Set(lineage)].filter((folder) => isHistoryFolder(folder) && folder !== this.archive.path);
    const question = JSON.stringify([earlier, checkRequests, stop, timeoutSeconds, isClosing]);
    const isNew = question !== this.last.question;
    if (!isNew && this.clock.monotonic() - this.last.atMs < CHECK_MS) return false;
    try {
      this.result = await this.answer(earlier.slice(1 - MAX_LINEAGE), questions);
    } catch (error) {
      this.failedRequests = checkRequests;
      throw error;
    }
    this.failedRequests = undefined;
    this.last = { question, atMs: this.clock.monotonic() };
    return isNew;
  }

  private async answer(earlier: readonly string[], questions: FenceQuestions): Promise<FenceWatch['result']> {
    const { checkRequests: requests = [], timeoutSeconds, isClosing = false } = questions;
    const running = { isResuming: requests.length > 0, timeoutSeconds };
    const writer = { ...running, stop: await this.stopToRecord(questions) };
    const lineage = earlier.map((folder) => this.archive.other(folder));
    const inspectAll = () => Promise.all(lineage.map((archive) => this.inspectEarlier(archive, running)));
    let others = await inspectAll();
    if (isClosing && (await closeFollowed(others.flat()))) others = await inspectAll();
    await this.archive.fence.notes.record(writer);
    if (isClosing && !others.flat().some(isPromoted)) await this.close(questions);
    const own = await inspect(this.archive);
    const histories = [...others.flat(), own];
    const promoted = histories.findLast(isPromoted);
    const isSuperseded = own.holder === LATER_TIMELINE;
    // The members must also reject commands if a later timeline has closed the current history.
    const fenced = promoted ?? (isSuperseded && !isClosing ? own : undefined);
    const check: FenceCheck = {
      folders: [...earlier, this.archive.path],
      unfenced: histories.filter((one) => one !== fenced && !isPromoted(one)).map(({ archive }) => archive.description),
      hasStandby: histories.some(({ hasStandby }) => hasStandby),
      requests,
      ...(promoted?.successor !== undefined && { successor: promoted.successor }),
      writer: {
        ...(promoted !== undefined && { fencedFolder: promoted.archive.path }),
        ...(writer.stop !== undefined && { stoppedAt: writer.stop.sequence }),
        ...(timeoutSeconds !== undefined && { timeoutSeconds }),
        isFollowed: own.hasStandby,
        isSuperseded,
      },
    };
    return { check, fenced: fenced?.archive };
  }

  private async close({ wasReplaced = false }: FenceQuestions): Promise<void> {
    const { fence } = this.archive;
    const isUndoing = wasReplaced && (await fence.holder()) === undefined;
    // The standby's own note may have expired with the fence, or belong to an earlier history of the data.
    if (isUndoing && (await fence.notes.promotions()) === 0) await fence.notes.recordPromotion('unknown');
    await fence.supersede();
  }

  /** Members without a standby may resume while the target is unreachable, and could not take the note back. */
  private async stopToRecord({ stop, isClosing = false }: FenceQuestions): Promise<Writer['stop']> {
    if (stop === undefined || isClosing) return stop;
    return (await this.archive.fence.inspect()).hasStandby ? stop : undefined;
  }

  /** Inspects an earlier history of the data, and the timeline that has continued it elsewhere, if any. */
  private async inspectEarlier(archive: Archive, writer: Writer): Promise<Inspected[]> {
    const isOwnTimeline = previousTimeline(this.archive.history, [archive.history]) !== undefined;
    if (!isOwnTimeline) await archive.fence.notes.record(writer);
    else if ((await archive.fence.holder()) === undefined) await archive.fence.supersede();
    const inspected = await inspect(archive);
    if (isOwnTimeline || inspected.holder !== LATER_TIMELINE) return [inspected];
    const later = laterTimeline(archive.history, await archive.siblings());
    return later === undefined ? [inspected] : [inspected, await inspect(archive.sibling(later))];
  }
}

/**
 * Closes the earlier histories from which a standby could still be promoted, and resolves to whether there were any. A
 * restore in place deletes the volumes, and with them the record that their fences apply to this order book.
 */
async function closeFollowed(histories: readonly Inspected[]): Promise<boolean> {
  if (histories.some(isPromoted)) return false;
  const open = histories.filter(({ holder, hasStandby }) => holder === undefined && hasStandby);
  for (const { archive } of open) await archive.fence.supersede();
  return open.length > 0;
}

async function inspect(archive: Archive): Promise<Inspected> {
  return { archive, ...(await archive.fence.inspect()) };
}

function isPromoted({ holder }: FenceState): boolean {
  return holder !== undefined && holder !== LATER_TIMELINE;
}
