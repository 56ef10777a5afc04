import { parseJson } from '@sluice/contract';
import { codedErrorOf } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { FastifyRequest } from 'fastify';
import type { CandleFeeds } from '../streams/candles/candle-feeds.ts';
import type { Connection } from '../streams/connection.ts';
import type { Session } from '../streams/connections.ts';
import type { Hub } from '../streams/hub.ts';
import { CandleStream } from './candle-streams.ts';
import { BinanceError } from './rejections.ts';
import type { Stream } from './stream.ts';
import { createStream } from './streams.ts';
import type { BinanceSymbols } from './symbols.ts';

const METHODS = ['SUBSCRIBE', 'UNSUBSCRIBE', 'LIST_SUBSCRIPTIONS', 'SET_PROPERTY', 'GET_PROPERTY'];
const HISTORY_RETRY_MS = 5_000;

type Response = { result: unknown } | { error: { code: number; msg: string } };

/** All streams that have subscribers, by name. */
export class BinanceStreams {
  readonly maxSubscriptions: number;
  private readonly hub: Hub;
  private readonly symbols: BinanceSymbols;
  private readonly feeds: CandleFeeds;
  private readonly streams = new Map<string, Stream>();

  constructor(hub: Hub, symbols: BinanceSymbols, maxSubscriptions: number, feeds: CandleFeeds) {
    this.hub = hub;
    this.symbols = symbols;
    this.maxSubscriptions = maxSubscriptions;
    this.feeds = feeds;
  }

  /**
   * Resolves to the names in the URL of a WebSocket upgrade that will not be served. They do not prevent the others. Only
   * if all the others are candle and ticker streams does it wait for their trades, and reject if it cannot get them.
   */
  async check(names: readonly string[], request: FastifyRequest): Promise<string[]> {
    const { socket } = request.raw;
    if (socket.destroyed) return [];
    const streams = names
      .slice(0, this.maxSubscriptions)
      .flatMap((name) => createStream(name, this.symbols, this.feeds) ?? []);
    // These copies never publish. They keep the candles that they load for the subscriptions that follow.
    const copies = streams.filter((stream) => stream instanceof CandleStream);
    for (const stream of copies) stream.start();
    socket.once('close', () => {
      for (const stream of copies) stream.stop();
    });
    if (copies.length === streams.length) await Promise.all(copies.map((stream) => stream.prepare(request)));
    const served = streams.filter((stream) => !(stream instanceof CandleStream && stream.needsMissingHistory));
    const servedNames = new Set(served.map(({ name }) => name));
    return names.filter((name) => !servedNames.has(name));
  }

  get clock(): Clock {
    return this.feeds.clock;
  }

  /** See `CandleStream.prepare`. */
  prepare(name: string, request: FastifyRequest): Promise<void> | undefined {
    const stream = this.streams.get(name);
    return stream instanceof CandleStream ? stream.prepare(request) : undefined;
  }

  /** Subscribes the connection to a stream, or changes its payload format. Returns false if there is no such stream. */
  follow(name: string, connection: Connection, isCombined: boolean): boolean {
    const known = this.streams.get(name);
    const stream = known ?? createStream(name, this.symbols, this.feeds);
    if (stream === undefined) return false;
    if (known === undefined) {
      this.streams.set(name, stream);
      this.hub.start(stream);
    }
    (isCombined ? stream.plain : stream.combined).delete(connection);
    const followers = isCombined ? stream.combined : stream.plain;
    if (followers.has(connection)) return true;
    followers.add(connection);
    stream.sendInitialMessage(connection, isCombined, this.hub.updateId);
    return true;
  }

  unfollow(name: string, connection: Connection): void {
    const stream = this.streams.get(name);
    if (stream === undefined) return;
    stream.plain.delete(connection);
    stream.combined.delete(connection);
    if (stream.hasSubscribers) return;
    this.streams.delete(name);
    this.hub.stop(stream);
  }
}

/**
 * One Binance-compatible WebSocket connection. `/ws/<stream>` starts in raw mode and `/stream?streams=` in combined
 * mode. Both accept requests.
 */
export class BinanceSession implements Session {
  private readonly streams: BinanceStreams;
  private readonly connection: Connection;
  /** The upgrade request, whose credentials the trade history requires. */
  private readonly request: FastifyRequest;
  private readonly followed = new Set<string>();
  private isCombined: boolean;
  private ended = false;

  constructor(streams: BinanceStreams, connection: Connection, isCombined: boolean, request: FastifyRequest) {
    this.streams = streams;
    this.request = request;
    this.connection = connection;
    this.isCombined = isCombined;
  }

  /** Subscribes to the streams in the URL, except those that `BinanceStreams.check` has named. */
  begin(names: readonly string[]): void {
    for (const name of names.slice(0, this.streams.maxSubscriptions)) {
      if (this.follow(name)) this.prepareInBackground(name);
    }
  }

  get hasSubscriptions(): boolean {
    return this.followed.size > 0;
  }

