import type { Registry } from 'prom-client';
import type { Clock } from '../clock.ts';
import { KubeApiError, type KubeClient } from '../kube/client.ts';
import { unlessAborted } from '../kube/deadline.ts';
import { microTime } from '../kube/micro-time.ts';
import type { KubeObject } from '../kube/object.ts';
import { Event } from '../kube/resources.ts';
import type { Logger } from '../telemetry/log.ts';
import { createMetrics, type Metrics } from '../telemetry/metrics.ts';
import { type EventInput, newEvent, type Reporter } from './event.ts';
import { eventMetrics } from './metrics.ts';
import { createSpamFilter } from './spam-filter.ts';

/** Maximum number of tracked events, including those waiting to be written and those kept for aggregation. */
const CAPACITY = 4_096;
/** An identical event after a gap this long starts a new series. client-go also uses 6 minutes. */
const SERIES_END_MS = 360_000;
/** How often the count of a series is written while it grows. */
const SERIES_WRITE_MS = 10_000;
const MAX_TRIES = 5;
const RETRY_MS = 1_000;

export interface EventRecorderOptions extends Reporter {
  readonly client: Pick<KubeClient, 'create' | 'mergePatch'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly registry: Registry;
}

/** One Event object that exists on the API server or is about to be created. */
interface Series {
  readonly event: Event;
  count: number;
  lastMs: number;
  lastWallMs: number;
  /** The count last written to the API server, or 0 before the Event is created. */
  written: number;
  dueMs: number;
  tries: number;
}

export class EventRecorder {
  private readonly options: EventRecorderOptions;
  private readonly metrics: Metrics<typeof eventMetrics>;
  private readonly isAllowed: (uid: string) => boolean;
  /** The tracked event series, ordered by last occurrence so that the entries to evict come first. */
  private readonly known = new Map<string, Series>();
  private wake: { readonly dueMs: number; readonly cancel: () => void } | undefined;
  private writing: Promise<void> = Promise.resolve();
  private closed = false;

  constructor(options: EventRecorderOptions) {
    this.options = options;
    this.isAllowed = createSpamFilter(options.clock, CAPACITY);
    const metrics = createMetrics(eventMetrics, options.registry);
    Object.assign(metrics.known, { collect: () => metrics.known.set(this.known.size) });
    metrics.limit.set(CAPACITY);
    this.metrics = metrics;
  }

  /**
   * Records an event without throwing or blocking. Identical events on one object are aggregated into one Event with a
   * count.
   */
  record(object: KubeObject, input: EventInput): void {
    const { uid = '', name, namespace = '' } = object.metadata;
    const id = JSON.stringify([object.kind, namespace, name, uid, input.type, input.reason, input.action, input.note]);
    const now = this.options.clock.monotonic();
    const before = this.known.get(id);
    this.known.delete(id);
    if (before !== undefined && now - before.lastMs <= SERIES_END_MS) this.countInto(before, id, now);
    else this.begin(id, object, input, now);
  }

  /**
   * Writes all pending events immediately. Resolves when they are written, or when `signal` aborts, even if an earlier
   * write is still waiting for its response.
   */
  flush(signal: AbortSignal): Promise<void> {
    const written = this.write(() => true, signal);
    return unlessAborted(written, signal).catch(() => {});
  }

  /** Stops background writes and cancels the timer. Call it on shutdown. */
  close(): void {
    this.closed = true;
    this.wake?.cancel();
  }

  private begin(id: string, object: KubeObject, input: EventInput, now: number): void {
    const { uid = '', name, namespace = '' } = object.metadata;
    this.forgetOld(now);
    if (!this.isAllowed(uid === '' ? id : uid) || this.known.size >= CAPACITY) {
      this.metrics.events.inc({ result: 'dropped' });
      const about = { object: `${object.kind} ${namespace}/${name}`, reason: input.reason };
      this.options.log.debug(about, 'Kubernetes event dropped: rate limit or recorder capacity exceeded');
      return;
    }
    const wall = this.options.clock.now();
    const event = newEvent(object, input, wall, `${id}${wall}`, this.options);
    this.known.set(id, { event, count: 1, lastMs: now, lastWallMs: wall, written: 0, dueMs: now, tries: 0 });
    this.schedule(now);
  }

  private countInto(series: Series, id: string, now: number): void {
    if (series.written === series.count) series.dueMs = now + SERIES_WRITE_MS;
    series.count++;
    series.lastMs = now;
    series.lastWallMs = this.options.clock.now();
    this.known.set(id, series);
    this.metrics.events.inc({ result: 'aggregated' });
    this.schedule(series.dueMs);
  }

  private forgetOld(now: number): void {
    for (const [id, { count, written, lastMs }] of this.known) {
      if (now - lastMs <= SERIES_END_MS && this.known.size < CAPACITY) return;
      if (count === written) this.known.delete(id);
    }
  }

  private schedule(dueMs: number): void {
    const { clock } = this.options;
    if (this.closed || (this.wake !== undefined && this.wake.dueMs <= dueMs)) return;
    this.wake?.cancel();
    const cancel = clock.setTimer(dueMs - clock.monotonic(), () => {
      this.wake = undefined;
      void this.write((series) => series.dueMs <= clock.monotonic(), new AbortController().signal);
    });
    this.wake = { dueMs, cancel };
  }

  /** Serializes writes, because concurrent writers could create an Event twice. */
  private write(isDue: (series: Series) => boolean, signal: AbortSignal): Promise<void> {
    this.writing = this.writing.then(async () => {
      for (const [id, series] of this.known) {
        if (signal.aborted) return;
        if (series.written < series.count && isDue(series)) await this.writeOne(id, series, signal);
      }
      const open = [...this.known.values()].filter(({ written, count }) => written < count);
      if (!signal.aborted && open.length > 0) this.schedule(Math.min(...open.map(({ dueMs }) => dueMs)));
    });
    return this.writing;
  }

  private async writeOne(id: string, series: Series, signal: AbortSignal): Promise<void> {
    const { event, count, written } = series;
    try {
      await this.send(series, signal);
      Object.assign(series, { written: count, tries: 0 });
      if (written === 0) this.metrics.events.inc({ result: 'created' });
    } catch (error) {
      const rejected = error instanceof KubeApiError && error.status < 500 && error.status !== 429;
      series.tries++;
      series.dueMs = this.options.clock.monotonic() + RETRY_MS * 2 ** series.tries;
      if (!rejected && series.tries < MAX_TRIES) return;
      // Drop the Event: its attempts are used up, or the API server rejected it. A rejection is permanent, because it
      // means that the namespace is terminating, the Event has expired, or the write is forbidden.
      this.known.delete(id);
      this.metrics.events.inc({ result: 'failed' });
      this.options.log.debug({ err: error, event: event.reason }, 'failed to write a Kubernetes event; dropping it');
    }
  }

  private async send({ event, count, written, lastWallMs }: Series, signal: AbortSignal): Promise<void> {
    const { client } = this.options;
    const { namespace = '', name } = event.metadata;
    const inSeries = { series: { count, lastObservedTime: microTime(lastWallMs) } };
    if (written > 0) {
      await client.mergePatch(Event, { namespace, name }, inSeries, { signal });
      return;
    }
    try {
      await client.create(Event, count === 1 ? event : { ...event, ...inSeries }, { signal });
    } catch (error) {
      // AlreadyExists means that an earlier attempt succeeded but its response was lost.
      if (!(error instanceof KubeApiError && error.reason === 'AlreadyExists')) throw error;
    }
  }
}
