import { randomUUID } from 'node:crypto';
import { Agent as PlainAgent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { sendRequest } from '../../../../test-harness/http-request.ts';
import { countDuplicates, countMissing, findInversions, type Observation } from './checkers.ts';

export interface CounterLoadOptions {
  /** The base URL of the service, such as `http://127.0.0.1:8080`. Several URLs are used in rotation. */
  readonly baseUrl: string | readonly string[];
  /** For HTTPS, the PEM-encoded CA certificates to trust instead of the system's. */
  readonly ca?: string | undefined;
  /**
   * Provides a token for each client at the start, and again after a 401, because the issuer may have rotated its key.
   */
  readonly token?: (() => Promise<string>) | undefined;
  /** The total count of numbers to request. */
  readonly numbers: number;
  /** The number of concurrent clients. Each has one request in flight at a time. */
  readonly clients: number;
  readonly counter?: string;
  /** Gives each request an idempotency key that its retries reuse, so that a `Gapless` counter has no gaps. */
  readonly keyed?: boolean;
  /** How long each client waits between a response and its next request. Default 0. */
  readonly pauseMs?: number;
  /** Stops the load early when it is aborted. The results so far are returned. */
  readonly signal?: AbortSignal;
  /** Called with the index of each number before it is requested. The client waits for the result, and a rejection ends the load. */
  readonly beforeRequest?: (index: number) => Promise<void>;
  /** Called a few times per second. */
  readonly onProgress?: (figures: CounterLoadProgress) => void;
}

interface CounterLoadProgress {
  readonly answers: number;
  /**
   * Requests retried after a connection failure, a 401 or a 5xx response. Without a key, any numbers that they took are
   * gaps.
   */
  readonly retried: number;
}

export interface CounterLoadFigures extends CounterLoadProgress {
  readonly duplicates: number;
  /** Whether a number was smaller than one that had been received before its request was sent. */
  readonly inverted: boolean;
  /**
   * Numbers between the smallest and the largest that this load did not receive: gaps, or numbers issued to other
   * clients.
   */
  readonly missing: number;
  /**
   * The longest time in ms between two successful responses across all clients, which is the outage that they observed.
   */
  readonly longestSilenceMs: number;
}

const RETRY_MS = 50;
const REQUEST_TIMEOUT_MS = 10_000;
const MAX_SILENCE_MS = 120_000;

/**
 * Requests numbers from several concurrent clients, retrying failures, and checks the results for duplicates. Rejects
 * on a 4xx response, except for a 401 if `token` is set, and when no request has succeeded for two minutes.
 */
export async function runCounterLoad(options: CounterLoadOptions): Promise<CounterLoadFigures> {
  const { numbers, clients, signal, onProgress, pauseMs = 0 } = options;
  const urls = [options.baseUrl].flat();
  const pool = { keepAlive: true, maxSockets: clients };
  const agent = urls[0]?.startsWith('https:') ? new TlsAgent({ ...pool, ca: options.ca }) : new PlainAgent(pool);
  const observations: Observation[] = [];
  let claimed = 0;
  let retried = 0;
  let lastResponseAt = performance.now();
  let longestSilenceMs = 0;
  let failure: unknown;
  const isStopped = (): boolean => failure !== undefined || signal?.aborted === true;

  async function client(index: number): Promise<void> {
    let turn = index;
    let token = await options.token?.();
    while (claimed < numbers && !isStopped()) {
      claimed += 1;
      await options.beforeRequest?.(claimed - 1);
      const key = options.keyed === true ? randomUUID() : undefined;
      let start = performance.now();
      for (;;) {
        // A retry with a key is the same request and may already have its number. Without a key, it is a new request.
        if (key === undefined) start = performance.now();
        const value = await takeOne(
          `${urls[turn % urls.length]}/v1/next`,
          { token, key, counter: options.counter },
          agent,
        );
        const end = performance.now();
        if (value === 'unauthorized') {
          if (options.token === undefined)
            throw new Error('The counter requires a bearer token, but the load generator was not given one.');
          token = await options.token();
        } else if (value !== undefined) {
          observations.push({ value, start, end });
          longestSilenceMs = Math.max(longestSilenceMs, end - lastResponseAt);
          lastResponseAt = end;
          break;
        }
        if (isStopped()) return;
        if (end - lastResponseAt > MAX_SILENCE_MS)
          throw new Error(`The counter has not issued a number for ${MAX_SILENCE_MS / 1000} s.`);
        retried += 1;
        turn += 1;
        await sleep(RETRY_MS);
      }
      if (pauseMs > 0) await sleep(pauseMs);
    }
  }

  const progress = setInterval(() => onProgress?.({ answers: observations.length, retried }), 250);
  try {
    await Promise.all(
      Array.from({ length: clients }, (_, index) =>
        client(index).catch((error: unknown) => {
          failure ??= error;
        }),
      ),
    );
  } finally {
    clearInterval(progress);
    agent.destroy();
  }
  if (failure !== undefined) throw failure;
  const answers = observations.length;
  onProgress?.({ answers, retried });
  return {
    answers,
    retried,
    duplicates: countDuplicates(observations),
    missing: countMissing(observations),
    inverted: findInversions(observations).length > 0,
    longestSilenceMs: Math.round(longestSilenceMs),
  };
}

/**
 * Sends one request. Resolves to undefined after a connection failure or a 5xx response. Throws if a retry cannot
 * succeed.
 */
async function takeOne(
  url: string,
  { token, key, counter }: Readonly<Record<'token' | 'key' | 'counter', string | undefined>>,
  agent: PlainAgent,
): Promise<bigint | 'unauthorized' | undefined> {
  const headers = {
    'content-type': 'application/json',
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...(key !== undefined && { 'idempotency-key': key, prefer: 'handling=lenient' }),
  };
  const request = { method: 'POST', headers, body: JSON.stringify({ counter }), agent, timeout: REQUEST_TIMEOUT_MS };
  const response = await sendRequest(url, request).catch(() => undefined);
  if (response === undefined || response.status >= 500) return undefined;
  const { status, body } = response;
  if (status === 401) return 'unauthorized';
  if (status >= 300) throw new Error(`${url} responded with status ${status}: ${body.slice(0, 300)}`);
  const { value } = JSON.parse(body) as { value: string };
  return BigInt(value);
}
