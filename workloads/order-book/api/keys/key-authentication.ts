import { CodedError, receivedTimeOf } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { errors, isNotLeader } from '../../errors.ts';
import type { ApiKey } from '../../exchange/api-keys.ts';
import { isForLeader } from '../fresh-reads.ts';
import type { KeyVerifier } from './key-verifier.ts';
import { isMarketData } from './market-routes.ts';
import { binanceParts, isBinanceRoute, nativeParts } from './signed-parts.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** The API key that authenticated the request. Its account is the subject of `caller`. */
    apiKey: ApiKey | undefined;
  }
  interface FastifyContextConfig {
    /** The route requires an API key or a token, but no signature. It also accepts read-only keys. */
    keyOnly?: boolean;
  }
}

const BINANCE_HEADER = 'x-mbx-apikey';
const NATIVE_HEADER = 'sluice-api-key';
const NO_SCOPES: ReadonlySet<string> = new Set();

export interface KeyAuthenticationOptions {
  readonly clock: Clock;
  readonly keys: KeyVerifier | undefined;
  readonly publicMarketData: boolean;
}

/**
 * Authenticates the requests of a secured book that have no token. A signature covers the body, so it is verified after
 * the body has been read. For a command that is forwarded, the leader checks again that the key exists.
 */
export class KeyAuthentication {
  private readonly options: KeyAuthenticationOptions;
  private readonly unverified = new WeakMap<FastifyRequest, string>();

  constructor(options: KeyAuthenticationOptions) {
    this.options = options;
  }

  /** See `ServiceOptions.admitsWithoutToken`. */
  readonly admits = (request: FastifyRequest): boolean => {
    const { keys, publicMarketData } = this.options;
    const id = keyIdOf(request);
    if (keys === undefined || id === undefined || id === '') {
      // Without authentication, this header names the account. A route must not believe an anonymous client.
      delete request.headers[BINANCE_HEADER];
      return publicMarketData && isMarketData(request);
    }
    // A made-up key must not cost a forwarded request.
    this.unverified.set(request, keys.checkIssued(id));
    return true;
  };

  /** Whether the request names an API key that is not in this member's state. */
  readonly hasUnknownKey = (request: FastifyRequest): boolean => {
    const id = this.unverified.get(request);
    return id !== undefined && this.options.keys?.find(id) === undefined;
  };

  attach(app: FastifyInstance): void {
    const { keys } = this.options;
    app.decorateRequest('apiKey', undefined);
    if (keys === undefined) return;
    app.addHook('preValidation', (request, _reply, done) => {
      const id = this.unverified.get(request);
      if (id === undefined) done();
      else this.authenticate(request, keys, id).then(() => done(), done);
    });
  }

  private async authenticate(request: FastifyRequest, keys: KeyVerifier, id: string): Promise<void> {
    const receivedMs = receivedTimeOf(request.raw, this.options.clock);
    const isMarket = isMarketData(request);
    // Market data stays available without a leader. A request for the leader needs no refresh to be refused after a
    // revocation, because a replaced leader cannot complete it.
    if (isMarket) await keys.refresh(id, false).catch((error) => isNotLeader(error) || Promise.reject(error));
    else if (!isForLeader(request) || keys.find(id) === undefined) await keys.refresh(id);

    const parts = isBinanceRoute(request) ? binanceParts(request) : nativeParts(request);
    const isKeyEnough = isMarket || request.routeOptions.config.keyOnly === true;
    const key = isKeyEnough && parts.signature === undefined ? keys.get(id) : keys.verify({ id, ...parts, receivedMs });
    request.apiKey = key;
    request.caller = { subject: key.account, scopes: NO_SCOPES };
    if (key.readOnly && !isKeyEnough && request.method !== 'GET' && request.method !== 'HEAD')
      throw new CodedError(errors.readOnlyApiKey, 'This API key is read-only. Use a key that was created for trading.');
  }
}

/** Returns the key header that the request's route accepts. The Coinbase-compatible routes accept none. */
function keyIdOf(request: FastifyRequest): string | string[] | undefined {
  const { headers, routeOptions } = request;
  if (isMarketData(request)) return headers[NATIVE_HEADER] ?? headers[BINANCE_HEADER];
  if (isBinanceRoute(request)) return headers[BINANCE_HEADER];
  return routeOptions.url?.startsWith('/v1/') ? headers[NATIVE_HEADER] : undefined;
}
