import { Agent as PlainAgent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { sendRequest } from '../../http-request.ts';
import { type FlowStep, orderFlow } from './order-flow.ts';

export interface OrderLoadOptions {
  /** Base URL of the order book, such as `http://127.0.0.1:30083`. */
  readonly url: string;
  /** For an https URL, the PEM CA certificates to trust instead of the system's. */
  readonly ca?: string | undefined;
  /** Total number of commands to send across all connections. */
  readonly commands: number;
  /** Number of connections, each with its own account and one command in flight. Default 8. */
  readonly connections?: number;
  /** How long each connection waits between a response and its next command, in ms. Default 0. */
  readonly pauseMs?: number;
  /** Distinguishes the client order ids of this run from those of earlier ones. Default: from the clock. */
  readonly run?: string;
  /** How long one command is retried during an outage, in ms. Default 120,000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Called for every final response, with the time in ms since its command was first sent. */
  readonly onResponse?: (latencyMs: number) => void;
  /** Called for every acknowledged order, with the fills from its response. */
  readonly onAcknowledged?: (order: AcknowledgedOrder) => void;
}

export interface AcknowledgedOrder {
  readonly id: string;
  readonly clientOrderId: string;
  readonly account: string;
  readonly fills: readonly Fill[];
}

/** A trade as reported in a response. */
interface Fill {
  readonly sequence: string;
  readonly price: string;
  readonly quantity: string;
}

export interface OrderLoadFigures {
  /** Number of successful commands. `orders` counts the new orders among them. */
  readonly acknowledged: number;
  readonly orders: number;
  readonly trades: number;
  /** Number of commands that the order book rejected, such as a cancel of an order that was already filled. */
  readonly rejected: number;
  /** Number of retries, after a connection failure, a missing response, 429 or 5xx. */
  readonly retried: number;
  /** Number of commands abandoned after `timeoutMs`. */
  readonly failed: number;
}

interface LoadResponse {
  readonly status: number;
  readonly retryAfterMs: number;
  readonly body: { readonly id?: string; readonly fills?: readonly Fill[] };
}

/**
 * Sends orders, cancels and replaces to an order book and resolves to the statistics. A command without a response is
 * resent with the same client order ID, so an outage costs time but neither loses nor duplicates an order. Never
 * rejects because of a network error.
 */
export async function runOrderLoad(options: OrderLoadOptions): Promise<OrderLoadFigures> {
  const { connections = 8, pauseMs = 0, commands, signal } = options;
  const run = options.run ?? Date.now().toString(36);
  const counts = { acknowledged: 0, orders: 0, trades: 0, rejected: 0, retried: 0, failed: 0 };
  const pool = { keepAlive: true, maxSockets: connections };
  const agent = options.url.startsWith('https:') ? new TlsAgent({ ...pool, ca: options.ca }) : new PlainAgent(pool);
  let left = commands;

  async function connection(index: number): Promise<void> {
    const ids = new Map<number, string>();
    const account = `load-${index}`;
    const client = createClient(options, agent, account, () => counts.retried++);
    for (const step of orderFlow(1_000 + index)) {
      if (left <= 0 || signal?.aborted === true) return;
      const id = ids.get(step.ref);
      if (step.action !== 'place' && id === undefined) continue;
      left--;
      const clientOrderId = `${run}-${index}-${step.ref}`;
      const sentAt = performance.now();
      const reply = await client(requestOf(step, id, clientOrderId));
      if (reply !== undefined) options.onResponse?.(performance.now() - sentAt);
      if (reply === undefined) counts.failed++;
      else if (reply.status >= 300) counts.rejected++;
      else {
        counts.acknowledged++;
        counts.trades += reply.body.fills?.length ?? 0;
        if (step.action === 'place' && reply.body.id !== undefined) {
          counts.orders++;
          ids.set(step.ref, reply.body.id);
          const { id } = reply.body;
          options.onAcknowledged?.({ id, clientOrderId, account, fills: reply.body.fills ?? [] });
        }
      }
      if (step.action === 'cancel') ids.delete(step.ref);
      if (pauseMs > 0) await sleep(pauseMs);
    }
  }

  await Promise.all(Array.from({ length: connections }, (_, index) => connection(index)));
  agent.destroy();
  return counts;
}

interface Call {
  readonly method: 'POST' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly body?: object;
}

function requestOf(step: FlowStep, id: string | undefined, clientOrderId: string): Call {
  switch (step.action) {
    case 'place':
      return { method: 'POST', path: '/v1/orders', body: { ...step.order, clientOrderId } };
    case 'cancel':
      return { method: 'DELETE', path: `/v1/orders/${id}` };
    case 'replace':
      return { method: 'PATCH', path: `/v1/orders/${id}`, body: { price: step.price, quantity: step.quantity } };
  }
}

/** Returns a function that retries a call until it gets a final response, or resolves to undefined if it gives up. */
function createClient(
  { url, timeoutMs = 120_000, signal }: OrderLoadOptions,
  agent: PlainAgent,
  account: string,
  onRetry: () => void,
): (call: Call) => Promise<LoadResponse | undefined> {
  return async (call) => {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      let waitMs = 200;
      try {
        const reply = await send(url, agent, call, account);
        if (reply.status !== 429 && reply.status < 500) return reply;
        waitMs = Math.max(50, reply.retryAfterMs);
      } catch {
        // The connection failed or the response was incomplete. The outcome is unknown, so resend the command
        // unchanged.
      }
      if (signal?.aborted === true || performance.now() + waitMs > deadline) return undefined;
      onRetry();
      await sleep(waitMs);
    }
  };
}

async function send(url: string, agent: PlainAgent, call: Call, account: string): Promise<LoadResponse> {
  const body = JSON.stringify(call.body);
  const headers = { 'sluice-account': account, ...(call.body && { 'content-type': 'application/json' }) };
  const response = await sendRequest(`${url}${call.path}`, {
    method: call.method,
    headers,
    body,
    agent,
    timeout: 5_000,
  });
  const retryAfterMs = Number(response.headers['retry-after'] ?? 0) * 1_000;
  return { status: response.status, retryAfterMs, body: JSON.parse(response.body) };
}
