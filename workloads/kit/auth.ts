import { type Clock, systemClock } from '@sluice/runtime/clock';
import { countWith, createMetrics } from '@sluice/runtime/telemetry';
import {
  decodeProtectedHeader,
  type JWTPayload,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
  errors as jose,
  jwtVerify,
} from 'jose';
import type { Registry } from 'prom-client';
import type { AuthConfig, Revoked } from './auth-config.ts';
import { CodedError, serviceErrors } from './errors.ts';
import { keysOf } from './issuer.ts';
import { inlineKeys, type KeySource, remoteKeys } from './keys.ts';
import { authMetrics } from './metrics.ts';

/** Who a verified token names. */
export interface Caller {
  readonly subject: string;
  /** The words of the claims `scope` (RFC 8693, section 4.2) and `scp`, which issuers write as text or as a list. */
  readonly scopes: ReadonlySet<string>;
}

export interface TokenVerifier {
  /** Whom a token names that was verified before and still holds, without a promise; undefined for all others. */
  known(authorization: string | undefined): Caller | undefined;
  /** `authorization` is the header as received. Rejects with a 401 or, when no key could be read, a 503. */
  verify(authorization: string | undefined): Promise<Caller>;
  close(): void;
}

/** Asymmetric only: with one fixed list nobody can pass a public key off as an HMAC secret. */
const algorithms = [
  ...['EdDSA', 'Ed25519', 'ES256', 'ES384', 'ES512'],
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
];
/** Clocks of issuer and service may differ by this much. */
const SKEW_SECONDS = 5;
const LONGEST_TOKEN = 8 * 1024;
/** Characters of a subject. */
export const LONGEST_SUBJECT = 256;
const CACHE_SIZE = 10_000;
/** However else a client writes it, its token has one place in the cache. */
const USUAL_SCHEME = 'Bearer ';

interface CachedToken {
  readonly caller: Caller;
  readonly expires: number;
  readonly notBefore: number;
  /** The key set that it was checked with: when the set changes, the entry no longer counts. */
  readonly keySet: JWTVerifyGetKey;
}

export interface TokenVerifierOptions {
  readonly config: AuthConfig['jwt'];
  readonly registry: Registry;
  readonly clock?: Clock;
}

/**
 * Verifies bearer tokens offline with jose: fixed algorithms; `iss` and `aud` as configured, `sub` and `exp` required.
 * Results are kept in a bounded cache whose key is the whole token text, never a part of it: a shorter key let one
 * token answer for another in other libraries (GHSA-rp9m-7r4c-75qg). Times are checked again on every use.
 */
export function createTokenVerifier({ config, registry, clock = systemClock }: TokenVerifierOptions): TokenVerifier {
  const keys: KeySource = 'jwks' in config ? inlineKeys(config.jwks) : remoteKeys(keysOf(config), clock);
  const { authentications } = createMetrics(authMetrics, registry);
  const countKnown = countWith(authentications, { result: 'cached' });
  const cache = new Map<string, CachedToken>();

  function cached(token: string): Caller | undefined {
    const entry = cache.get(token);
    if (entry === undefined) return undefined;
    const seconds = clock.now() / 1000;
    const valid =
      entry.keySet === keys.current() &&
      seconds < entry.expires + SKEW_SECONDS &&
      seconds >= entry.notBefore - SKEW_SECONDS;
    if (!valid) {
      cache.delete(token);
      return undefined;
    }
    countKnown();
    return entry.caller;
  }

  function remember(token: string, entry: CachedToken): void {
    if (cache.size >= CACHE_SIZE) {
      // A Map iterates in insertion order: the first is the oldest.
      for (const oldest of cache.keys()) {
        cache.delete(oldest);
        break;
      }
    }
    cache.set(token, entry);
  }

  async function check(token: string): Promise<Caller> {
    const options = {
      algorithms,
      issuer: config.issuer,
      audience: config.audience,
      requiredClaims: ['sub', 'exp'],
      clockTolerance: SKEW_SECONDS,
      currentDate: new Date(clock.now()),
    };
    const { payload, keySet } = await verifyWithNewest(token, keys, options);
    const { sub, exp, nbf } = payload;
    if (typeof sub !== 'string' || sub === '' || sub.length > LONGEST_SUBJECT || exp === undefined) {
      throw new CodedError(
        serviceErrors.unauthenticated,
        `The claim "sub" of the token must have 1 to ${LONGEST_SUBJECT} characters.`,
      );
    }
    if (isRevoked(payload, config.revoked))
      throw new CodedError(serviceErrors.unauthenticated, 'The token was revoked.');
    const caller = { subject: sub, scopes: scopesOf(payload) };
    remember(token, { caller, expires: exp, notBefore: nbf ?? 0, keySet });
    return caller;
  }

  return {
    known: (authorization) => {
      return authorization?.startsWith(USUAL_SCHEME) ? cached(authorization.slice(USUAL_SCHEME.length)) : undefined;
    },
    verify: async (authorization) => {
      try {
        const token = bearerToken(authorization);
        const known = cached(token);
        if (known !== undefined) return known;
        const caller = await check(token);
        authentications.inc({ result: 'verified' });
        return caller;
      } catch (error) {
        const coded = rejection(error);
        authentications.inc({ result: coded.status === 401 ? 'rejected' : 'keys_unavailable' });
        throw coded;
      }
    },
    close: () => keys.close(),
  };
}

