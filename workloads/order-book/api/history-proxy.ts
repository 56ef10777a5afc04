import { Agent, type IncomingHttpHeaders, type IncomingMessage, request as send } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { text } from 'node:stream/consumers';
import { CodedError, clientTlsOptions } from '@sluice/kit';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { MIN_SEQUENCE_HEADER } from './fresh-reads.ts';

export interface HistoryAddress {
  readonly url: URL;
  /** PEM-encoded CA certificates to trust instead of the system's. */
  readonly ca?: string | undefined;
}

export interface Forwarding {
  /** The path and query to request. Defaults to those of the client's request. */
  readonly path?: string;
  readonly headers?: IncomingHttpHeaders;
  /** Rewrites the JSON of a successful response. */
  readonly edit?: (body: string) => string;
}

/** It exceeds the history's limits for waiting for a sequence number and for a query. */
const TIMEOUT_MS = 20_000;
/** Limits what a history that hangs can cost the order book. */
const MAX_IN_FLIGHT = 256;
const REQUEST_HEADERS = ['authorization', 'sluice-account', 'x-mbx-apikey', MIN_SEQUENCE_HEADER];
const RESPONSE_HEADER = /^(sluice-.*|content-type|cache-control|retry-after|www-authenticate)$/;

/** Forwards reads to the trade history, so that clients need only the address of the order book. */
export class HistoryProxy {
  private readonly url: URL;
  private readonly agent: Agent;
  private readonly exchange: Exchange;
  private inFlight = 0;

  constructor({ url, ca }: HistoryAddress, exchange: Exchange) {
    this.url = url;
    this.exchange = exchange;
    this.agent =
      url.protocol === 'https:'
        ? new TlsAgent({ keepAlive: true, ...clientTlsOptions(url, ca, undefined) })
        : new Agent({ keepAlive: true });
  }

  /** Whether the book has evicted closed orders, so that only the history can tell whether an order exists. */
  get hasMoreOrders(): boolean {
    return this.exchange.orders.closedCount >= this.exchange.limits.closedOrdersKept;
  }

  /** Sends the history's response. Rejects with SLUICE_HISTORY_UNREACHABLE. */
  async forward(request: FastifyRequest, reply: FastifyReply, forwarding: Forwarding = {}): Promise<FastifyReply> {
    this.inFlight++;
    try {
      if (this.inFlight > MAX_IN_FLIGHT) throw new Error(`${MAX_IN_FLIGHT} requests are already in flight`);
      const response = await this.get(request, forwarding);
      const { statusCode = 502, headers } = response;
      const body = await text(response);
      reply.headers(Object.fromEntries(Object.entries(headers).filter(([name]) => RESPONSE_HEADER.test(name))));
      reply.code(statusCode).send((statusCode === 200 && forwarding.edit?.(body)) || body);
    } catch (cause) {
      throw new CodedError(errors.historyUnreachable, 'The trade history did not respond. Try again later.', { cause });
    } finally {
      this.inFlight--;
    }
    return reply;
  }

  /** Like `forward`, for an order that the book does not have. The history must have every command so far. */
  findOrder(request: FastifyRequest, reply: FastifyReply, path = request.url): Promise<FastifyReply> {
    return this.forward(request, reply, { path, headers: { [MIN_SEQUENCE_HEADER]: `${this.exchange.sequence}` } });
  }

  close(): void {
    this.agent.destroy();
  }

  private get(request: FastifyRequest, forwarding: Forwarding): Promise<IncomingMessage> {
    const given = Object.entries(request.headers).filter(([name]) => REQUEST_HEADERS.includes(name));
    const headers = { ...Object.fromEntries(given), ...forwarding.headers, 'x-forwarded-for': request.ip };
    const options = { agent: this.agent, path: forwarding.path ?? request.url, headers };
    return new Promise((resolve, reject) => {
      const sent = send(this.url, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve);
      sent.on('error', (error: NodeJS.ErrnoException) => {
        // The history may have closed an idle connection just as it was reused.
        if (sent.reusedSocket && error.code === 'ECONNRESET') resolve(this.get(request, forwarding));
        else reject(error);
      });
      sent.end();
    });
  }
}
