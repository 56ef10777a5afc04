import { randomUUID } from 'node:crypto';
import { Agent as PlainAgent, request as requestPlain } from 'node:http';
import { request as requestTls, Agent as TlsAgent } from 'node:https';
import { countDuplicates, countMissing, findInversions, type Observation } from './checkers.ts';

export interface CounterLoadOptions {
  /** Where the service is, such as `http://127.0.0.1:8080`; several are used in turn. */
  readonly baseUrl: string | readonly string[];
  /** For an address with https: the authorities to trust instead of the system’s, as PEM. */
  readonly ca?: string | undefined;
  /** Gives each client a token, at the start and again after a 401: an issuer may have changed its key. */
  readonly token?: (() => Promise<string>) | undefined;
  /** How many numbers to take in all. */
  readonly numbers: number;
  /** How many clients take them at the same time, one request each. */
  readonly clients: number;
  readonly counter?: string;
  /** Gives each request a key that it keeps when it is sent again: no number of it is then a gap (`Gapless`). */
  readonly keyed?: boolean;
  /** Each client waits so long between an answer and its next request. Default 0. */
  readonly pauseMs?: number;
  /** Longest time in ms without any answer before the load gives up. Default 120 s. */
  readonly timeoutMs?: number;
  /** Ends the load early; the figures so far are returned. */
  readonly signal?: AbortSignal;
  /** Called with the index of each number before it is requested. The client waits for the result, and a rejection ends the load. */
  readonly beforeRequest?: (index: number) => Promise<void>;
  /** Called a few times per second. */
  readonly onProgress?: (figures: CounterLoadProgress) => void;
}

export interface CounterLoadProgress {
  readonly answers: number;
  /** Requests sent again after a rejected connection, a broken one, or a 5xx answer. Their numbers, if any, are gaps. */
  readonly retried: number;
}

export interface CounterLoadFigures extends CounterLoadProgress {
  readonly duplicates: number;
  /** Whether a number was smaller than one whose answer was complete before its request was sent. */
  readonly inverted: boolean;
  /** Numbers between the smallest and the largest that nobody got: gaps, plus what other clients took meanwhile. */
  readonly missing: number;
  readonly perSecond: number;
  readonly seconds: number;
  /** Longest time between two answers in ms, whoever got them: the outage as clients saw it. */
  readonly longestSilenceMs: number;
}

const RETRY_MS = 50;
const REQUEST_TIMEOUT_MS = 10_000;

/**
 * Takes numbers from several clients at once, through failures, and checks that each was given once. Rejects when the
 * service rejects (4xx) and when no answer came for `timeoutMs`.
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
  let lastAnswer = startedAt;
  let longestSilenceMs = 0;
  let failure: unknown;
  const over = (): boolean => failure !== undefined || signal?.aborted === true;

  async function client(index: number): Promise<void> {
    let turn = index;
    let token = await options.token?.();
    while (claimed < numbers && !over()) {
      claimed += 1;
      await options.beforeRequest?.(claimed - 1);
      const key = options.keyed === true ? randomUUID() : undefined;
      let start = performance.now();
      for (;;) {
        // With a key it is the same request, which may have been answered before. Without, it is another one.
        if (key === undefined) start = performance.now();
        const value = await takeOne(
          `${urls[turn % urls.length]}/v1/next`,
          { token, key, counter: options.counter },
          agents,
        );
        const end = performance.now();
        if (value === 'unauthorized') {
          if (options.token === undefined) throw new Error('the service asks for a token, and none was given');
          token = await options.token();
        } else if (value !== undefined) {
          observations.push({ value, start, end });
          longestSilenceMs = Math.max(longestSilenceMs, end - lastAnswer);
          lastAnswer = end;
          break;
        }
        if (over()) return;
        if (end - lastAnswer > timeoutMs) throw new Error(`no number was given out for ${timeoutMs / 1000} s`);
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

/** One request. Undefined: no answer, or one that asks to try again. Throws on a rejection that a retry would not mend. */
async function takeOne(
  url: string,
  { token, key, counter }: Readonly<Record<'token' | 'key' | 'counter', string | undefined>>,
  agents: Agents,
): Promise<bigint | 'unauthorized' | undefined> {
  let answer: Answer;
  try {
    const headers = {
      'content-type': 'application/json',
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(key !== undefined && { 'idempotency-key': key }),
    };
    const body = JSON.stringify(counter === undefined ? {} : { counter });
    answer = await post(url, headers, body, agents);
  } catch {
    return undefined;
  }
  const { status, text } = answer;
  if (status >= 500) return undefined;
  if (status === 401) return 'unauthorized';
  if (status >= 300) throw new Error(`${url} answered ${status}: ${text.slice(0, 300)}`);
  const { value } = JSON.parse(text) as { value: string };
  return BigInt(value);
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

type Headers = Readonly<Record<string, string>>;

interface Agents {
  readonly plain: PlainAgent;
  readonly tls: TlsAgent;
}

/** Does not use `fetch`, which accepts no CA certificates and needs several times the CPU for each request. */
function post(url: string, headers: Headers, body: string, { plain, tls }: Agents): Promise<Answer> {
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
