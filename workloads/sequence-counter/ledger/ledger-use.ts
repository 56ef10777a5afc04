import type { NotReadyReason } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import { CLOSED_FORMAT, type LedgerRecord } from '../core/record.ts';
import type { ExternalLedgerStore } from './ledger.ts';

// A counter that finds a ledger under its name cannot tell a lost predecessor from a twin in another cluster. The
// replicas therefore keep renewing a record beside the ledger, and another counter takes over only after it has seen no
// renewal for a while. Uniqueness does not depend on this, but on the ledger's compare-and-swap.

/** The content of the record. */
interface Use {
  /** The UID of the ledger Lease, which differs between clusters. */
  readonly user: string;
  /** The previous user, if this one has seen it running. It gets the ledger back when it returns. */
  readonly yieldsTo?: string | undefined;
  /** The annotation `originKeys.fixedSettings`, which would otherwise be lost with the cluster. */
  readonly fixedSettings?: string | undefined;
}

export interface Applicant {
  readonly user: string;
  readonly fixedSettings: string | undefined;
  /** For a new counter: the version of the ledger, whose changes reveal a user that keeps no record. */
  readonly foundVersion?: string | undefined;
}

/** What this process has seen of another user. The times are monotonic, in ms. */
interface Watch {
  readonly state: string;
  readonly since: number;
  readonly seenAt: number;
  readonly wasRunning: boolean;
}

const SILENCE_MS = 10_000;
/** A user that was running a moment ago may only be restarting. */
const SILENCE_AFTER_RUNNING_MS = 60_000;
/** A longer time between two reads may be an outage of the store, during which no user could renew. */
const MAX_GAP_MS = 4_000;
const RENEW_MS = 1_500;

/** The record of which counter uses one ledger in an external store. */
export class LedgerUse {
  private readonly clock: Clock;
  private readonly store: ExternalLedgerStore;
  private readonly onMissing: () => void;
  /** The user for which this process has last held the ledger. */
  private heldFor: string | undefined;
  private watch: Watch | undefined;
  private renewal = { nonce: '', seenAt: Number.NEGATIVE_INFINITY };

  /** `onMissing` is called whenever the store has no record, which it may have lost. */
  constructor(clock: Clock, store: ExternalLedgerStore, onMissing: () => void) {
    this.clock = clock;
    this.store = store;
    this.onMissing = onMissing;
  }

  /** Why this process must not use the ledger, as of the last call of `hold`. */
  get obstacle(): string | undefined {
    if (this.watch === undefined) return undefined;
    return this.watch.wasRunning
      ? 'A SequenceCounter in another cluster or namespace is using this ledger. Stop that one, or give this one another database, or another spec.store.ledgerName if it is new.'
      : `Waiting ${SILENCE_MS / 1_000} seconds to verify that no other SequenceCounter is using this ledger.`;
  }

  /** The `obstacle` for the operator. It is undefined if the store has stopped responding, which is then the cause. */
  get notReadyReason(): NotReadyReason | undefined {
    if (this.watch === undefined || this.clock.monotonic() - this.watch.seenAt > MAX_GAP_MS) return undefined;
    return this.watch.wasRunning ? 'LedgerInUse' : 'AwaitingLedger';
  }

  isHeldFor(user: string): boolean {
    return this.heldFor === user && this.watch === undefined;
  }

  /** Takes or renews the use of the ledger, and resolves to the recorded fixed settings. Rejects with the `obstacle`. */
  async hold(applicant: Applicant, signal: AbortSignal): Promise<string | undefined> {
    const { user, foundVersion } = applicant;
    const snapshot = await this.store.read(signal);
    if (snapshot === undefined) this.onMissing();
    const stored = snapshot && (JSON.parse(snapshot.record.holder) as Use);
    const now = this.clock.monotonic();
    const isNew = foundVersion !== undefined;
    const isOwn = stored === undefined ? !isNew : [user, this.heldFor].includes(stored.user);
    const isFree = isOwn || stored?.yieldsTo === user;
    if (!isFree && !this.isSilent(`${snapshot?.record.nonce} ${foundVersion}`, now)) throw new Error(this.obstacle);
    const displaced = this.watch?.wasRunning === true && !isFree ? stored?.user : undefined;
    const fixedSettings = (isNew ? undefined : applicant.fixedSettings) ?? stored?.fixedSettings;
    const use: Use = { user, yieldsTo: isOwn ? stored?.yieldsTo : displaced, fixedSettings };
    const holder = JSON.stringify(use);
    // The replicas take turns, so that the rate of writes does not grow with their number.
    const isRenewed = snapshot?.record.nonce !== this.renewal.nonce || now - this.renewal.seenAt < RENEW_MS;
    let nonce = snapshot?.record.nonce ?? '';
    if (snapshot?.record.holder !== holder || !isRenewed) {
      nonce = `${user} ${this.clock.now()}`;
      const record = sideRecord({ holder, nonce });
      const write = snapshot ? this.store.write(record, snapshot, signal) : this.store.make(record, signal);
      await write.catch((error: unknown) => {
        // The ledger's own writes report a store that is full or read-only.
        if (!isOwn) throw error;
      });
    }
    if (nonce !== this.renewal.nonce) this.renewal = { nonce, seenAt: now };
    this.heldFor = user;
    this.watch = undefined;
    return fixedSettings;
  }

  /** Forgets another user, because this counter has left the store. */
  leave(): void {
    this.watch = undefined;
  }

  close(): Promise<void> {
    return this.store.close();
  }

  private isSilent(state: string, now: number): boolean {
    const before = this.watch;
    const hasChanged = before !== undefined && before.state !== state;
    const since = before === undefined || hasChanged || now - before.seenAt > MAX_GAP_MS ? now : before.since;
    const wasRunning = hasChanged || before?.wasRunning === true;
    this.watch = { state, since, seenAt: now, wasRunning };
    return now - since >= (wasRunning ? SILENCE_AFTER_RUNNING_MS : SILENCE_MS);
  }
}

/** Returns a record that is stored like a ledger, but is closed, so that no numbers are reserved from it. */
export function sideRecord(fields: Pick<LedgerRecord, 'nonce'> & Partial<LedgerRecord>): LedgerRecord {
  // A record without any mark counts as damaged.
  const marks = new Map([['none', { high: 0n }]]);
  return { formatVersion: CLOSED_FORMAT, epoch: 0n, holder: '', leaseMs: 0, marks, ...fields };
}