  message(text: string): void {
    const request = parseJson(text);
    if (request === undefined) {
      this.connection.sendJson({ code: 3, msg: 'Invalid JSON: the message could not be read' });
      return;
    }
    if (typeof request !== 'object' || request === null || Array.isArray(request)) {
      this.connection.sendJson({ code: 3, msg: 'Invalid JSON: a request must be an object' });
      return;
    }
    const { method, params, id } = request as { method?: unknown; params?: unknown; id?: unknown };
    if (!isId(id)) {
      this.connection.sendJson({
        code: 2,
        msg: 'Invalid request: request ID must be an unsigned integer, a short string or null',
      });
      return;
    }
    const response = this.dispatch(method, params);
    if (response instanceof Promise) void response.then((later) => this.connection.sendJson({ ...later, id }));
    else this.connection.sendJson({ ...response, id });
  }

  end(): void {
    this.ended = true;
    this.unsubscribe([...this.followed]);
  }

  private dispatch(method: unknown, params: unknown): Response | Promise<Response> {
    switch (method) {
      case 'SUBSCRIBE':
      case 'UNSUBSCRIBE': {
        if (!Array.isArray(params) || !params.every((name) => typeof name === 'string')) {
          return errorResponse(2, 'Invalid request: params must be a list of stream names');
        }
        return method === 'SUBSCRIBE' ? this.subscribe(params) : this.unsubscribe(params);
      }
      case 'LIST_SUBSCRIPTIONS':
        return { result: [...this.followed] };
      case 'GET_PROPERTY':
        return isCombinedProperty(params, 1) ? { result: this.isCombined } : errorResponse(0, 'Unknown property');
      case 'SET_PROPERTY': {
        if (!isCombinedProperty(params, 2)) return errorResponse(0, 'Unknown property');
        const [, value] = params;
        if (typeof value !== 'boolean') return errorResponse(1, 'Invalid value type: expected Boolean');
        this.combine(value);
        return { result: null };
      }
      default: {
        const name = typeof method === 'string' ? method.slice(0, 40) : typeof method;
        return errorResponse(2, `Invalid request: unknown variant ${name}, expected one of ${METHODS.join(', ')}`);
      }
    }
  }

  private subscribe(names: readonly string[]): Response | Promise<Response> {
    const added = names.filter((name) => !this.followed.has(name));
    if (this.followed.size + added.length > this.streams.maxSubscriptions) {
      return errorResponse(
        2,
        `Invalid request: a connection can subscribe to at most ${this.streams.maxSubscriptions} streams`,
      );
    }
    const unknown = added.find((name) => !this.follow(name));
    const response =
      unknown === undefined ? { result: null } : errorResponse(2, `Invalid request: unknown stream ${quoted(unknown)}`);
    const waits = names.flatMap((name) => (this.followed.has(name) ? (this.prepare(name) ?? []) : []));
    if (waits.length === 0) return response;
    return Promise.all(waits).then((refusals) => refusals.find((one) => one !== undefined) ?? response);
  }

  /** Waits for a stream that is not ready. If it cannot be served, unsubscribes and resolves to the error. */
  private prepare(name: string): Promise<Response | undefined> | undefined {
    return this.streams.prepare(name, this.request)?.then(
      () => undefined,
      (error) => {
        this.unsubscribe([name]);
        const { message } = error instanceof BinanceError ? error : codedErrorOf(error);
        return errorResponse(2, `Invalid request: cannot serve ${name}. ${message}`);
      },
    );
  }

  /** The URL has no response that could report a failure, so its streams start as soon as the history responds. */
  private prepareInBackground(name: string): void {
    if (!this.followed.has(name)) return;
    this.streams.prepare(name, this.request)?.catch((error: unknown) => {
      if (error instanceof BinanceError) this.unsubscribe([name]);
      else this.streams.clock.setTimer(HISTORY_RETRY_MS, () => this.prepareInBackground(name));
    });
  }

  private unsubscribe(names: readonly string[]): Response {
    for (const name of names) {
      if (this.followed.delete(name)) this.streams.unfollow(name, this.connection);
    }
    return { result: null };
  }

  private combine(isCombined: boolean): void {
    if (isCombined === this.isCombined) return;
    this.isCombined = isCombined;
    for (const name of [...this.followed]) this.follow(name);
  }

  private follow(name: string): boolean {
    if (this.ended) return false;
    // Add the stream name to `followed` before subscribing. The stream's initial message may exceed the send buffer
    // limit, which ends the session and unsubscribes from every stream in `followed`.
    this.followed.add(name);
    if (this.streams.follow(name, this.connection, this.isCombined)) return true;
    this.followed.delete(name);
    return false;
  }
}

function quoted(name: string): string {
  return JSON.stringify(name.slice(0, 80));
}

function errorResponse(code: number, msg: string): Response {
  return { error: { code, msg } };
}

function isId(id: unknown): boolean {
  if (id === null || id === undefined) return true;
  return typeof id === 'number' ? Number.isSafeInteger(id) : typeof id === 'string' && id.length <= 36;
}

function isCombinedProperty(params: unknown, length: number): params is readonly unknown[] {
  return Array.isArray(params) && params.length === length && params[0] === 'combined';
}
