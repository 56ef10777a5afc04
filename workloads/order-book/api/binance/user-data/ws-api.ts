import { CodedError, codedErrorOf, serviceErrors, type TokenVerifier } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { accountOfName, accountOfSubject } from '../../../admission/account.ts';
import type { Exchange } from '../../../exchange/exchange.ts';
import type { KeyVerifier } from '../../keys/key-verifier.ts';
import type { PrivateStreams } from '../../private/private-streams.ts';
import type { Subscription } from '../../private/subscription.ts';
import type { Connection } from '../../streams/connection.ts';
import type { Client, Session } from '../../streams/connections.ts';
import { flagOf, required } from '../parameters.ts';
import { BinanceError, binanceRejectionOf } from '../rejections.ts';
import { userDataSubscriber } from './events.ts';
import { callRoute, type Response, type RestRequest, routeOf } from './methods.ts';
import { type Params, paramsOf, parseRequest, queryOf, type Request, type RequestId, verifyParams } from './request.ts';

const MAX_PENDING = 1_000;
const MAX_SUBSCRIPTIONS = 1_000;
/** After a successful request, the connection counts as in use for this long. */
const IN_USE_MS = 600_000;

export interface WsApiOptions {
  readonly app: FastifyInstance;
  readonly clock: Clock;
  readonly log: Logger;
  readonly exchange: Exchange;
  readonly streams: PrivateStreams;
  readonly auth: TokenVerifier | undefined;
  readonly keys?: KeyVerifier | undefined;
  /** Whether responses have `rateLimits`, unless a request specifies otherwise. */
  readonly returnRateLimits: boolean;
}

/** `keyId` is absent for a token, and on a book without authentication. */
interface Identity {
  readonly account: string;
  readonly keyId?: string;
}

interface Logon extends Identity {
  readonly apiKey: string;
  readonly sinceMs: number;
}

/** One connection to Binance's WebSocket API. */
export class WsApiSession implements Session {
  private readonly options: WsApiOptions;
  private readonly connection: Connection;
  private readonly client: Client;
  private readonly connectedMs: number;
  private readonly subscriptions = new Map<number, { readonly stream: Subscription; readonly byLogon: boolean }>();
  private nextSubscription = 0;
  private logon: Logon | undefined;
  private usedAt = Number.NEGATIVE_INFINITY;
  private hasSigned = false;
  private pending = 0;
  /** Requests start in order, so that one can follow `session.logon` without waiting for its response. */
  private started = Promise.resolve();

  constructor(options: WsApiOptions, connection: Connection, client: Client) {
    this.options = options;
    this.connection = connection;
    this.client = client;
    this.connectedMs = options.clock.now();
  }

  get hasSubscriptions(): boolean {
    const isUsed = this.options.clock.monotonic() - this.usedAt < IN_USE_MS;
    return isUsed || this.subscriptions.size > 0 || (this.logon !== undefined && this.isValid(this.logon));
  }

  get awaitsCredentials(): boolean {
    return this.options.auth !== undefined && this.client.authorization === undefined && !this.hasSigned;
  }

  message(text: string): void {
    const receivedMs = this.options.clock.now();
    let id: RequestId = null;
    let { returnRateLimits } = this.options;
    // The book has none of Binance's request weights and order counts, so the list is empty.
    const reply = (response: Response): void =>
      this.connection.sendJson({ id, ...response, ...(returnRateLimits && { rateLimits: [] }) });
    try {
      const request = parseRequest(text);
      id = request.id;
      const params = paramsOf(request);
      returnRateLimits = flagOf(params, 'returnRateLimits') ?? returnRateLimits;
      if (this.pending >= MAX_PENDING) {
        const message = `Too many requests: ${MAX_PENDING} are awaiting a response on this connection.`;
        throw new BinanceError(-1003, message, { status: 429 });
      }
      this.pending++;
      const respond = (response: Response): void => {
        this.pending--;
        reply(response);
      };
      const start = (): Promise<void> => this.start(request, params, receivedMs, respond);
      this.started = this.started.then(start).catch((error: unknown) => respond(this.failure(error)));
    } catch (error) {
      reply(this.failure(error));
    }
  }

  end(): void {
    for (const { stream } of this.subscriptions.values()) stream.end();
    this.subscriptions.clear();
  }

