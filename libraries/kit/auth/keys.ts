import type { Clock } from '@sluice/runtime/clock';
import { createLocalJWKSet, type JSONWebKeySet, type JWK, type JWTVerifyGetKey } from 'jose';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import type { ReadKeys } from './issuer.ts';

/** Provides the public keys of the token issuer. */
export interface KeySource {
  /**
   * Returns the key set in use, or undefined before the first fetch. Its identity changes exactly when the keys change.
   */
  current(): JWTVerifyGetKey | undefined;
  /** Resolves to the key set in use, fetching it first if there is none. Rejects with SLUICE_KEYS_UNAVAILABLE. */
  ready(): Promise<JWTVerifyGetKey>;
  /**
   * Gets the issuer's latest keys, for a token that no key in `tried` verifies. Rejects with SLUICE_KEYS_UNAVAILABLE if
   * the keys cannot be fetched right now, in which case the validity of the token is unknown.
   */
  refresh(tried: JWTVerifyGetKey): Promise<RefreshedKeys>;
  close(): void;
}

interface RefreshedKeys {
  readonly set: JWTVerifyGetKey;
  /**
   * Whether the key set was fetched after `refresh` was called. If so, a key that is not in the set does not belong to
   * the issuer.
   */
  readonly fresh: boolean;
}

export function inlineKeys(jwks: JSONWebKeySet): KeySource {
  const set = createLocalJWKSet(jwks);
  const refreshed = { set, fresh: true };
  return { current: () => set, ready: async () => set, refresh: async () => refreshed, close: () => undefined };
}

const REFRESH_MS = 10 * 60_000;
/** Minimum time between fetches until one succeeds. It is short because callers are waiting for the keys. */
const FIRST_COOL_DOWN_MS = 1_000;
/**
 * Rate limit on the key set fetches that tokens trigger: a burst of EARLY_READS, for an issuer that rotates keys
 * quickly, and then one per EARLY_READ_MS, so that tokens signed with made-up keys cannot cause more fetches.
 */
const EARLY_READS = 4;
const EARLY_READ_MS = 10_000;

/**
 * Fetches a JWKS every 10 minutes, and whenever a token may be signed with a newer key. If the issuer does not respond
 * or returns no keys, the last good set stays in use, so that an issuer outage does not become a service outage.
 */
export function remoteKeys(readKeys: ReadKeys, clock: Clock): KeySource {
  let set: JWTVerifyGetKey | undefined;
  let text: string | undefined;
  let firstTriedAt = Number.NEGATIVE_INFINITY;
  let lastError: unknown;
  let reading: Promise<void> | undefined;
  const budget = readBudget(clock);
  let cancelTimer = (): void => undefined;

  async function read(): Promise<void> {
    try {
      const fresh = await readKeys();
      // Replace the set only if the keys changed, so that cached tokens survive the periodic fetch.
      if (fresh !== text) {
        set = createLocalJWKSet(parseJwks(fresh));
        text = fresh;
      }
      lastError = undefined;
    } catch (error) {
      lastError = error;
    }
    cancelTimer();
    cancelTimer = clock.setTimer(REFRESH_MS, () => void once());
  }

  /** Runs one fetch at a time. Concurrent callers share it. */
  function once(): Promise<void> {
    reading ??= read().finally(() => {
      reading = undefined;
    });
    return reading;
  }

  async function ready(): Promise<JWTVerifyGetKey> {
    if (set === undefined && (reading !== undefined || clock.monotonic() - firstTriedAt >= FIRST_COOL_DOWN_MS)) {
      firstTriedAt = reading === undefined ? clock.monotonic() : firstTriedAt;
      await once();
    }
    if (set === undefined) throw unavailable('The public keys of the token issuer could not be fetched yet.', 2);
    return set;
  }

  async function refresh(tried: JWTVerifyGetKey): Promise<RefreshedKeys> {
    // A fetch in progress started before this token arrived, but it may still return the right key.
    await reading;
    if (set !== undefined && set !== tried) return { set, fresh: false };
    if (reading === undefined) {
      const waitMs = budget.take();
      const message =
        'The token matches no known signing key, and the rate limit for fetching new keys from the issuer has been reached.';
      if (waitMs > 0) throw unavailable(message, Math.ceil(waitMs / 1000));
    }
    await once();
    const message = 'The token matches no known signing key, and new keys could not be fetched from the issuer.';
    if (set === undefined || lastError !== undefined) throw unavailable(message, 2);
    return { set, fresh: true };
  }

  function unavailable(message: string, retryAfterSeconds: number): CodedError {
    const options = { retryAfterSeconds, cause: lastError };
    return new CodedError(serviceErrors.keysUnavailable, `${message} Try again shortly.`, options);
  }

  return { current: () => set, ready, refresh, close: () => cancelTimer() };
}

/** A small, slowly refilling token bucket for fetches, which unauthenticated clients can trigger with made-up keys. */
function readBudget(clock: Clock) {
  let left = EARLY_READS;
  let filledAt = clock.monotonic();
  return {
    /** Consumes one fetch from the budget and returns 0, or returns the ms until one is available. */
    take: (): number => {
      const now = clock.monotonic();
      const more = Math.floor((now - filledAt) / EARLY_READ_MS);
      left = Math.min(EARLY_READS, left + more);
      filledAt = left === EARLY_READS ? now : filledAt + more * EARLY_READ_MS;
      if (left === 0) return filledAt + EARLY_READ_MS - now;
      left -= 1;
      return 0;
    },
  };
}

/**
 * Parses a JWKS. A set without a usable signing key is an issuer error: this throws, so the current keys stay in use.
 */
function parseJwks(text: string): JSONWebKeySet {
  const parsed = JSON.parse(text) as { keys?: unknown } | null;
  const keys = Array.isArray(parsed?.keys) ? (parsed.keys as unknown[]) : [];
  const usable = keys.filter(isSigningKey);
  if (usable.length === 0) throw new Error('the key set of the token issuer contains no public signing key');
  return { keys: usable };
}

function isSigningKey(value: unknown): value is JWK {
  if (typeof value !== 'object' || value === null) return false;
  const { kty, use } = value as JWK;
  return ['RSA', 'EC', 'OKP'].includes(String(kty)) && (use === undefined || use === 'sig');
}
