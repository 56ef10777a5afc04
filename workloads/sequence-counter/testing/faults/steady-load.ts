import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '@sluice/runtime';
import { sendRequest } from '../../../../test-harness/http-request.ts';
import { counterErrors } from '../../errors.ts';
import type { Observation } from '../load/checkers.ts';

export const CALLS_PER_SECOND = 100;
const TIMEOUT_MS = 10_000;
const RETRY_MS = 250;
/** A call fails if it has not succeeded within this time. This also bounds the number of calls in flight. */
const DEADLINE_MS = 120_000;

/** A range of numbers in the counter's response. */
interface IssuedRange {
  readonly first: string;
  readonly count: number;
}

export interface SteadyLoadOptions {
  /** How many numbers each call requests, from 1 to 1,000. */
  readonly count: number;
  /** Whether each call sends an idempotency key and reuses it for retries, as a `Gapless` counter requires. */
  readonly isKeyed?: boolean;
}

/**
 * An open-loop load generator: calls start at a constant rate, regardless of earlier calls. Closed-loop clients would
 * soon all block on a frozen holder, and none would send it a request after its successor has responded, which is when
 * ordering can be violated.
 */
export class SteadyLoad {
  readonly history: Observation[] = [];
  numbers = 0;
  /** Number of calls that failed after all retries. */
  failed = 0;
  /** When the latest request that was rejected with SLUICE_LEDGER_REGRESSED was sent, as `performance.now()`. */
  regressedAt = 0;
  private readonly urls: () => readonly string[];
  private readonly options: SteadyLoadOptions;
  private readonly inFlight = new Set<Promise<void>>();
  private readonly timer: NodeJS.Timeout;
  private isAborted = false;

  /** `urls` returns the URLs of the replicas that can currently receive requests. */
  constructor(urls: () => readonly string[], options: SteadyLoadOptions) {
    this.urls = urls;
    this.options = options;
    let calls = 0;
    this.timer = setInterval(() => {
      const call = this.call(calls++).finally(() => this.inFlight.delete(call));
      this.inFlight.add(call);
    }, 1_000 / CALLS_PER_SECOND);
  }

  /** Runs `event` until a later request has succeeded, and resolves to the longest interval without a response. */
  async watch(event: () => Promise<unknown>): Promise<{ silenceMs: number }> {
    const { history } = this;
    const [from, fromMs] = [history.length, performance.now()];
    await event();
    const overMs = performance.now();
    await eventually(
      'the counter issues numbers again',
      { limitMs: 120_000, everyMs: 50 },
      () => (history.at(-1)?.start ?? 0) > overMs,
    );
    const seen = history.slice(from);
    const silenceMs = seen.reduce((most, { end }, at) => Math.max(most, end - (seen[at - 1]?.end ?? fromMs)), 0);
    return { silenceMs: Math.round(silenceMs) };
  }

  /** Stops starting calls and resolves when the calls in flight have finished. */
  async end(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.inFlight);
  }

  /** Stops sending requests, including retries. */
  abort(): void {
    clearInterval(this.timer);
    this.isAborted = true;
  }

  private async call(number: number): Promise<void> {
    const key = this.options.isKeyed === true ? randomUUID() : undefined;
    const begun = performance.now();
    for (let turn = number; !this.isAborted && performance.now() - begun < DEADLINE_MS; turn++) {
      // A retry with an idempotency key is the same request, which may already have been served. A retry without one is
      // a new request.
      const start = key === undefined ? performance.now() : begun;
      const urls = this.urls();
      const session = urls[turn % urls.length] ?? '';
      const taken = await this.take(session, key);
      if (taken !== undefined) {
        const end = performance.now();
        for (const { first, count } of taken) this.history.push({ value: BigInt(first), count, start, end, session });
        this.numbers += this.options.count;
        return;
      }
      await pause(RETRY_MS * Math.min(8, 1 + turn - number));
    }
    this.failed++;
  }

  private async take(url: string, key: string | undefined): Promise<readonly IssuedRange[] | undefined> {
    const headers = {
      'content-type': 'application/json',
      prefer: 'return=minimal',
      ...(key !== undefined && { 'idempotency-key': key }),
    };
    const body = JSON.stringify({ count: this.options.count });
    const options = { method: 'POST', headers, body, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const sentAt = performance.now();
    try {
      const response = await sendRequest(`${url}/v1/next`, options);
      const { ranges, code } = JSON.parse(response.body) as { ranges?: readonly IssuedRange[]; code?: string };
      if (code === counterErrors.ledgerRegressed.code) this.regressedAt = Math.max(this.regressedAt, sentAt);
      return ranges;
    } catch {
      return undefined;
    }
  }
}
