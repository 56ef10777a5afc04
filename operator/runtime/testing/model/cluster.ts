import { type Clock, pause } from '../../clock.ts';
import type { KubeApiError } from '../../kube/client.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { deadlineSignal } from '../../kube/deadline.ts';
import type { TransportRequest } from '../../kube/exchange.ts';
import { createClient } from '../../kube/rest-client.ts';
import { retryDelayMs } from '../../kube/retry.ts';
import type { Transport } from '../../kube/transport.ts';
import type { ApiServerModel } from './model.ts';

/** The faults to inject into one attempt of a request. They can be combined. */
export interface Fault {
  /** Delay before the request reaches the server, in milliseconds. */
  readonly delayMs?: number;
  /** Delay before the response reaches the client, in milliseconds. */
  readonly answerDelayMs?: number;
  /** The server returns this error and does not execute the request. */
  readonly reject?: KubeApiError;
  /** Breaks the connection before the server receives the request, or after it has executed it. */
  readonly lose?: 'request' | 'answer';
  /** Serves a read from the state at this resourceVersion. */
  readonly staleVersion?: number;
  /** For watches: returns the delay of a chunk of events. Called once per chunk. */
  readonly eventDelayMs?: () => number;
  /** For watches: breaks the connection this long after it was opened. */
  readonly breakAfterMs?: number;
}

/** The client identity and fault injection of a connection to the model. */
export interface ModelClusterOptions {
  readonly userAgent: string;
  /** The client's clock. Defaults to the model's clock. */
  readonly clock?: Clock;
  /** Returns the fault to inject, if any. Called for each attempt of each request, including watches. */
  readonly fault?: (request: Omit<TransportRequest, 'signal'>) => Fault | undefined;
}

/** Connects the runtime's Kubernetes client to the model through an in-memory transport. */
export function createModelCluster(model: ApiServerModel, options: ModelClusterOptions): Cluster {
  const { userAgent, clock = model.clock, fault = () => undefined } = options;
  const closing = new AbortController();

  /** Executes a request that has reached the server, and returns its outcome. */
  function execute(call: TransportRequest, { reject, staleVersion }: Fault): Outcome {
    if (closing.signal.aborted) return { error: closing.signal.reason };
    try {
      call.beforeSend?.();
    } catch (error) {
      return { error, isFinal: true };
    }
    if (reject !== undefined) return { error: reject };
    try {
      return { value: model.handle({ ...call, user: userAgent, staleVersion }) };
    } catch (error) {
      return { error };
    }
  }

  async function attempt(call: TransportRequest, injected: Fault, signal: AbortSignal): Promise<Outcome> {
    if (injected.delayMs !== undefined) await pause(clock, injected.delayMs, signal);
    if (injected.lose === 'request') return { error: new Error('the connection broke before the request was sent') };
    const outcome = execute(call, injected);
    if (injected.answerDelayMs !== undefined) await pause(clock, injected.answerDelayMs, signal);
    if (injected.lose !== 'answer') return outcome;
    return { error: new Error('the connection broke before the response arrived') };
  }

  function delayOf(call: TransportRequest, outcome: Outcome, tries: number): number | undefined {
    if (!('error' in outcome) || outcome.isFinal === true || call.retry === false) return undefined;
    return retryDelayMs(call.method, outcome.error, tries, model.random);
  }

  async function request(call: TransportRequest): Promise<unknown> {
    const injected = fault(call);
    if (injected !== undefined) return withRetries(call, injected);
    // Without a fault there is no delay, so skip the timers and signals, which cost more than the request itself.
    await undefined;
    call.signal?.throwIfAborted();
    const outcome = execute(call, {});
    return delayOf(call, outcome, 1) === undefined ? deliver(outcome) : withRetries(call, {}, outcome);
  }

  /** Sends a request with a deadline and retries, like the network transport. */
  async function withRetries(call: TransportRequest, injected: Fault, first?: Outcome): Promise<unknown> {
    const { timeoutMs, path: what } = call;
    const deadline = clock.monotonic() + timeoutMs;
    const { signal, dispose } = deadlineSignal(clock, { signal: call.signal, timeoutMs, what });
    try {
      let outcome = first ?? (await attempt(call, injected, signal));
      for (let tries = 1; ; tries++) {
        signal.throwIfAborted();
        const delayMs = delayOf(call, outcome, tries);
        if (delayMs === undefined || clock.monotonic() + delayMs > deadline) return deliver(outcome);
        await pause(clock, delayMs, signal);
        outcome = await attempt(call, fault(call) ?? {}, signal);
      }
    } finally {
      dispose();
    }
  }

  async function* stream(call: Parameters<Transport['stream']>[0]): AsyncIterable<Buffer> {
    const { signal, dispose } = deadlineSignal(clock, {
      signal: call.signal,
      timeoutMs: call.timeoutMs,
      what: call.path,
    });
    const broken = new AbortController();
    const end = (): void => broken.abort(signal.aborted ? signal.reason : closing.signal.reason);
    for (const ending of [signal, closing.signal]) ending.addEventListener('abort', end, { once: true });
    if (closing.signal.aborted) end();
    const injected = fault({ ...call, method: 'GET' }) ?? {};
    let cancel = (): void => {};
    try {
      broken.signal.throwIfAborted();
      if (injected.delayMs !== undefined) await pause(clock, injected.delayMs, broken.signal);
      call.beforeSend?.();
      if (injected.lose === 'request') throw new Error('the connection broke before the request was sent');
      if (injected.reject !== undefined) throw injected.reject;
      if (injected.breakAfterMs !== undefined) {
        cancel = clock.setTimer(injected.breakAfterMs, () => broken.abort(new Error('the connection broke')));
      }
      for await (const chunk of model.watch(call, broken.signal)) {
        if (injected.eventDelayMs !== undefined) await pause(clock, injected.eventDelayMs(), broken.signal);
        yield chunk;
      }
      broken.signal.throwIfAborted();
    } finally {
      cancel();
      for (const ending of [signal, closing.signal]) ending.removeEventListener('abort', end);
      dispose();
    }
  }

  const transport: Transport = {
    request,
    stream,
    close: () => closing.abort(new Error('the connection was closed')),
  };
  return { client: createClient(transport), transport, close: () => transport.close() };
}

/** The result of one attempt. An error marked `isFinal` is never retried. */
type Outcome = { readonly value: unknown } | { readonly error: unknown; readonly isFinal?: boolean };

function deliver(outcome: Outcome): unknown {
  if ('error' in outcome) throw outcome.error;
  return outcome.value;
}
