import { hash } from 'node:crypto';
import { posix } from 'node:path';
import type { Successor } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { type LegacyState, readLegacyObjects, withLegacy } from '../ownership/legacy-objects.ts';
import { change, entryOf, type HistoryEntry, isClaimed, LATER_TIMELINE, newEntry } from '../ownership/record.ts';
import type { RecordStore } from '../ownership/record-store.ts';
import type { Target } from '../target.ts';

/** Whether the holder of a fence is another order book. */
export function isPromotion(holder: string | undefined): boolean {
  return holder !== undefined && holder !== LATER_TIMELINE;
}

/** What the ownership record says about one history. */
export interface FenceState {
  readonly entry: HistoryEntry;
  /** The recovery ID of a promoted standby, or `LATER_TIMELINE`. Undefined while the history is open. */
  readonly holder: string | undefined;
  /** Names this fence in a user's request to remove it. */
  readonly id: string;
  /** It outlives a fence that the user has removed. */
  readonly successor: Successor | undefined;
  readonly hasStandby: boolean;
  /** The last command, while all members are paused. */
  readonly stoppedAt: number | undefined;
  /** The number of standbys that have taken over. */
  readonly promotions: number;
  /** How long the members accept commands after a renewal. It is 0 or undefined if there is no limit. */
  readonly timeoutSeconds: number | undefined;
}

/**
 * Reads and closes one history in the ownership record. A history has one fence, and so one successor: a promoted
 * standby, or a later timeline of the same order book. It takes effect whatever encryption keys the reader has.
 */
export class Fence {
  /** Whether the last successful read found the fence of a standby. Undefined before the first. */
  isPresent: boolean | undefined;
  private readonly target: Target;
  private readonly folder: string;
  private readonly path: string;
  private readonly store: RecordStore;

  constructor(target: Target, folder: string, store: RecordStore) {
    this.target = target;
    this.folder = folder;
    this.path = folder.slice(0, -1);
    this.store = store;
  }

  async inspect(): Promise<FenceState> {
    const { entry, legacy } = await this.read();
    const { fence: holder, successor, standbys, stop, promotions = [], lease } = entry;
    this.isPresent = isPromotion(holder);
    // A recovery ID is the UID of the standby's history and a digest. Any other successor is from an undone promotion.
    const isHolder = holder === undefined || holder.replace(/-[^-]*$/, '') === posix.basename(successor?.folder ?? '');
    return {
      entry,
      holder,
      id: hash('sha256', `${this.path} ${holder}`).slice(0, 8),
      successor: isHolder ? successor : undefined,
      hasStandby: this.isPresent || successor !== undefined || standbys.some((one) => one.enrolledMs !== undefined),
      stoppedAt: stop?.hasEnded === true ? undefined : stop?.sequence,
      promotions: promotions.length,
      timeoutSeconds: (lease ?? legacy)?.timeoutSeconds,
    };
  }

  async holder(): Promise<string | undefined> {
    return (await this.inspect()).holder;
  }

  /** Rejects with SLUICE_BACKUP_FENCED or SLUICE_BACKUP_SUPERSEDED if the history is closed. */
  async check(): Promise<void> {
    const holder = await this.holder();
    if (holder === undefined) return;
    const history = `${this.path} in ${this.target.description}`;
    if (holder === LATER_TIMELINE)
      throw new CodedError(errors.backupSuperseded, `A later timeline has closed the history ${history}.`);
    const message = `A standby was promoted from ${history}. Use the promoted order book, and demote this one.`;
    throw new CodedError(errors.backupFenced, message);
  }

  /** Closes the history for a standby unless it is closed, and resolves to whether that standby holds the fence. */
  async acquire(recoveryId: string): Promise<boolean> {
    await this.store.verifyTarget();
    await this.notifyLegacyWriter('fenced', recoveryId);
    return (await this.update(({ fence = recoveryId }) => ({ fence })))?.fence === recoveryId;
  }

  /** Closes the history for a later timeline, unless a standby was promoted first. */
  async supersede(): Promise<void> {
    await this.update(({ fence = LATER_TIMELINE }) => ({ fence }));
  }

  /** Tells the former primary which order book to follow. Only the holder of the fence may call it. */
  async nameSuccessor(successor: Successor): Promise<void> {
    await this.notifyLegacyWriter('successor', JSON.stringify(successor));
    await this.update(() => ({ successor }));
  }

  async recordPromotion(recoveryId: string): Promise<void> {
    await this.update(({ promotions = [] }) => ({ promotions: [...new Set([...promotions, recoveryId])] }));
  }

  /** Removes the fence of `holder`. A successor stays recorded until a restore in place undoes its promotion. */
  async remove({ holder }: FenceState): Promise<void> {
    // The lease ends the import of the objects of release 1.0, which would bring the fence back.
    await this.update(({ fence, lease = { renewedMs: 0 } }) => (fence === holder ? { fence: undefined, lease } : {}));
  }

  /** Creates an object for a primary of release 1.0, which finds its standby and its fence only that way. */
  async notifyLegacyWriter(name: 'fence-probe' | 'fenced' | 'successor', content = ''): Promise<void> {
    const entry = entryOf(await this.store.read(), this.path);
    if (!isClaimed(entry) || entry?.lease !== undefined) return;
    const object = this.folder + name;
    // The successor of an undone promotion must be replaced.
    if ((await this.target.create?.(object, Buffer.from(content))) !== false || name !== 'successor') return;
    if (Buffer.from((await this.target.read(object)) ?? []).toString() !== content)
      await this.target.write(object, Buffer.from(content));
  }

  /** Applies an idempotent change to the entry of this history, and resolves to the stored entry. */
  async update(
    changesOf: (entry: HistoryEntry, legacy: LegacyState | undefined) => Partial<HistoryEntry>,
  ): Promise<HistoryEntry | undefined> {
    const { legacy } = await this.read();
    const changed = (stored: HistoryEntry): HistoryEntry => {
      const entry = withLegacy(stored, legacy);
      return { ...entry, ...changesOf(entry, legacy) };
    };
    return entryOf(await this.store.update((record) => change(record, this.path, changed)), this.path);
  }

  private async read(): Promise<{ readonly entry: HistoryEntry; readonly legacy: LegacyState | undefined }> {
    const stored = entryOf(await this.store.read(), this.path) ?? newEntry(this.path);
    const legacy = stored.lease === undefined ? await readLegacyObjects(this.target, this.folder) : undefined;
    return { entry: withLegacy(stored, legacy), legacy };
  }
}
