import { podOf, podUidOf } from './identity.ts';
import { type HeldLease, heldLease, type Instant, isLeaseValid } from './lease-clock.ts';
import type { LedgerRecord, Roster } from './record.ts';
import { PROMISE_MS, rosterOf } from './roster.ts';

export interface TenureOptions {
  readonly self: string;
  readonly leaseMs: number;
  /** How long the holder serves while the store is unavailable, in ms. With 0, it keeps no roster. */
  readonly outageMs: number;
}

/** The fields of the ledger that determine when another replica may take over. */
export interface LeaseTerms {
  readonly leaseMs: number;
  readonly roster?: Roster;
}

interface Member {
  /** The monotonic time (ms) of its last promise, or at which the holder learned of it. */
  seenAt: number;
  promise?: HeldLease;
}

/** The interval between renewals while all members give promises. */
const REFRESH_MS = 30_000;
/** After this many lease durations without a promise, a member is removed from the roster. */
const SILENT_LEASES = 10;
/** A member whose latest promise is older than this is unresponsive. */
const FRESH_MS = 400;
const PROMISE_MARGIN_MS = 50;

/**
 * Tracks why no other replica can have taken over during one epoch of a holder. The last write holds off other
 * replicas for a long time, and the members of the roster for a short one, which their promises extend.
 */
export class Tenure {
  private readonly options: TenureOptions;
  private readonly acquiredAt: number;
  private renewedAt: number;
  /** The time for which the last write holds off the replicas that are not members. */
  private lease: HeldLease;
  /** The time for which it holds off the members. */
  private written: HeldLease;
  /** The time for which no replacement of a member can have joined the roster unnoticed. */
  private checked: HeldLease;
  /** Every other replica that the ledger lists, or that a write with an unknown outcome may still add to it. */
  private readonly members = new Map<string, Member>();
  private connected: readonly string[] = [];

  /** `record` has acquired the ledger with a write that was sent at `sentAt`. */
  constructor(options: TenureOptions, record: LedgerRecord, sentAt: Instant) {
    this.options = options;
    this.acquiredAt = this.renewedAt = sentAt.monotonic;
    this.lease = this.written = this.checked = heldLease(sentAt, options.leaseMs);
    this.add(rosterOf(record)?.members ?? [], sentAt);
  }

  /** Whether the epoch has ended. Until then, `isExclusive` can become true again. */
  isOver(now: Instant): boolean {
    return !isLeaseValid(this.lease, now);
  }

  /** Whether no other replica can have taken over, so that numbers may be issued. */
  isExclusive(now: Instant): boolean {
    if (this.isOver(now)) return false;
    if (isLeaseValid(this.written, now)) return true;
    for (const { promise } of this.members.values()) {
      if (promise === undefined || !isLeaseValid(promise, now)) return false;
    }
    return isLeaseValid(this.checked, now);
  }

  /** The monotonic time (ms) at which `isExclusive` ends unless it is extended. */
  get deadline(): number {
    const promised = [...this.members.values()].map(({ promise }) => promise?.deadline ?? 0);
    return Math.min(this.lease.deadline, Math.max(this.written.deadline, Math.min(this.checked.deadline, ...promised)));
  }

  get required(): string[] {
    return [this.options.self, ...this.members.keys()];
  }

  /** Sets the connected replicas: each one's identity, or only its pod name if it cannot give promises. */
  connect(peers: readonly string[], now: Instant): void {
    for (const peer of peers.filter(cannotPromise)) this.members.set(peer, { seenAt: now.monotonic });
    // The connection to a lost node can stay open, and must not bring back a member that was removed.
    const arrived = peers.filter((peer) => !this.connected.includes(peer));
    this.add(arrived, now);
    this.connected = peers;
  }

  /** Records the answer to a heartbeat that was sent at `sentAt`. */
  promised(identity: string, sentAt: Instant): void {
    if (sentAt.monotonic <= (this.members.get(identity)?.promise?.sentAt.monotonic ?? Number.NEGATIVE_INFINITY)) return;
    this.members.set(identity, { seenAt: sentAt.monotonic, promise: heldLease(sentAt, PROMISE_MS, PROMISE_MARGIN_MS) });
  }

  /** Records a read that showed this holder. After an interruption, only one with a rollback check is evidence. */
  read(record: LedgerRecord, sentAt: Instant, withFloor: boolean, now: Instant): void {
    this.add(rosterOf(record)?.members ?? [], now);
    const checked = heldLease(sentAt, this.options.leaseMs);
    if ((withFloor || isLeaseValid(this.checked, now)) && checked.deadline > this.checked.deadline)
      this.checked = checked;
  }

