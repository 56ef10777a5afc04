import type { IncomingHttpHeaders } from 'node:http';
import { CodedError, createHttpClient, type HttpResponse, type SendRequest } from '@sluice/kit';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { accountOfSubject } from '../admission/account.ts';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Market } from '../exchange/market.ts';
import { MIN_SEQUENCE_HEADER } from './fresh-reads.ts';
import type { HistoryTokens } from './keys/history-tokens.ts';
import { storedIdOf } from './keys/key-verifier.ts';
import { isMarketData } from './keys/market-routes.ts';
import { isBinanceRoute, unsignedUrl } from './keys/signed-parts.ts';
import { ADMIN_SCOPE } from './rest/admin-routes.ts';

export interface HistoryAddress {
  readonly url: URL;
  /** PEM-encoded CA certificates to trust instead of the system's. */
  readonly ca?: string | undefined;
}

export interface Forwarding {
  /** The path and query to request. Defaults to those of the client's request. */
  readonly path?: string;
  readonly headers?: IncomingHttpHeaders;
  /** The markets that the response is about. See `SYMBOLS_HEADER`. */
  readonly markets?: readonly Market[];
  /** Rewrites the JSON of a successful response. */
  readonly edit?: (body: string) => string;
}

/** Names the authenticated caller, percent-encoded, to a history without authentication. */
export const SUBJECT_HEADER = 'sluice-subject';
/** Reports to such a history that the caller has the administrator's scope. */
export const ADMINISTRATOR_HEADER = 'sluice-administrator';

/**
 * Lists symbols with the sequence numbers of their last trades, in the form of a query string. The trade stream shows
 * neither a symbol without trades, nor that a market is quiet.
 */
export const SYMBOLS_HEADER = 'sluice-symbols';
/** The history accepts 16 KiB of headers, which include a token. */
const MAX_SYMBOLS_LENGTH = 8_000;

/** It exceeds the history's limits for waiting for a sequence number and for a query. */
const TIMEOUT_MS = 20_000;
/** Limits what a history that hangs can cost the order book. Anonymous and authenticated clients each have this many. */
const MAX_IN_FLIGHT = 256;
/** The headers that name the account if authentication is disabled. */
const ACCOUNT_HEADERS = ['sluice-account', 'x-mbx-apikey'];
const REQUEST_HEADERS = ['authorization', MIN_SEQUENCE_HEADER, ...ACCOUNT_HEADERS];
const RESPONSE_HEADER = /^(sluice-.*|content-type|cache-control|retry-after|www-authenticate)$/;

/** Forwards reads to the trade history, so that clients need only the address of the order book. */
export class HistoryProxy {
  private readonly url: URL;
  private readonly send: SendRequest;
  private readonly exchange: Exchange;
  private readonly tokens: HistoryTokens | undefined;
  private readonly inFlight = { anonymous: 0, authenticated: 0 };

  constructor({ url, ca }: HistoryAddress, exchange: Exchange, tokens?: HistoryTokens) {
    this.tokens = tokens;
    this.url = url;
    this.exchange = exchange;
    this.send = createHttpClient({ timeoutMs: TIMEOUT_MS, connect: ca === undefined ? {} : { ca } });
  }

  /** Whether the book has evicted closed orders, so that only the history can tell whether an order exists. */
  get hasMoreOrders(): boolean {
    return this.exchange.orders.closedCount >= this.exchange.limits.closedOrdersKept;
  }

  /** Sends the history's response. Rejects with SLUICE_HISTORY_UNREACHABLE. */
  async forward(request: FastifyRequest, reply: FastifyReply, forwarding: Forwarding = {}): Promise<FastifyReply> {
    const { status, headers, text } = await this.fetch(request, forwarding);
    reply.headers(Object.fromEntries(Object.entries(headers).filter(([name]) => RESPONSE_HEADER.test(name))));
    return reply.code(status).send((status === 200 && forwarding.edit?.(text)) || text);
  }

  /** Reads `path` with the credentials of `request`. Rejects with SLUICE_HISTORY_UNREACHABLE. */
  read(request: FastifyRequest, path: string): Promise<HttpResponse> {
    return this.fetch(request, { path });
  }

  /** Like `forward`, for an order that the book does not have. The history must have every command so far. */
  findOrder(request: FastifyRequest, reply: FastifyReply, path = request.url): Promise<FastifyReply> {
    return this.forward(request, reply, { path, headers: { [MIN_SEQUENCE_HEADER]: `${this.exchange.sequence}` } });
  }

  private async fetch(request: FastifyRequest, forwarding: Forwarding): Promise<HttpResponse> {
    const callerHeaders = this.callerHeaders(request);
    const kind = request.caller === undefined ? 'anonymous' : 'authenticated';
    this.inFlight[kind]++;
    try {
      if (this.inFlight[kind] > MAX_IN_FLIGHT) throw new Error(`${MAX_IN_FLIGHT} requests are already in flight`);
      return await this.get(request, { ...forwarding, headers: { ...forwarding.headers, ...callerHeaders } });
    } catch (cause) {
      throw new CodedError(errors.historyUnreachable, 'The trade history did not respond. Try again later.', { cause });
    } finally {
      this.inFlight[kind]--;
    }
  }

  /**
   * Overwrites every header that can name an account with the authenticated caller, because a history without
   * authentication believes them. Also replaces an API key with a token. Throws SLUICE_INVALID_ACCOUNT.
   */
  private callerHeaders(request: FastifyRequest): IncomingHttpHeaders {
    const { caller, apiKey } = request;
    if (caller === undefined) return {};
    // A key's request for market data may be unsigned, so it does not act for the account.
    const mayBeUnsigned = apiKey !== undefined && isMarketData(request);
    const subject = mayBeUnsigned ? `market data for ${storedIdOf(apiKey.id)}` : accountOfSubject(caller.subject);
    const headers: IncomingHttpHeaders = {};
    for (const name of [SUBJECT_HEADER, ...ACCOUNT_HEADERS]) headers[name] = encodeURIComponent(subject);
    if (caller.scopes.has(ADMIN_SCOPE)) headers[ADMINISTRATOR_HEADER] = 'true';
    if (apiKey !== undefined && this.tokens !== undefined)
      headers.authorization = `Bearer ${this.tokens.issue(subject)}`;
    return headers;
  }

  private get(request: FastifyRequest, forwarding: Forwarding): Promise<HttpResponse> {
    const given = Object.entries(request.headers).filter(([name]) => REQUEST_HEADERS.includes(name));
    const own: IncomingHttpHeaders = { ...forwarding.headers, ...symbolsHeader(forwarding) };
    // A client of the admin socket has no address.
    if (request.ip !== undefined) own['x-forwarded-for'] = request.ip;
    const url = forwarding.path ?? request.url;
    const path = request.apiKey !== undefined && isBinanceRoute(request) ? unsignedUrl(url) : url;
    const options = { origin: this.url.origin, path, headers: { ...Object.fromEntries(given), ...own } };
    return this.send(options).catch((error: NodeJS.ErrnoException) => {
      // The history may have closed an idle connection just as it was reused.
      if (error.code === 'ECONNRESET' || error.code === 'UND_ERR_SOCKET') return this.send(options);
      throw error;
    });
  }
}

function symbolsHeader({ markets = [] }: Forwarding): IncomingHttpHeaders {
  const text = markets
    .map(({ config, tradeSequence }) => `${encodeURIComponent(config.name)}=${tradeSequence}`)
    .join('&');
  return text === '' || text.length > MAX_SYMBOLS_LENGTH ? {} : { [SYMBOLS_HEADER]: text };
}
