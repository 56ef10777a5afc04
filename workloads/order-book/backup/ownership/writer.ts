import type { Clock } from '@sluice/runtime/clock';
import type { Archive } from '../archive.ts';
import type { Lineage } from '../fencing/inspect-lineage.ts';
import {
  change,
  claim,
  entryOf,
  type HistoryEntry,
  isClaimed,
  isClosed,
  isConfirmed,
  type OwnershipRecord,
} from './record.ts';
import type { RecordStore } from './record-store.ts';

/** Expiration rules count in days. */
const REWRITE_MS = 6 * 3_600_000;
/** A standby that has not enrolled for this long is retired. If it returns, it is unconfirmed until it is acknowledged. */
const RETIRED_MS = 3_600_000;

/** Keeps the ownership record current for the history that this order book writes, and renews its lease. */
export class RecordWriter {
  private readonly archive: Archive;
  private readonly clock: Clock;
  /** The entries that are written again if the target loses them: this history, and the closed ones around it. */
  private remembered: readonly HistoryEntry[] = [];
  private rewrittenMs = Number.NEGATIVE_INFINITY;
  private heldUntilMs = Number.NEGATIVE_INFINITY;
  private releases = 0;
  /** The order book may have run without this target until then, so only later backups are known to be complete. */
  private absentUntilMs: number;

  constructor(archive: Archive, clock: Clock) {
    this.archive = archive;
    this.clock = clock;
    this.absentUntilMs = clock.now();
  }

  /** Whether the last renewal is so recent that no successor can have started. */
  get holdsLease(): boolean {
    return this.clock.monotonic() < this.heldUntilMs;
  }

  /** Call it when a successor no longer has to wait: after a fence, and before a pause is recorded. */
  release(): void {
    this.heldUntilMs = Number.NEGATIVE_INFINITY;
    this.releases++;
  }

  /** Records that the order book continues without this target, until a later process has caught up here again. */
  async leave(): Promise<void> {
    this.absentUntilMs = Number.POSITIVE_INFINITY;
    await this.archive.fence.update((entry) => (isClaimed(entry) ? { isLost: true } : {}));
  }

  /** Claims the history, records the timeout that the members enforce, and then acknowledges the standbys. */
  async maintain({ all }: Lineage, predecessor: string | undefined, timeoutSeconds: number | undefined): Promise<void> {
    const { archive, clock } = this;
    const hasStandby = all.some((one) => one.hasStandby);
    const canAcknowledge = hasStandby && timeoutSeconds !== undefined;
    const archivedMs = all.some(({ entry }) => entry.isLost) ? await archive.lastBackupMs() : 0;
    let record = await archive.ownership.update((latest) =>
      claim(this.withLostEntries(latest, archive.ownership), archive.path, predecessor),
    );
    for (const { archive: history, entry, timeoutSeconds: recorded } of all.filter(({ holder }) => !holder)) {
      // An entry that has just been written again after a loss waits for the next check, which knows its standbys.
      if (entry.lease === undefined && entryOf(record, entry.folder).lease !== undefined) continue;
      await history.fence.update(({ lease = { renewedMs: 0, timeoutSeconds: recorded }, standbys, isLost }) => ({
        lease: { ...lease, timeoutSeconds: hasStandby ? (timeoutSeconds ?? lease.timeoutSeconds) : undefined },
        standbys: standbys
          .filter(({ enrolledMs = clock.now() }) => clock.now() - enrolledMs <= RETIRED_MS)
          .map((one) => ({ ...one, isAcknowledged: isConfirmed(one) || (canAcknowledge && 'enrolledMs' in one) })),
        isLost: archivedMs >= this.absentUntilMs ? undefined : isLost,
      }));
      record = await archive.ownership.read();
    }
    // After a promotion from another namespace or name, that name's record is what stops the former primary.
    const related = record.histories.flatMap((entry) => [entry.predecessor ?? entry.folder, ...(entry.undone ?? [])]);
    const stores = new Set([archive.path, ...related].map((folder) => archive.other(folder).ownership));
    const entries = [...record.histories];
    for (const store of [...stores].slice(1))
      entries.push(...(await store.update((latest) => this.withLostEntries(latest, store))).histories);
    this.remembered = entries.filter((entry) => entry.folder === archive.path || isClosed(entry));
    if (clock.monotonic() - this.rewrittenMs < REWRITE_MS) return;
    for (const store of stores) await store.rewrite();
    this.rewrittenMs = clock.monotonic();
  }

  /**
   * Renews the lease of the `open` histories of the data, from each of which a standby could take over.
   * Resolves to the recorded lease, or to undefined if a history is closed or lost, or the members are paused.
   */
  async renew(open: readonly Archive[]): Promise<HistoryEntry['lease']> {
    const { archive, clock, releases } = this;
    const startMs = clock.monotonic();
    const renewedMs = clock.now();
    const isRenewable = (entry: HistoryEntry): boolean => {
      if (entry.lease === undefined || isClosed(entry)) return false;
      return entry.folder !== archive.path || (isClaimed(entry) && entry.stop?.hasEnded !== false);
    };
    const firstRead = new Map<string, number | undefined>();
    // A concurrent renewal serves as well as this one, which therefore does not overwrite it.
    const renewed = (record: OwnershipRecord, { path }: Archive): OwnershipRecord =>
      change(record, path, ({ lease }) => {
        if (!firstRead.has(path)) firstRead.set(path, lease?.renewedMs);
        return lease?.renewedMs === firstRead.get(path) ? { lease: { ...lease, renewedMs } } : {};
      });
    let lease: HistoryEntry['lease'];
    for (const [store, histories] of Map.groupBy(open, ({ ownership }) => ownership)) {
      const isOpen = (record: OwnershipRecord): boolean =>
        histories.every(({ path }) => isRenewable(entryOf(record, path)));
      const stored = await store.update((record) => (isOpen(record) ? histories.reduce(renewed, record) : record));
      if (!isOpen(stored)) return undefined;
      if (store === archive.ownership) lease = entryOf(stored, archive.path).lease;
    }
    if (releases === this.releases) this.heldUntilMs = startMs + 1_000 * (lease?.timeoutSeconds ?? 0);
    return lease;
  }

  private withLostEntries(record: OwnershipRecord, { directory }: RecordStore): OwnershipRecord {
    const restore = (latest: OwnershipRecord, entry: HistoryEntry): OwnershipRecord =>
      change(latest, entry.folder, (stored) => (isClaimed(stored) || isClosed(stored) ? {} : entry));
    return this.remembered.filter(({ folder }) => folder.startsWith(directory)).reduce(restore, record);
  }
}
