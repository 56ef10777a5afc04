import { randomUUID } from 'node:crypto';
import { Agent as PlainAgent, request as requestPlain } from 'node:http';
import { request as requestTls, Agent as TlsAgent } from 'node:https';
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
  /** How long in ms the load may go without a successful response before it fails. Default 120 s. */
  readonly timeoutMs?: number;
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
  readonly perSecond: number;
  readonly seconds: number;
  /**
   * The longest time in ms between two successful responses across all clients, which is the outage that they observed.
   */
  readonly longestSilenceMs: number;
}

const RETRY_MS = 50;
const REQUEST_TIMEOUT_MS = 10_000;

/**
 * Requests numbers from several concurrent clients, retrying failures, and checks the results for duplicates. Rejects
 * on a 4xx response, except for a 401 if `token` is set, and when no request has succeeded for `timeoutMs`.
 */
export async function runCounterLoad(options: CounterLoadOptions): Promise<CounterLoadFigures> {
  const { numbers, clients, signal, onProgress, pauseMs = 0, timeoutMs = 120_000 } = options;
  const urls = [options.baseUrl].flat();
  const pool = { keepAlive: true, maxSockets: clients };
  const agents: Agents = {
    plain: new PlainAgent(pool),
    tls: new TlsAgent({ ...pool, ...(options.ca !== undefined && { ca: options.ca }) }),
  };
  const observations: Observation[] = [];
  const startedAt = performance.now();
  let claimed = 0;
  let retried = 0;
  let lastResponseAt = startedAt;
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
          agents,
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
        if (end - lastResponseAt > timeoutMs)
          throw new Error(`The counter has not issued a number for ${timeoutMs / 1000} s.`);
        retried += 1;
        turn += 1;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
      if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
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
    agents.plain.destroy();
    agents.tls.destroy();
  }
  if (failure !== undefined) throw failure;
  const seconds = (performance.now() - startedAt) / 1000;
  const answers = observations.length;
  onProgress?.({ answers, retried });
  return {
    answers,
    retried,
    duplicates: countDuplicates(observations),
    missing: countMissing(observations),
    inverted: findInversions(observations).length > 0,
    perSecond: Math.round(answers / seconds),
    seconds,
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
  agents: Agents,
): Promise<bigint | 'unauthorized' | undefined> {
  let result: HttpResponse;
  try {
    const headers = {
      'content-type': 'application/json',
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(key !== undefined && { 'idempotency-key': key, prefer: 'handling=lenient' }),
    };
    const body = JSON.stringify(counter === undefined ? {} : { counter });
    result = await post(url, headers, body, agents);
  } catch {
    return undefined;
  }
  const { status, text } = result;
  if (status >= 500) return undefined;
  if (status === 401) return 'unauthorized';
  if (status >= 300) throw new Error(`${url} responded with status ${status}: ${text.slice(0, 300)}`);
  const { value } = JSON.parse(text) as { value: string };
  return BigInt(value);
}

interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

type Headers = Readonly<Record<string, string>>;

interface Agents {
  readonly plain: PlainAgent;
  readonly tls: TlsAgent;
}

/** Does not use `fetch`, which accepts no CA certificates and needs several times the CPU for each request. */
function post(url: string, headers: Headers, body: string, { plain, tls }: Agents): Promise<HttpResponse> {
  const [request, agent] = url.startsWith('https:') ? [requestTls, tls] : [requestPlain, plain];
  return new Promise((resolve, reject) => {
    const outgoing = request(url, { method: 'POST', agent, headers }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }));
    });
    const timer = setTimeout(() => outgoing.destroy(new Error('timeout')), REQUEST_TIMEOUT_MS);
    outgoing.once('close', () => clearTimeout(timer));
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}
