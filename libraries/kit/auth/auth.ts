import { type Clock, systemClock } from '@sluice/runtime/clock';
import { countWith, createMetrics } from '@sluice/runtime/telemetry';
import {
  decodeJwt,
  decodeProtectedHeader,
  type JWTPayload,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
  errors as jose,
  jwtVerify,
} from 'jose';
import type { Registry } from 'prom-client';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import { authMetrics } from '../metrics.ts';
import type { AuthConfig, Revoked } from './auth-config.ts';
import { keysOf } from './issuer.ts';
import { inlineKeys, type KeySource, remoteKeys } from './keys.ts';
import { TokenCache } from './token-cache.ts';

/** The identity in a verified token. */
export interface Caller {
  readonly subject: string;
  /** The values of the claims `scope` (RFC 8693, section 4.2), `scp` and `roles` (RFC 9068, section 2.2.3.1). */
  readonly scopes: ReadonlySet<string>;
  /** The values of the claims that the verifier was asked to keep. */
  readonly claims?: ReadonlyMap<string, readonly string[]>;
}

export interface TokenVerifier {
  /** Synchronously returns the caller of a cached token that is still valid, or undefined for any other token. */
  known(authorization: string | undefined): Caller | undefined;
  /** Verifies the raw `authorization` header. Rejects with a 401, or with a 503 if the keys cannot be fetched. */
  verify(authorization: string | undefined): Promise<Caller>;
  close(): void;
}

/** Only asymmetric algorithms are allowed, so that an attacker cannot use a public key as an HMAC secret. */
const algorithms = [
  ...['EdDSA', 'Ed25519', 'ES256', 'ES384', 'ES512'],
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
];
/** Tolerated clock skew between the issuer and this service. */
const SKEW_SECONDS = 5;
/**
 * Maximum length of a token, for every protocol. A Microsoft Entra ID token with its maximum of 200 groups has about 12 KiB. The limit leaves
 * 2 KiB of an HTTP request's 16 KiB for the other headers.
 */
export const MAX_TOKEN_LENGTH = 14 * 1024;
/** Maximum length of the `sub` claim, in characters. */
export const MAX_SUBJECT_LENGTH = 256;
/**
 * The canonical spelling of the `authorization` header's scheme. Other spellings are also accepted and share the
 * token's cache entry.
 */
const USUAL_SCHEME = 'Bearer ';

interface CachedToken {
  readonly caller: Caller;
  readonly expires: number;
  readonly notBefore: number;
  /** The key set that verified the token. This token cache entry becomes invalid when the issuer's key set changes. */
  readonly keySet: JWTVerifyGetKey;
  readonly keys: KeySource;
}

export interface TokenVerifierOptions {
  readonly config: AuthConfig['jwt'];
  /** Another issuer whose tokens are accepted as well. */
  readonly also?: AuthConfig['jwt'] | undefined;
  /** A subject that belongs to the service itself, so that its tokens are refused. */
  readonly reservedSubject?: string | undefined;
  /** The names of top-level claims to keep in the caller. */
  readonly claims?: readonly string[];
  readonly registry: Registry;
  readonly clock?: Clock;
}

/**
 * Creates a verifier that checks bearer tokens offline with jose. The algorithms are fixed, `iss` and `aud` must match
 * the configuration, and `sub` and `exp` are required. Results are kept in a bounded cache keyed by the entire token:
 * in other libraries, a shorter key let one token be mistaken for another (GHSA-rp9m-7r4c-75qg). `exp` and `nbf` are
 * checked again on every use.
 */
export function createTokenVerifier(options: TokenVerifierOptions): TokenVerifier {
  const { registry, claims = [], clock = systemClock } = options;
  const [first, second] = [issuerOf(options.config, clock), options.also && issuerOf(options.also, clock)];
  const { authentications } = createMetrics(authMetrics, registry);
  const countKnown = countWith(authentications, { result: 'cached' });
  const cache = new TokenCache<CachedToken>();

  function cached(token: string): Caller | undefined {
    const entry = cache.get(token);
    if (entry === undefined) return undefined;
    const seconds = clock.now() / 1000;
    const valid =
      entry.keySet === entry.keys.current() &&
      seconds < entry.expires + SKEW_SECONDS &&
      seconds >= entry.notBefore - SKEW_SECONDS;
    if (!valid) {
      cache.delete(token);
      return undefined;
    }
    countKnown();
    return entry.caller;
  }

  async function check(token: string, headerBytes: number): Promise<Caller> {
    const { config, keys } = second !== undefined && decodeJwt(token).iss === second.config.issuer ? second : first;
    const checks = {
      algorithms,
      issuer: config.issuer,
      audience: config.audience,
      requiredClaims: ['sub', 'exp'],
      clockTolerance: SKEW_SECONDS,
      currentDate: new Date(clock.now()),
    };
    const { payload, keySet } = await verifyWithNewest(token, keys, checks);
    const { sub, exp, nbf } = payload;
    if (typeof sub !== 'string' || sub === '' || sub.length > MAX_SUBJECT_LENGTH || exp === undefined) {
      throw new CodedError(
        serviceErrors.unauthenticated,
        `The claim "sub" of the token must have 1 to ${MAX_SUBJECT_LENGTH} characters.`,
      );
    }
    if (isRevoked(payload, config.revoked))
      throw new CodedError(serviceErrors.unauthenticated, 'The token was revoked.');
    if (sub === options.reservedSubject)
      throw new CodedError(
        serviceErrors.unauthenticated,
        `The subject "${sub}" is reserved. Use a token with another one.`,
      );
    const kept = claims.length > 0 && { claims: new Map(claims.map((name) => [name, claimValues(payload[name])])) };
    const caller = { subject: sub, scopes: scopesOf(payload), ...kept };
    cache.set(token, { caller, expires: exp, notBefore: nbf ?? 0, keySet, keys }, headerBytes);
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
        const caller = await check(token, authorization?.length ?? 0);
        authentications.inc({ result: 'verified' });
        return caller;
      } catch (error) {
        const coded = rejection(error);
        authentications.inc({ result: coded.status === 401 ? 'rejected' : 'keys_unavailable' });
        throw coded;
      }
    },
    close: () => {
      first.keys.close();
      second?.keys.close();
    },
  };
}

