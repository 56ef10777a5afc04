import type { FenceCheck } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';

/** What the Leases and the volume show about a member's right to accept commands. */
export interface ClearanceView {
  readonly check: FenceCheck | undefined;
  /** The requests for which the backup pod could not reach the backup target. */
  readonly failedRequests: readonly string[];
  /** Whether a running member of the same order book has clearance. */
  readonly isPeerCleared: boolean;
  /** Whether a standby is known to exist, so that the member must not start without a check. */
  readonly needsCheck: boolean;
}

/** How long a request is repeated before it is replaced, and how long after it was made its response is trusted. */
const REQUEST_MS = 5_000;
const RESPONSE_MS = 30_000;
/** How long a member that does not need a check waits for a backup pod that does not respond. */
const PATIENCE_MS = 60_000;

/**
 * A member's permission to accept commands, which it gets from a recent check that no standby has been promoted. With a
 * timeout, the permission expires unless the backup pod renews the lease in the backup target.
 */
export class Clearance {
  private readonly clock: Clock;
  private readonly newId: () => string;
  /** When each outstanding request was made, oldest first. A response proves only what was true after that time. */
  private readonly requests = new Map<string, number>();
  private waitingSinceMs: number | undefined;
  private timeoutMs: number | undefined;
  /** Undefined without clearance. */
  private expiresMs: number | undefined;

  constructor(clock: Clock, newId: () => string) {
    this.clock = clock;
    this.newId = newId;
  }

  get isGranted(): boolean {
    const { expiresMs } = this;
    return expiresMs === Number.POSITIVE_INFINITY || (expiresMs !== undefined && this.clock.monotonic() < expiresMs);
  }

  /** Returns the request to send to the backup pod now, if any. */
  request(): string | undefined {
    if (this.isGranted) return undefined;
    const nowMs = this.clock.monotonic();
    this.waitingSinceMs ??= nowMs;
    for (const [id, sentMs] of this.requests) if (nowMs - sentMs > RESPONSE_MS) this.requests.delete(id);
    const [latest, sentMs = Number.NEGATIVE_INFINITY] = [...this.requests].at(-1) ?? [];
    if (nowMs - sentMs < REQUEST_MS) return latest;
    const id = this.newId();
    this.requests.set(id, nowMs);
    return id;
  }

  setTimeout(seconds: number | undefined): void {
    const timeoutMs = seconds === undefined ? undefined : 1_000 * seconds;
    if (timeoutMs === this.timeoutMs) return;
    this.timeoutMs = timeoutMs;
    if (this.expiresMs === undefined) return;
    this.expiresMs =
      timeoutMs === undefined ? Number.POSITIVE_INFINITY : Math.min(this.expiresMs, this.clock.monotonic() + timeoutMs);
  }

  /**
   * Call it before the backup pod starts a renewal, and call the result with the timeout that this renewal has
   * recorded. It extends only a clearance that a check has granted.
   */
  awaitRenewal(): (seconds: number) => void {
    const sinceMs = this.clock.monotonic();
    return (seconds) => this.expiresMs !== undefined && this.extend(sinceMs, seconds);
  }

  /** Grants clearance without a check, unless it would expire. */
  waive(): void {
    if (this.timeoutMs === undefined) this.expiresMs = Number.POSITIVE_INFINITY;
  }

  revoke(): void {
    this.expiresMs = undefined;
    this.waitingSinceMs = undefined;
    this.requests.clear();
  }

  /** The caller must have enforced the fence that the same read of the Leases reported. */
  observe({ check, failedRequests, isPeerCleared, needsCheck }: ClearanceView): void {
    const nowMs = this.clock.monotonic();
    const recent = [...this.requests].filter(([, sentMs]) => nowMs - sentMs <= RESPONSE_MS);
    const [, checkedMs] = recent.findLast(([id]) => check?.requests.includes(id)) ?? [];
    if (checkedMs !== undefined) this.extend(checkedMs, check?.writer?.timeoutSeconds);
    const hasFailed = recent.some(([id]) => failedRequests.includes(id));
    const isUnanswered = nowMs - (this.waitingSinceMs ?? nowMs) >= PATIENCE_MS;
    if (checkedMs !== undefined || isPeerCleared || (!needsCheck && (hasFailed || isUnanswered))) this.waive();
  }

  /** A standby waits only for the timeout that the backup pod has recorded in the target. */
  private extend(sinceMs: number, recordedSeconds: number | undefined): void {
    if (this.timeoutMs === undefined) return;
    const timeoutMs = Math.min(this.timeoutMs, 1_000 * (recordedSeconds || Number.POSITIVE_INFINITY));
    this.expiresMs = Math.max(this.expiresMs ?? 0, sinceMs + timeoutMs);
  }
}
