import { randomUUID } from 'node:crypto';
import type { CacheReader } from '../cache/informer.ts';
import { type Clock, pause } from '../clock.ts';
import type { Leadership } from '../election/leadership.ts';
import type { EventInput } from '../events/event.ts';
import { isConflict, KubeApiError, type KubeClient } from '../kube/client.ts';
import { unlessAborted, withTimeout } from '../kube/deadline.ts';
import { type KubeObject, keyText, type ObjectKey } from '../kube/object.ts';
import type { Queue, QueueItem } from '../queue/queue.ts';
import type { Logger } from '../telemetry/log.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import type { Controller } from './builder.ts';
import { setConditions } from './conditions.ts';
import type { RepairLog } from './contested.ts';
import type { ReconcileContext } from './context.ts';
import type { controllerMetrics } from './metrics.ts';
import type { CaughtUp, OwnWrites } from './own-writes.ts';
import { type Result, TerminalError } from './result.ts';
import { reportingStrays } from './stray-rejections.ts';
import { type ReconcileSpan, startReconcileSpan, type Tracing } from './tracing.ts';

/** Requeue delay after a promise that a reconcile did not await is rejected. */
const STRAY_RETRY_MS = 10_000;
/** How long to wait for an aborted reconcile before the Lease is released anyway. */
const WIND_DOWN_MS = 2_000;
/** Retry delay after a timeout while waiting for the cache to reflect a key's last write. */
const STALE_RETRY_MS = 1_000;
/**
 * Conflicts are expected, because caches lag slightly. A conflict counts as an error when its backoff exceeds this
 * delay.
 */
const ORDINARY_RETRY_MS = 500;

/** Reconcile reason for a status-only change made by another writer. */
export const FOREIGN_STATUS = 'status changed by another client';

/** The fields of a controller that its workers need. */
export type WorkerConfig = Pick<Controller, 'name' | 'concurrency' | 'timeoutMs' | 'reconcile'>;

export interface ReconcilerParts {
  readonly clock: Clock;
  readonly client: KubeClient;
  readonly cache: CacheReader;
  readonly queue: Queue<ObjectKey>;
  readonly ownWrites: OwnWrites;
  readonly caughtUp: CaughtUp;
  readonly event: (object: KubeObject, event: EventInput) => void;
  readonly log: Logger;
  readonly metrics: Metrics<typeof controllerMetrics>;
  readonly tracing?: Tracing | undefined;
}

/** The dependencies that are scoped to one leadership term. Each term creates its own. */
export interface TermParts extends ReconcilerParts {
  readonly repairs: RepairLog;
  readonly leadership: Leadership;
  /** Aborts when the term ends or the process stops. */
  readonly signal: AbortSignal;
}

/** One reconcile of one key, from the time a worker dequeues the key until it is marked as done. */
export class Reconciliation {
  private readonly controller: WorkerConfig;
  private readonly parts: TermParts;
  private readonly item: QueueItem<ObjectKey>;
  private readonly id: string;
  private readonly labels: { readonly controller: string };
  private readonly log: Logger;
  private readonly span: ReconcileSpan;
  private readonly startedMs: number;
  /** The reconcile in progress. This promise must settle before the key can be processed again. */
  private running: Promise<unknown> = Promise.resolve();

  constructor(controller: WorkerConfig, parts: TermParts, item: QueueItem<ObjectKey>) {
    const { key, reason } = item;
    const about = { controller: controller.name, reconcileID: randomUUID(), reason };
    this.controller = controller;
    this.parts = parts;
    this.item = item;
    this.id = keyText(key);
    this.labels = { controller: controller.name };
    this.log = parts.log.child({ ...about, key: this.id });
    this.span = startReconcileSpan(parts.tracing, { ...about, key, epoch: parts.leadership.epoch });
    this.startedMs = parts.clock.monotonic();
  }

  /**
   * Runs the reconcile and resolves when the worker is free for another key. This key may not be marked as done yet at
   * that point: see `release`.
   */
  async run(): Promise<void> {
    const { clock, queue, metrics, ownWrites, signal } = this.parts;
    metrics.active.inc(this.labels);
    ownWrites.begin(this.id);
    try {
      // The cache can still lack this key's earlier writes only if the end of a leadership term interrupted `release`,
      // which waits for them.
      if (await this.isCaughtUp()) {
        this.settle(await this.reconcile());
      } else {
        queue.addAfter(this.item.key, STALE_RETRY_MS, 'owner', 'stale cache');
        this.span.end('stale');
      }
    } catch (error) {
      const windingDown = { timeoutMs: WIND_DOWN_MS, what: 'the aborted reconcile' };
      if (signal.aborted) await withTimeout(clock, windingDown, () => this.running).catch(() => {});
      this.fail(error);
    } finally {
      metrics.active.dec(this.labels);
      metrics.seconds.observe(this.labels, (clock.monotonic() - this.startedMs) / 1000);
      const free = (): void => void this.release();
      this.running.then(free, free);
    }
  }

  private reconcile(): Promise<Result> {
    const { clock, leadership, signal } = this.parts;
    // Call `isHeld` for its side effect: it aborts `signal` if the Lease expired while the process was suspended.
    leadership.isHeld();
    return withDeadline(clock, this.controller.timeoutMs, signal, (deadline) => {
      const reconcile = async () => this.controller.reconcile(this.item.key, this.context(deadline));
      const reconciled = reportingStrays(
        (error) => this.failStray(error),
        () => this.span.run(reconcile),
      );
      this.running = reconciled;
      return reconciled;
    });
  }