  private async start(
    request: Request,
    params: Params,
    receivedMs: number,
    respond: (response: Response) => void,
  ): Promise<void> {
    const method = required({ method: typeof request.method === 'string' ? request.method : '' }, 'method');
    const name = method.replace(/^v3\//, '');
    const succeed = (result: unknown): void => respond({ status: 200, result });
    switch (name) {
      case 'session.logon':
        await this.logOn(params, receivedMs);
        return succeed(this.status());
      case 'session.status':
        return succeed(this.status());
      case 'session.logout':
        this.logOut();
        return succeed(this.status());
      case 'session.subscriptions':
        return succeed(Array.from(this.subscriptions.keys(), (subscriptionId) => ({ subscriptionId })));
      case 'userDataStream.subscribe':
        return succeed(this.subscribe(this.logon ?? (await this.tokenIdentity()), true));
      case 'userDataStream.subscribe.signature':
        return succeed(this.subscribe(await this.signer(params, receivedMs), false));
      case 'userDataStream.unsubscribe':
        this.unsubscribe(params);
        return succeed({});
      default: {
        const route = routeOf(name);
        void callRoute(this.options.app, route, await this.restRequest(params, receivedMs))
          .catch((error: unknown) => this.failure(error))
          .then((response) => {
            if (response.status === 200) this.usedAt = this.options.clock.monotonic();
            respond(response);
          });
      }
    }
  }

  /** Authenticates a request that must carry its own credentials. */
  private async signer(params: Params, receivedMs: number): Promise<Identity> {
    const { auth, keys } = this.options;
    if (auth === undefined) return { account: accountOfName(required(params, 'apiKey')) };
    if (keys === undefined || this.client.authorization !== undefined) return this.tokenIdentity();
    await keys.refresh(required(params, 'apiKey'));
    const { id, account } = verifyParams(keys, params, receivedMs);
    this.hasSigned = true;
    return { account, keyId: id };
  }

  private async tokenIdentity(): Promise<Identity> {
    const { auth } = this.options;
    const { authorization } = this.client;
    if (auth !== undefined && authorization !== undefined)
      return { account: accountOfSubject((await auth.verify(authorization)).subject) };
    if (auth !== undefined && this.options.keys === undefined)
      throw new CodedError(serviceErrors.unauthenticated, 'This order book requires a token in the upgrade request.');
    throw new BinanceError(-1002, 'The session is not authenticated. Call session.logon first.', { status: 401 });
  }

  /** The REST route checks the key, its permissions and the timestamp again, on the leader if it is forwarded. */
  private async restRequest(all: Params, receivedMs: number): Promise<RestRequest> {
    const { auth, keys } = this.options;
    const { address: remoteAddress, authorization } = this.client;
    const { apiKey = this.logon?.apiKey, signature, returnRateLimits: _, ...params } = all;
    const query = queryOf(params);
    if (authorization !== undefined) return { query, remoteAddress, headers: { authorization } };
    if (apiKey === undefined) return { query, remoteAddress, headers: {} };
    const request = { query, remoteAddress, headers: { 'x-mbx-apikey': auth ? apiKey : accountOfName(apiKey) } };
    if (keys === undefined) return request;
    if (signature !== undefined) {
      if (keys.find(required(all, 'apiKey')) === undefined) await keys.refresh(apiKey);
      verifyParams(keys, all, receivedMs);
      this.hasSigned = true;
    } else if (all.apiKey !== undefined || params.timestamp === undefined) {
      return request;
    }
    return { ...request, query: `${query}&signature=${keys.vouch(apiKey, query)}` };
  }

  private async logOn(params: Params, receivedMs: number): Promise<void> {
    const identity = await this.signer(params, receivedMs);
    if (identity.keyId !== undefined && this.options.keys?.get(identity.keyId).publicKey === '')
      throw new BinanceError(-2015, 'session.logon requires an Ed25519 API key. Sign each request with an HMAC key.');
    this.logon = { ...identity, apiKey: required(params, 'apiKey'), sinceMs: receivedMs };
  }

  private logOut(): void {
    this.logon = undefined;
    for (const [id, { byLogon }] of this.subscriptions) if (byLogon) this.terminate(id);
  }

  private status(): object {
    return {
      apiKey: this.logon?.apiKey ?? null,
      authorizedSince: this.logon?.sinceMs ?? null,
      connectedSince: this.connectedMs,
      returnRateLimits: this.options.returnRateLimits,
      serverTime: this.options.clock.now(),
      userDataStream: this.subscriptions.size > 0,
    };
  }

  private subscribe(identity: Identity, byLogon: boolean): object {
    const { connection, subscriptions } = this;
    const { clock, exchange, streams, keys } = this.options;
    const { account, keyId } = identity;
    if (keyId !== undefined) keys?.get(keyId);
    if ([...subscriptions.values()].some(({ stream }) => stream.subscriber.account === account))
      throw new BinanceError(-2035, 'User Data Stream subscription already active.');
    if (subscriptions.size >= MAX_SUBSCRIPTIONS)
      throw new BinanceError(-2042, 'Maximum number of active subscriptions reached for this connection.');
    const subscriptionId = this.nextSubscription++;
    // The connection may have closed while the request was being authenticated.
    if (!connection.isOpen) return {};
    const send = (event: object): void => this.connection.sendJson({ subscriptionId, event });
    const isAuthorized = (): boolean => this.isValid(identity);
    const stream = streams.subscribe(userDataSubscriber({ clock, exchange, account, connection, isAuthorized, send }));
    subscriptions.set(subscriptionId, { stream, byLogon });
    return { subscriptionId };
  }

  private unsubscribe({ subscriptionId }: Params): void {
    const ids = [...this.subscriptions.keys()].filter((id) => `${id}` === (subscriptionId ?? `${id}`));
    if (ids.length === 0) throw new BinanceError(-2036, 'User Data Stream subscription not active.');
    for (const id of ids) this.terminate(id);
  }

  private terminate(subscriptionId: number): void {
    this.subscriptions.get(subscriptionId)?.stream.end();
    this.subscriptions.delete(subscriptionId);
    this.connection.sendJson({ subscriptionId, event: { e: 'eventStreamTerminated', E: this.options.clock.now() } });
  }

  private isValid({ keyId }: Identity): boolean {
    return keyId === undefined || this.options.keys?.find(keyId) !== undefined;
  }

  private failure(error: unknown): Response {
    const isExpected = error instanceof BinanceError || error instanceof CodedError;
    if (!isExpected && this.connection.isOpen) this.options.log.error({ err: error }, 'a WebSocket API request failed');
    const { status, body } = binanceRejectionOf(isExpected ? error : codedErrorOf(error));
    return { status, error: body };
  }
}