  /** Continues without reads while the store is unavailable. A holder that was paused in the meantime cannot. */
  bridgeOutage(now: Instant): void {
    if (isLeaseValid(this.checked, now)) this.checked = heldLease(now, this.options.leaseMs);
  }

  /** Returns the terms for a write at `now`. */
  terms(now: Instant): LeaseTerms {
    const { self, leaseMs, outageMs } = this.options;
    if (outageMs === 0) return { leaseMs };
    const members = this.wanted(now);
    // The other replicas need some time to find a new holder, and must not be left out if it fails before then.
    const isComplete = now.monotonic >= this.acquiredAt + leaseMs / 4 && !members.some(cannotPromise);
    const isResponsive = isComplete && members.every((identity) => this.isResponsive(identity, now));
    const roster = { members: [self, ...members], leaseMs, isResponsive };
    // Add the time since the last renewal, and the tolerance for clock rates.
    return { leaseMs: isComplete ? Math.ceil((outageMs + REFRESH_MS) * 1.06) + leaseMs : leaseMs, roster };
  }

  /** Returns the monotonic time (ms) at which the holder must write over `record`. */
  renewAt(record: LedgerRecord, now: Instant): number {
    const { renewedAt } = this;
    const stored = rosterOf(record);
    if (stored?.isResponsive !== true) return renewedAt + this.options.leaseMs / 4;
    const { roster } = this.terms(now);
    return roster?.isResponsive === true && `${roster.members}` === `${stored.members}` ? renewedAt + REFRESH_MS : 0;
  }

  /** Records that a renewal was sent. It may be applied without a response, so its shorter terms apply at once. */
  renewing(record: LedgerRecord, sentAt: Instant): void {
    const { lease, written } = this.leasesOf(record, sentAt);
    if (lease.deadline < this.lease.deadline) this.lease = lease;
    if (written.deadline < this.written.deadline) this.written = written;
  }

  /** Records that the renewal was applied, which also rules out every earlier write with an unknown outcome. */
  renewed(record: LedgerRecord, sentAt: Instant): void {
    ({ lease: this.lease, written: this.written } = this.leasesOf(record, sentAt));
    this.checked = heldLease(sentAt, this.options.leaseMs);
    this.renewedAt = sentAt.monotonic;
    const listed = rosterOf(record)?.members ?? [];
    for (const [identity, { seenAt }] of this.members) {
      if (!listed.includes(identity) && seenAt <= sentAt.monotonic) this.members.delete(identity);
    }
  }

  private leasesOf(record: LedgerRecord, sentAt: Instant): Record<'lease' | 'written', HeldLease> {
    const isResponsive = rosterOf(record)?.isResponsive === true;
    return {
      lease: heldLease(sentAt, record.leaseMs),
      written: isResponsive
        ? heldLease(sentAt, PROMISE_MS, PROMISE_MARGIN_MS)
        : heldLease(sentAt, this.options.leaseMs),
    };
  }

  private add(identities: readonly string[], now: Instant): void {
    for (const identity of identities) {
      if (identity !== this.options.self && !this.members.has(identity))
        this.members.set(identity, { seenAt: now.monotonic });
    }
  }

  /** Returns the members, without those that have been silent for long or whose pod runs another process. */
  private wanted(now: Instant): string[] {
    const running = [this.options.self, ...this.connected];
    const isReplaced = (identity: string): boolean =>
      !running.includes(identity) && running.some((other) => podOf(other) === podOf(identity));
    const since = now.monotonic - SILENT_LEASES * this.options.leaseMs;
    return [...this.members].flatMap(([one, { seenAt }]) => (seenAt < since || isReplaced(one) ? [] : [one])).sort();
  }

  private isResponsive(identity: string, now: Instant): boolean {
    const promise = this.members.get(identity)?.promise;
    return (
      this.connected.includes(identity) && promise !== undefined && now.monotonic - promise.sentAt.monotonic < FRESH_MS
    );
  }
}

/** Returns the terms with which `self` acquires the ledger. It takes over the members of the previous holder. */
export function initialTerms({ self, leaseMs, outageMs }: TenureOptions, previous: LedgerRecord): LeaseTerms {
  if (outageMs === 0) return { leaseMs };
  const others = previous.roster?.members.filter((member) => podOf(member) !== podOf(self)) ?? [];
  return { leaseMs, roster: { members: [self, ...others], leaseMs, isResponsive: false } };
}

/** A replica of release 1.0.0 is known only by its pod name. It takes over whenever the record's `leaseMs` has passed. */
function cannotPromise(peer: string): boolean {
  return podUidOf(peer) === undefined;
}