  private context(signal: AbortSignal): ReconcileContext {
    const { clock, client, ownWrites, cache, event, repairs, leadership } = this.parts;
    const nowMs = clock.now();
    const tracked: KubeClient = ownWrites.track(this.span.traced(client), this.id);
    const conditions: ReconcileContext['conditions'] = ({ metadata, status }, inputs) =>
      setConditions(status?.conditions, inputs, metadata.generation ?? 0, nowMs);
    const about = { log: this.log, reason: this.item.reason, epoch: leadership.epoch };
    return { ...about, client: tracked, cache, event, repairs, conditions, signal, nowMs };
  }

  /**
   * Marks the key as done when the caches reflect its writes. No worker waits for this, so other keys proceed. A change
   * that arrives in the meantime requeues the key with its original priority and wait time.
   */
  private async release(): Promise<void> {
    const { clock, queue, ownWrites, signal } = this.parts;
    const { key } = this.item;
    try {
      while (!(await this.isCaughtUp())) await pause(clock, STALE_RETRY_MS, signal);
    } catch {
      // The leadership term ended. The next worker to take the key resumes waiting for the cache to reflect its writes.
    }
    if (ownWrites.end(this.id)) queue.add(key, 'owner', FOREIGN_STATUS);
    queue.done(key);
  }

  private async isCaughtUp(): Promise<boolean> {
    const { ownWrites, caughtUp, metrics, signal } = this.parts;
    if (await unlessAborted(ownWrites.seen(this.id, caughtUp), signal)) return true;
    metrics.staleSkips.inc(this.labels);
    this.log.warn('reconcile postponed: the cache does not yet reflect the last write of this controller');
    return false;
  }

  private settle(result: Result): void {
    const { clock, queue } = this.parts;
    const { key } = this.item;
    // Read `result.kind` first: if the reconcile returned undefined, the read throws before `forget` resets the key's
    // backoff.
    const waits = result.kind === 'requeueAfter';
    queue.forget(key);
    if (waits) queue.addAfter(key, result.ms, 'owner', 'requeue');
    this.finish(waits ? 'requeue_after' : 'success');
    const durationMs = Math.round(clock.monotonic() - this.startedMs);
    this.log.debug({ durationMs, result: result.kind }, 'reconciled');
  }

  private fail(error: unknown): void {
    const { queue, metrics, signal } = this.parts;
    const { key } = this.item;
    if (signal.aborted) {
      // An interruption is not a failure. The next leader, which may be this process, finishes the work.
      queue.add(key, 'owner', 'interrupted');
      this.span.end('interrupted');
    } else if (error instanceof TerminalError) {
      queue.forget(key);
      metrics.terminalErrors.inc(this.labels);
      this.finish('error', error);
      this.log.error({ err: error }, 'reconcile failed with a terminal error; not retrying until the object changes');
    } else {
      this.retry(error, Math.round(queue.addRateLimited(key, 'retry')));
    }
  }

  private retry(error: unknown, retryMs: number): void {
    const { metrics } = this.parts;
    if (isStaleRead(error) && retryMs <= ORDINARY_RETRY_MS) {
      this.finish('requeue', error);
      this.log.debug({ err: error, retryMs }, 'an object changed or was deleted during the reconcile; retrying');
      return;
    }
    if (error instanceof DeadlineExceeded) metrics.timeouts.inc(this.labels);
    if (isBug(error)) metrics.panics.inc(this.labels);
    this.finish('error', error);
    this.log.error({ err: error, retryMs }, 'reconcile failed');
  }

  private finish(result: 'success' | 'requeue' | 'requeue_after' | 'error', error?: unknown): void {
    const { metrics } = this.parts;
    metrics.reconciles.inc({ ...this.labels, result });
    if (result === 'error') metrics.errors.inc(this.labels);
    this.span.end(result, error);
  }

  private failStray(error: unknown): void {
    const { queue, metrics } = this.parts;
    metrics.panics.inc(this.labels);
    queue.addAfter(this.item.key, STRAY_RETRY_MS, 'owner', 'stray rejection');
    this.log.error({ err: error }, 'a promise that the reconcile did not await was rejected');
  }
}

/** Reports whether the error indicates a stale read: the object was changed, created or deleted by another client. */
function isStaleRead(error: unknown): boolean {
  return isConflict(error) || (error instanceof KubeApiError && error.status === 404);
}

function isBug(error: unknown): boolean {
  return error instanceof TypeError || error instanceof ReferenceError || error instanceof RangeError;
}

class DeadlineExceeded extends Error {
  override readonly name = 'DeadlineExceeded';
}

/**
 * Runs `fn` with a signal that aborts when `outer` does or after `ms`. Rejects on abort even if `fn` ignores the
 * signal.
 */
async function withDeadline<T>(
  clock: Clock,
  ms: number,
  outer: AbortSignal,
  fn: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  outer.throwIfAborted();
  const own = new AbortController();
  const forward = (): void => own.abort(outer.reason);
  outer.addEventListener('abort', forward, { once: true });
  const cancel = clock.setTimer(ms, () => own.abort(new DeadlineExceeded(`reconcile timed out after ${ms} ms`)));
  try {
    return await unlessAborted(fn(own.signal), own.signal);
  } finally {
    cancel();
    outer.removeEventListener('abort', forward);
  }
}