function issuerOf(config: AuthConfig['jwt'], clock: Clock) {
  return { config, keys: 'jwks' in config ? inlineKeys(config.jwks) : remoteKeys(keysOf(config), clock) };
}

/**
 * Whether a token is revoked by its ID or its issue time. Microsoft Entra ID puts the token ID in `uti` instead of
 * `jti`. A token without `iat` counts as issued before any cutoff.
 */
function isRevoked({ uti, jti = '', iat = 0 }: JWTPayload, { ids = [], issuedBefore }: Revoked = {}): boolean {
  return (
    ids.some((id) => id === jti || id === uti) || (issuedBefore !== undefined && iat * 1000 < Date.parse(issuedBefore))
  );
}

/** Maximum number of key set refreshes that one verification waits for. */
const MAX_REFRESHES = 3;

/**
 * Verifies a token with the current key set. If no key matches, refreshes the set and retries, because the issuer may
 * have added a key since the last fetch. Rejects with a 503 if the issuer is unavailable, since the token may be valid.
 */
async function verifyWithNewest(token: string, keys: KeySource, options: JWTVerifyOptions) {
  let keySet = await keys.ready();
  for (let refreshes = 0, fresh = false; ; refreshes += 1) {
    try {
      return { payload: await verifyWith(token, keySet, options), keySet };
    } catch (error) {
      if (fresh || refreshes === MAX_REFRESHES || !mayBeNewKey(token, error)) throw error;
    }
    ({ set: keySet, fresh } = await keys.refresh(keySet));
  }
}

/**
 * Returns whether the token may have been signed with a key that is not in the current key set. A bad signature
 * suggests this only if the token has no `kid`.
 */
function mayBeNewKey(token: string, error: unknown): boolean {
  if (error instanceof jose.JWKSNoMatchingKey) return true;
  return error instanceof jose.JWSSignatureVerificationFailed && decodeProtectedHeader(token).kid === undefined;
}

/** Maximum number of keys tried for one token. */
const MAX_KEYS_TRIED = 16;

/** Verifies a token. A token without `kid` matches every key of its type, so those keys are tried in turn. */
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
      if (tried === MAX_KEYS_TRIED) break;
    }
    throw new jose.JWSSignatureVerificationFailed();
  }
}

/** Scopes may be separated by spaces. A role is a single name, so it is not split. */
function scopesOf({ scope, scp, roles }: JWTPayload): Set<string> {
  const texts = [scope, scp].flat().filter((text) => typeof text === 'string');
  const roleNames = [roles].flat().filter((role) => typeof role === 'string');
  return new Set([...texts.flatMap((text) => text.split(' ')), ...roleNames].filter((name) => name !== ''));
}

function bearerToken(authorization: string | undefined): string {
  if (authorization === undefined) {
    throw new CodedError(serviceErrors.unauthenticated, 'Send a token in the header "authorization: Bearer <token>".');
  }
  if (authorization.length > USUAL_SCHEME.length + MAX_TOKEN_LENGTH) {
    const message = `The token is longer than ${MAX_TOKEN_LENGTH} characters. Configure the issuer to include fewer claims, such as groups.`;
    throw new CodedError(serviceErrors.unauthenticated, message);
  }
  const token = /^Bearer +([A-Za-z0-9._~+/-]+=*)$/i.exec(authorization)?.[1];
  if (token === undefined) {
    throw new CodedError(
      serviceErrors.unauthenticated,
      'The authorization header must have the form "Bearer <token>".',
    );
  }
  return token;
}

/** Converts an error into one for the client, which names the failed check but does not reveal the expected value. */
function rejection(error: unknown): CodedError {
  if (error instanceof CodedError) return error;
  const message =
    error instanceof jose.JWTExpired
      ? 'The token has expired.'
      : error instanceof jose.JWTClaimValidationFailed
        ? `The claim "${error.claim}" of the token is missing or has a value that this service does not accept.`
        : 'The token could not be verified with the keys of the issuer.';
  return new CodedError(serviceErrors.unauthenticated, message, { cause: error });
}

/** Returns the values of a claim that is a string, an integer or a list of them. Any other claim has none. */
function claimValues(claim: unknown): string[] {
  return [claim]
    .flat()
    .flatMap((value) => (typeof value === 'string' || Number.isSafeInteger(value) ? String(value) : []));
}
