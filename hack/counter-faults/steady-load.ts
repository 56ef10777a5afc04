import { randomUUID } from 'node:crypto';
import { type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '@sluice/runtime';
import type { Observation } from '../../workloads/sequence-counter/load/checkers.ts';

export const CALLS_PER_SECOND = 100;
const TIMEOUT_MS = 10_000;
const RETRY_MS = 250;
/** After so long a call has failed. It also bounds how many are under way. */
const DEADLINE_MS = 120_000;

/** As the service says it. */
interface Taken {
  readonly first: string;
  readonly count: number;
}

export interface SteadyLoadOptions {
  /** Numbers of one call, 1 to 1,000. */
  readonly count: number;
  /** Each call has a key that it keeps until it is answered, as a counter without gaps asks for. */
  readonly isKeyed?: boolean;
}

/** What clients saw of an event. */
export interface Seen {
  /** Longest time without any answer. */
  readonly silenceMs: number;
  /** Of each answer. */
  readonly latenciesMs: readonly number[];
  /** Requests that got no number. */
  readonly retried: number;
}

/**
 * An open loop: calls begin at a steady rate, whatever became of earlier ones. Clients that wait for their answers would soon all wait at a
 * holder that stands still, and none would ask it after its successor has answered, which is when the order can break.
 */
export class SteadyLoad {
  readonly history: Observation[] = [];
  numbers = 0;
  /** Requests that got no number, and were sent again. */
  retried = 0;
  /** Calls that got none in the end. */
  failed = 0;
  private readonly urls: () => readonly string[];
  private readonly options: SteadyLoadOptions;
  private readonly underWay = new Set<Promise<void>>();
  private readonly timer: NodeJS.Timeout;
  private isAborted = false;

  /** `urls`: where requests may go at the moment. */
  constructor(urls: () => readonly string[], options: SteadyLoadOptions) {
    this.urls = urls;
    this.options = options;
    let calls = 0;
    this.timer = setInterval(() => {
      const call = this.call(calls++).finally(() => this.underWay.delete(call));
      this.underWay.add(call);
    }, 1_000 / CALLS_PER_SECOND);
  }

  /** Resolves when `event` is over, and a request that was sent after it is answered. */
  async watch(event: () => Promise<unknown>): Promise<Seen> {
    const { history, retried } = this;
    const [from, fromMs] = [history.length, performance.now()];
    await event();
    const overMs = performance.now();
    await eventually('more numbers', { limitMs: 120_000, everyMs: 50 }, () => (history.at(-1)?.start ?? 0) > overMs);
    const seen = history.slice(from);
    const silenceMs = seen.reduce((most, { end }, at) => Math.max(most, end - (seen[at - 1]?.end ?? fromMs)), 0);
    const latenciesMs = seen.map(({ start, end }) => end - start);
    return { silenceMs: Math.round(silenceMs), latenciesMs, retried: this.retried - retried };
  }

  /** Begins no more calls, and resolves when those under way are over. */
  async end(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.underWay);
  }

  /** Sends nothing any more. */
  abort(): void {
    clearInterval(this.timer);
    this.isAborted = true;
  }

  private async call(number: number): Promise<void> {
    const key = this.options.isKeyed === true ? randomUUID() : undefined;
    const begun = performance.now();
    for (let turn = number; !this.isAborted && performance.now() - begun < DEADLINE_MS; turn++) {
      // With a key it is the same request, which may have been answered before. Without, it is another one.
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
      this.retried++;
      await pause(RETRY_MS * Math.min(8, 1 + turn - number));
    }
    this.failed++;
  }

  private async take(url: string, key: string | undefined): Promise<readonly Taken[] | undefined> {
    const headers = {
      'content-type': 'application/json',
      prefer: 'return=minimal',
      ...(key !== undefined && { 'idempotency-key': key }),
    };
    const options = { method: 'POST', headers, signal: AbortSignal.timeout(TIMEOUT_MS) };
    try {
      // `fetch` would take more of the processors than the replicas do.
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        request(`${url}/v1/next`, options, resolve)
          .on('error', reject)
          .end(JSON.stringify({ count: this.options.count }));
      });
      return ((await json(answer)) as { readonly ranges?: readonly Taken[] }).ranges;
    } catch {
      return undefined;
    }
  }
}