/** A token that does not say when it was issued may be of any age. */
function isRevoked({ jti = '', iat = 0 }: JWTPayload, { ids = [], issuedBefore }: Revoked = {}): boolean {
  return ids.includes(jti) || (issuedBefore !== undefined && iat * 1000 < Date.parse(issuedBefore));
}

/** Reads of the keys that one token may wait for. */
const MOST_REFRESHES = 3;

/**
 * Verifies with the keys in use and, when none of them is the one, with those that the issuer has now: a token may be signed with a key
 * that is younger than the last read. Rejects with a 503 when the issuer cannot be asked, for then nobody knows.
 */
async function verifyWithNewest(token: string, keys: KeySource, options: JWTVerifyOptions) {
  let keySet = await keys.ready();
  for (let refreshes = 0, fresh = false; ; refreshes += 1) {
    try {
      return { payload: await verifyWith(token, keySet, options), keySet };
    } catch (error) {
      if (fresh || refreshes === MOST_REFRESHES || !mayBeNewKey(token, error)) throw error;
    }
    ({ set: keySet, fresh } = await keys.refresh(keySet));
  }
}

/** A token that names its key is not signed with another one. */
function mayBeNewKey(token: string, error: unknown): boolean {
  if (error instanceof jose.JWKSNoMatchingKey) return true;
  return error instanceof jose.JWSSignatureVerificationFailed && decodeProtectedHeader(token).kid === undefined;
}

/** Keys that are tried for one token. */
const MOST_KEYS = 16;

/** A token without `kid` fits each key of its type: whichever verifies it is the one. */
async function verifyWith(token: string, keySet: JWTVerifyGetKey, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keySet, options)).payload;
  } catch (error) {
    if (!(error instanceof jose.JWKSMultipleMatchingKeys)) throw error;
    let tried = 0;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failed) {
        if (!(failed instanceof jose.JWSSignatureVerificationFailed)) throw failed;
      }
      tried += 1;
      if (tried === MOST_KEYS) break;
    }
    throw new jose.JWSSignatureVerificationFailed();
  }
}

function scopesOf({ scope, scp }: JWTPayload): Set<string> {
  const texts = [scope, scp].flat().filter((text) => typeof text === 'string');
  return new Set(texts.flatMap((text) => text.split(' ')).filter((word) => word !== ''));
}

function bearerToken(authorization: string | undefined): string {
  if (authorization === undefined) {
    throw new CodedError(serviceErrors.unauthenticated, 'Send a token in the header "authorization: Bearer <token>".');
  }
  if (authorization.length > LONGEST_TOKEN) {
    throw new CodedError(serviceErrors.unauthenticated, `The token is longer than ${LONGEST_TOKEN} characters.`);
  }
  const token = /^Bearer +([A-Za-z0-9._~+/-]+=*)$/i.exec(authorization)?.[1];
  if (token === undefined) {
    throw new CodedError(serviceErrors.unauthenticated, 'The header must read "authorization: Bearer <token>".');
  }
  return token;
}

/** What the caller may know: which check failed, not what was expected. */
function rejection(error: unknown): CodedError {
  if (error instanceof CodedError) return error;
  const sentence =
    error instanceof jose.JWTExpired
      ? 'The token has expired.'
      : error instanceof jose.JWTClaimValidationFailed
        ? `The claim "${error.claim}" of the token is missing or not accepted here.`
        : 'The token could not be verified with the keys of the issuer.';
  return new CodedError(serviceErrors.unauthenticated, sentence, { cause: error });
}
