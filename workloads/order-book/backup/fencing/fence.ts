import { hash } from 'node:crypto';
import { posix } from 'node:path';
import type { Successor } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { readLegacyObjects } from '../ownership/legacy-objects.ts';
import { change, entryOf, type HistoryEntry, isClaimed, isConfirmed, LATER_TIMELINE } from '../ownership/record.ts';
import type { RecordStore } from '../ownership/record-store.ts';
import type { Target } from '../target.ts';

const MAX_STANDBYS = 16;

type RecordedHistory = Readonly<{ path: string; description: string; isShared: boolean; ownership: RecordStore }>;

/** What the ownership record says about one history. */
export interface RecordedState<Archive> {
  readonly archive: Archive;
  readonly entry: HistoryEntry;
  /** The recovery ID of a promoted standby, or `LATER_TIMELINE`. Undefined while the history is open. */
  readonly holder: string | undefined;
  /** Names this fence in a user's request to remove it. */
  readonly id: string;
  /** It outlives a fence that the user has removed. */
  readonly successor: Successor | undefined;
  /** Whether another order book holds the fence, or is still recorded as the successor. */
  readonly isReplaced: boolean;
  /** Whether the order book may have continued in a way that this target does not show, or no longer shows. */
  readonly mayHaveContinued: boolean;
  readonly hasStandby: boolean;
  /** The last command, while all members are paused. */
  readonly stoppedAt: number | undefined;
  /** How long the members accept commands after a renewal. It is 0 or undefined if there is no limit. */
  readonly timeoutSeconds: number | undefined;
}

/**
 * Reads and closes one history in the ownership record. A history has one fence, and so one successor: a promoted
 * standby, or a later timeline of the same order book. It takes effect whatever encryption keys the reader has.
 */
export class Fence<Archive extends RecordedHistory> {
  /** Whether the last successful read found the fence of a standby. Undefined before the first. */
  isPresent: boolean | undefined;
  private readonly archive: Archive;
  private readonly target: Target;

  constructor(archive: Archive, target: Target) {
    this.archive = archive;
    this.target = target;
  }

  /** First removes the fence that the user has named. Its successor stays recorded until the promotion is undone. */
  async inspect(removedFence?: string): Promise<RecordedState<Archive>> {
    const { entry, legacy } = await this.read();
    const { fence: holder, successor, standbys, stop, lease } = entry;
    const id = hash('sha256', `${entry.folder} ${holder}`).slice(0, 8);
    if (id === removedFence) {
      // The lease ends the import of the objects of release 1.0, which would bring the fence back.
      await this.update(({ fence, lease = { renewedMs: 0 } }) => (fence === holder ? { fence: undefined, lease } : {}));
      return this.inspect();
    }
    this.isPresent = holder !== undefined && holder !== LATER_TIMELINE;
    // A recovery ID is the UID of the standby's history and a digest. Any other successor is from an undone promotion.
    const isHolder = holder === undefined || holder.replace(/-[^-]*$/, '') === posix.basename(successor?.folder ?? '');
    return {
      archive: this.archive,
      entry,
      holder,
      id,
      successor: isHolder ? successor : undefined,
      isReplaced: this.isPresent || (isHolder && successor !== undefined),
      mayHaveContinued: entry.isLost === true || (this.archive.isShared && !isClaimed(entry)),
      hasStandby: this.isPresent || successor !== undefined || standbys.some((one) => one.enrolledMs !== undefined),
      stoppedAt: stop?.hasEnded === true ? undefined : stop?.sequence,
      timeoutSeconds: (lease ?? legacy)?.timeoutSeconds,
    };
  }

  /** Rejects with SLUICE_BACKUP_FENCED or SLUICE_BACKUP_SUPERSEDED if the history is closed. */
  async check(): Promise<RecordedState<Archive>> {
    const state = await this.inspect();
    const { holder, archive } = state;
    if (holder === undefined) return state;
    if (holder === LATER_TIMELINE)
      throw new CodedError(errors.backupSuperseded, `A later timeline has closed the history ${archive.description}.`);
    const message = `A standby was promoted from ${archive.description}. Use the promoted order book, and demote this one.`;
    throw new CodedError(errors.backupFenced, message);
  }

  /** Records a standby for the writer to acknowledge. Rejects if the target could not take its fence. */
  async enroll(id: string, enrolledMs: number): Promise<void> {
    await this.archive.ownership.verifyTarget();
    await this.notifyLegacyWriter('fence-probe');
    await this.update(({ standbys }) => {
      if (standbys.some((standby) => standby.id === id && standby.enrolledMs === enrolledMs)) return {};
      const isAcknowledged = standbys.some((standby) => standby.id === id && isConfirmed(standby));
      const others = standbys.filter((standby) => standby.id !== id);
      return { standbys: [...others, { id, isAcknowledged, enrolledMs }].slice(-MAX_STANDBYS) };
    });
  }

  /** Closes the history for a standby unless it is closed, and resolves to whether that standby holds the fence. */
  async acquire(recoveryId: string): Promise<boolean> {
    await this.archive.ownership.verifyTarget();
    await this.notifyLegacyWriter('fenced', recoveryId);
    return (await this.update(({ fence = recoveryId }) => ({ fence }))).fence === recoveryId;
  }

  /** Closes the history for a later timeline, unless a standby was promoted first. */
  async supersede(): Promise<void> {
    await this.update(({ fence = LATER_TIMELINE }) => ({ fence }));
  }

  /** Tells the former primary which order book to follow, or that none has replaced it. The floor never decreases. */
  async nameSuccessor(successor: Successor | undefined, floor = 0): Promise<void> {
    if (successor !== undefined) await this.notifyLegacyWriter('successor', JSON.stringify(successor));
    await this.update((entry) => ({ successor, floor: Math.max(entry.floor, floor) }));
  }

  /** Applies an idempotent change to the entry of this history, and resolves to the stored entry. */
  async update(changesOf: (entry: HistoryEntry) => Partial<HistoryEntry>): Promise<HistoryEntry> {
    const { ownership, path } = this.archive;
    const { legacy } = await this.read();
    const changed = (stored: HistoryEntry): HistoryEntry => {
      const entry = legacy?.importInto(stored) ?? stored;
      return { ...entry, ...changesOf(entry) };
    };
    return entryOf(await ownership.update((record) => change(record, path, changed)), path);
  }

  /** Creates an object for a primary of release 1.0, which finds its standby and its fence only that way. */
  private async notifyLegacyWriter(name: 'fence-probe' | 'fenced' | 'successor', content = ''): Promise<void> {
    const { entry } = await this.read();
    if (!isClaimed(entry) || entry.lease !== undefined) return;
    const object = `${entry.folder}/${name}`;
    // The successor of an undone promotion must be replaced.
    if ((await this.target.create?.(object, Buffer.from(content))) !== false || name !== 'successor') return;
    if (Buffer.from((await this.target.read(object)) ?? []).toString() !== content)
      await this.target.write(object, Buffer.from(content));
  }

  private async read() {
    const { ownership, path } = this.archive;
    const stored = entryOf(await ownership.read(), path);
    const legacy = stored.lease === undefined ? await readLegacyObjects(this.target, `${path}/`) : undefined;
    return { entry: legacy?.importInto(stored) ?? stored, legacy };
  }
}
