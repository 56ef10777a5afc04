import { type Identity, identityText, isPredecessor } from './identity.ts';
import type { Instant } from './lease-clock.ts';
import type { LedgerRecord } from './record.ts';
import { HEARTBEAT_MS, type Heartbeat, isMember, PROMISE_MS, replacesMember, rosterOf } from './roster.ts';

/** After a handover, other replicas wait this long so that the designated successor can acquire the ledger first. */
const SUCCESSOR_HEAD_START_MS = 300;

/** Decides when a replica that is not the holder may take over, and whether it promises the holder not to. */
export class Succession {
  /** Whether the holder has released the ledger and chosen this process as its successor. */
  isInvited = false;
  private readonly identity: Identity;
  private readonly self: string;
  private readonly leaseMs: number;
  /** The last promise, with its monotonic time in ms. `isLost` means that the holder has since exited or is stuck. */
  private last = { holder: '', epoch: 0n, at: Number.NEGATIVE_INFINITY, isLost: false };
  /** The last TLS handshake with a holder. */
  private handshake = { holder: '', at: 0 };
  /** The nonce of the record that this process last tried to take over. */
  private attemptedNonce: string | undefined;

  constructor(identity: Identity, leaseMs: number) {
    this.identity = identity;
    this.self = identityText(identity);
    this.leaseMs = leaseMs;
  }

  /** Returns the monotonic time (ms) from which this process may take over `record`, which it first saw at `changedAt`. */
  takeoverAt(record: LedgerRecord, changedAt: number): number {
    // Only the holder's own release ends a promise early. An advance starts another epoch.
    const isReleased = record.holder === '' && record.epoch === this.last.epoch;
    return Math.max(this.expiryOf(record, changedAt), isReleased ? 0 : this.last.at + PROMISE_MS);
  }

  /** Whether the roster of `record` lists this pod. The wait for a takeover starts again when that changes. */
  isListed(record: LedgerRecord): boolean {
    const roster = rosterOf(record);
    return roster !== undefined && isMember(roster, this.self);
  }

  /** Returns `record` with this process added, if its pod replaces a member and must not wait for the long lease. */
  joined(record: LedgerRecord): LedgerRecord | undefined {
    const roster = rosterOf(record);
    if (roster === undefined || record.leaseMs <= roster.leaseMs) return undefined;
    if (isMember(roster, this.self) || !replacesMember(roster, this.self)) return undefined;
    // The nonce stays, so that the other members do not mistake this write for a renewal.
    return { ...record, roster: { ...roster, members: [...roster.members, this.self], isResponsive: false } };
  }

  /** Returns whether this process promises not to take over for `PROMISE_MS`. */
  promise({ members, isStuck }: Heartbeat, record: LedgerRecord, reachesStore: boolean, now: Instant): boolean {
    // An attempt to take over can still be applied until the holder has written again.
    if (members[0] !== record.holder || record.nonce === this.attemptedNonce) return false;
    // A holder that cannot read the ledger does not know the members that have joined since.
    if (rosterOf(record)?.members.some((member) => !members.includes(member))) return false;
    const isLost = isStuck && reachesStore;
    this.last = isLost
      ? { ...this.last, isLost }
      : { holder: record.holder, epoch: record.epoch, at: now.monotonic, isLost };
    return !isLost;
  }

  attempt({ nonce }: LedgerRecord): void {
    this.attemptedNonce = nonce;
  }

  /** Reports that the connection to the holder has closed. */
  disconnected(): void {
    this.last.isLost = true;
  }

  /** Reports that the holder has completed a TLS handshake. It does so even if it cannot authenticate this process. */
  reached(holder: string, now: Instant): void {
    this.handshake = { holder, at: now.monotonic };
  }

  private expiryOf(record: LedgerRecord, changedAt: number): number {
    const { holder, epoch } = record;
    if (holder === '') return epoch === 0n || this.isInvited ? 0 : changedAt + SUCCESSOR_HEAD_START_MS;
    // A write that this process considered lost may have been applied after all.
    if (holder === this.self || isPredecessor(holder, this.identity)) return 0;
    const roster = rosterOf(record);
    if (roster === undefined || !this.isListed(record)) return changedAt + Math.max(record.leaseMs, this.leaseMs);
    const leaseMs = Math.max(roster.leaseMs, this.leaseMs);
    if (this.last.holder !== holder) {
      // The holder may be running without knowing this member. Connection attempts are up to one lease duration apart.
      const isReached = this.handshake.holder === holder && record.leaseMs > roster.leaseMs;
      const reachedUntil = isReached ? Math.min(this.handshake.at + 2 * leaseMs, changedAt + record.leaseMs) : 0;
      return Math.max(changedAt + leaseMs, reachedUntil);
    }
    if (this.last.isLost) return changedAt + (roster.isResponsive ? PROMISE_MS : leaseMs);
    // The holder's connection is open, so it may only be slow.
    return Math.max(changedAt, this.last.at - HEARTBEAT_MS) + leaseMs;
  }
}
