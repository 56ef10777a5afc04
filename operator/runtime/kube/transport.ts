import type { ClientHttp2Stream } from 'node:http2';
import { text } from 'node:stream/consumers';
import type { Clock, Random } from '../clock.ts';
import { apiError } from './api-error.ts';
import { type CallDeadline, createCallDeadline } from './call-deadline.ts';
import { type ApiResponse, readHead, readResponse, type TransportRequest } from './exchange.ts';
import type { RequestObserver } from './request-metrics.ts';
import { type RetryPolicy, retryDelayMs } from './retry.ts';
import { type SenderOptions, SendVetoed, send } from './send.ts';
import { createSlots, type Slots } from './slots.ts';

/** A request whose response is streamed. */
type StreamRequest = Omit<TransportRequest, 'body' | 'method' | 'urgent'>;

/** Sends JSON requests to the API server, with timeouts and retries. */
export interface Transport {
  /**
   * Resolves to the parsed response, or to undefined for an empty body. Rejects with KubeApiError for a status of 400
   * or higher.
   */
  request(request: TransportRequest): Promise<unknown>;
  /** Yields the raw chunks of a streaming response until the server ends it. Rejects on an error or abort. */
  stream(request: StreamRequest): AsyncIterable<Buffer>;
  close(): void;
}

export interface TransportOptions extends SenderOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer?: RequestObserver | undefined;
  readonly retry?: RetryPolicy;
  /** Maximum number of concurrent requests, excluding watches. Further requests are queued in order. Default 64. */
  readonly maxInFlight?: number | undefined;
}

/** API server throughput peaks at a few dozen concurrent requests. More requests would only queue on the server. */
const MAX_IN_FLIGHT = 64;

/** Value of the `code` metric label for a request attempt that received no response, as in client-go. */
const NO_RESPONSE = '<error>';

export function createTransport(options: TransportOptions): Transport {
  const { clock, connection, gated, credentials, observer, maxInFlight = MAX_IN_FLIGHT } = options;
  let watches = 0;
  // Open watches count against the HTTP/2 stream limit. Always allow at least one request, or no write could ever be
  // sent.
  const slots = createSlots(() => Math.max(1, Math.min(maxInFlight, connection.maxStreams() - watches)));
  const attempt = createAttempt(options, slots, () => observer?.load(slots.inFlight, slots.waiting));

  async function* stream(call: StreamRequest): AsyncIterable<Buffer> {
    const deadline = createCallDeadline(clock, { signal: call.signal, timeoutMs: call.timeoutMs, what: call.path });
    watches++;
    let opened: ClientHttp2Stream | undefined;
    try {
      opened = await send(options, { ...call, method: 'GET' }, deadline);
      deadline.whenOver((reason) => void opened?.destroy(reason));
      const { status, retryAfterSeconds } = await readHead(opened, deadline);
      if (status === 401) credentials.renew?.();
      if (status >= 400) throw apiError({ status, retryAfterSeconds, text: await text(opened) });
      for await (const chunk of opened) yield chunk as Buffer;
      if (deadline.over !== undefined) throw deadline.over;
    } catch (error) {
      throw error instanceof SendVetoed ? error.reason : error;
    } finally {
      watches--;
      opened?.destroy();
      deadline.dispose();
    }
  }

  return {
    request: (call) => requestWithRetries(options, attempt, call),
    stream,
    close() {
      connection.close();
      gated.close();
    },
  };
}

/** Makes one attempt at a request. Resolves to a response with any status code, and rejects only if none arrives. */
type Attempt = (request: TransportRequest, deadline: CallDeadline) => Promise<ApiResponse>;

function createAttempt(options: TransportOptions, slots: Slots, observeLoad: () => void): Attempt {
  const { clock, observer } = options;
  return async (request, deadline) => {
    const slot = slots.take(request.urgent === true);
    observeLoad();
    let started = clock.monotonic();
    const completed = (code: string): void => observer?.completed(request.method, code, clock.monotonic() - started);
    try {
      if (slot.ready !== undefined) {
        await deadline.wait(slot.ready);
        started = clock.monotonic();
      }
      const response = await readResponse(await send(options, request, deadline), deadline);
      completed(String(response.status));
      return response;
    } catch (error) {
      if (!(error instanceof SendVetoed)) completed(NO_RESPONSE);
      throw error;
    } finally {
      slot.release();
      observeLoad();
    }
  };
}

async function requestWithRetries(
  { clock, random, credentials, observer, retry }: TransportOptions,
  attempt: Attempt,
  call: TransportRequest,
): Promise<unknown> {
  const endMs = clock.monotonic() + call.timeoutMs;
  const deadline = createCallDeadline(clock, { signal: call.signal, timeoutMs: call.timeoutMs, what: call.path });
  const mayRetry = call.retry !== false;
  const delayOf = (failure: unknown, tries: number): number | undefined =>
    mayRetry ? retryDelayMs(call.method, failure, tries, random, retry) : undefined;
  let renewed = false;
  try {
    for (let tries = 1; ; tries++) {
      const outcome = await attempt(call, deadline).catch((error: unknown) => ({ error }));
      if (deadline.over !== undefined) throw deadline.over;
      if (!('error' in outcome) && outcome.status < 400) {
        return outcome.text === '' ? undefined : JSON.parse(outcome.text);
      }
      const failure = 'error' in outcome ? outcome.error : apiError(outcome);
      if (failure instanceof SendVetoed) throw failure.reason;
      const unauthorized: boolean = 'status' in outcome && outcome.status === 401 && !renewed && mayRetry;
      // A request rejected with 401 was not executed. Retry it once, because the credentials may have been rotated.
      if (unauthorized) credentials.renew?.();
      renewed ||= unauthorized;
      const delayMs = unauthorized ? 0 : delayOf(failure, tries);
      if (delayMs === undefined || clock.monotonic() + delayMs > endMs) throw failure;
      observer?.retried(call.method, 'error' in outcome ? NO_RESPONSE : String(outcome.status));
      if (delayMs > 0) await sleep(clock, delayMs, deadline);
    }
  } finally {
    deadline.dispose();
  }
}

function sleep(clock: Clock, ms: number, deadline: CallDeadline): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const cancel = clock.setTimer(ms, resolve);
  return deadline.wait(promise).finally(cancel);
}
