import type { Clock } from '@sluice/runtime/clock';
import { createLocalJWKSet, type JSONWebKeySet, type JWK, type JWTVerifyGetKey } from 'jose';
import { CodedError, serviceErrors } from './errors.ts';
import type { ReadKeys } from './issuer.ts';

/** Where the public keys of the issuer come from. */
export interface KeySource {
  /** The set in use; undefined before the first one was read. Identity changes exactly when the keys change. */
  current(): JWTVerifyGetKey | undefined;
  /** The set in use, reading it first if there is none. Rejects with SLUICE_KEYS_UNAVAILABLE. */
  ready(): Promise<JWTVerifyGetKey>;
  /**
   * What the issuer has now, for a token that no key in `tried` verifies. Rejects with SLUICE_KEYS_UNAVAILABLE when it cannot be asked
   * at the moment: then nobody knows whether the token is good.
   */
  refresh(tried: JWTVerifyGetKey): Promise<RefreshedKeys>;
  close(): void;
}

export interface RefreshedKeys {
  readonly set: JWTVerifyGetKey;
  /** Read after it was asked for: a key that is not in it is none of the issuer's. */
  readonly fresh: boolean;
}

export function inlineKeys(jwks: JSONWebKeySet): KeySource {
  const set = createLocalJWKSet(jwks);
  const refreshed = { set, fresh: true };
  return { current: () => set, ready: async () => set, refresh: async () => refreshed, close: () => undefined };
}

const REFRESH_MS = 10 * 60_000;
/** Before the first success, callers wait: ask again soon. */
const FIRST_COOL_DOWN_MS = 1_000;
/** Reads that tokens may cause at once, for an issuer that makes keys quickly; then one in so many ms, whoever guesses keys. */
const EARLY_READS = 4;
const EARLY_READ_MS = 10_000;

/**
 * Reads a JWKS every 10 minutes and when a token may be signed with a newer key. When the issuer does not answer, or with
 * something else than keys, the last good set stays in use: an outage of the issuer must not become one of the service.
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
      // A new identity only for new keys, so that cached tokens survive the periodic read.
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

  /** One read at a time; callers share it. */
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
    if (set === undefined) throw unavailable('The keys of the token issuer could not be read yet.', 2);
    return set;
  }

  async function refresh(tried: JWTVerifyGetKey): Promise<RefreshedKeys> {
    // What is being read was asked for before this token came. It may do.
    await reading;
    if (set !== undefined && set !== tried) return { set, fresh: false };
    if (reading === undefined) {
      const waitMs = budget.take();
      const sentence = 'The token may be signed with a new key of its issuer, whose keys were read just now.';
      if (waitMs > 0) throw unavailable(sentence, Math.ceil(waitMs / 1000));
    }
    await once();
    const sentence = 'The token may be signed with a new key of its issuer, whose keys could not be read.';
    if (set === undefined || lastError !== undefined) throw unavailable(sentence, 2);
    return { set, fresh: true };
  }

  function unavailable(sentence: string, retryAfterSeconds: number): CodedError {
    const options = { retryAfterSeconds, cause: lastError };
    return new CodedError(serviceErrors.keysUnavailable, `${sentence} Try again shortly.`, options);
  }

  return { current: () => set, ready, refresh, close: () => cancelTimer() };
}

/** Strangers cause reads too, by tokens with invented keys: a bucket that holds a few and fills slowly. */
function readBudget(clock: Clock) {
  let left = EARLY_READS;
  let filledAt = clock.monotonic();
  return {
    /** Takes one read and returns 0, or the ms after which there is one again. */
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

/** A set without a key that could verify anything is a mistake of the issuer: the keys in use stay. */
function parseJwks(text: string): JSONWebKeySet {
  const parsed = JSON.parse(text) as { keys?: unknown } | null;
  const keys = Array.isArray(parsed?.keys) ? (parsed.keys as unknown[]) : [];
  const usable = keys.filter(isSigningKey);
  if (usable.length === 0) throw new Error('the issuer answered with no public key for signatures');
  return { keys: usable };
}

function isSigningKey(value: unknown): value is JWK {
  if (typeof value !== 'object' || value === null) return false;
  const { kty, use } = value as JWK;
  return ['RSA', 'EC', 'OKP'].includes(String(kty)) && (use === undefined || use === 'sig');
}
