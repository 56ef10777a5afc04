import { createHmac, timingSafeEqual } from 'node:crypto';
import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import type { ApiKey } from '../../exchange/api-keys.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import { macOf, type RootSecret } from './root-secret.ts';
import { checkTiming, incompleteSignature, isEd25519Of, isHmacOf } from './signature.ts';

// A key's ID has 64 hexadecimal digits. It is a credential in itself, because it opens a listen key without a signature.
// The book therefore stores and logs only its first half, and derives the second half from the root secret. The stored
// half is 20 random digits and 12 digits that tell whether the current root secret issued it.
const ID = /^[0-9a-f]{64}$/;
const STORED_DIGITS = 32;
const RANDOM_DIGITS = 20;
const ORIGIN = 'key origin';

/** Returns the part of a key's ID under which the book stores it. It is not secret. */
export function storedIdOf(id: string): string {
  return id.slice(0, STORED_DIGITS);
}

export function isIssuedBy(secret: Buffer, storedId: string): boolean {
  const random = storedId.slice(0, RANDOM_DIGITS);
  return storedIdOf(random + macOf(secret, ORIGIN, random).toString('hex')) === storedId;
}

/** The fields are the client's own values, which need no prior validation. */
export interface SignedRequest {
  readonly id: unknown;
  readonly payload: string | Buffer;
  readonly signature: unknown;
  /** Milliseconds or microseconds since the epoch. */
  readonly timestamp: unknown;
  readonly recvWindow?: unknown;
  /** When the request arrived. Defaults to now. */
  readonly receivedMs?: number;
}

export interface KeyVerifierOptions {
  readonly clock: Clock;
  readonly exchange: Pick<Exchange, 'keys'>;
  readonly secret: RootSecret;
  /** An account whose keys are refused. */
  readonly reservedAccount?: string | undefined;
  /** Resolves when this member has applied every acknowledged command. Absent if the book is not replicated. */
  readonly catchUp?: ((waitsForLeader: boolean) => Promise<void>) | undefined;
}

/** Issues API keys and verifies the requests that they sign. The keys that it returns have their full ID. */
export class KeyVerifier {
  private readonly options: KeyVerifierOptions;

  constructor(options: KeyVerifierOptions) {
    this.options = options;
  }

  /** A MAC under the root secret, which is equal on all members. Throws SLUICE_API_KEY_SECRET. */
  mac(purpose: string, text: string): Buffer {
    return this.options.secret.mac(purpose, text);
  }

  /** Returns the ID for a new key. `random` has at least 20 hexadecimal digits. */
  newId(random: string): string {
    return this.fullId(this.storedId(random));
  }

  /** Returns the full ID of a stored key, or undefined if the current root secret did not issue it. */
  idOf({ id }: ApiKey): string | undefined {
    return this.options.secret.isAvailable && this.storedId(id) === id ? this.fullId(id) : undefined;
  }

  secretOf(id: string): string {
    return this.options.secret.derive('key secret', id);
  }

  /** Returns `id`, or throws unless it was issued under the current root secret. The key may have been revoked since. */
  checkIssued(id: unknown): string {
    if (typeof id !== 'string' || !ID.test(id))
      throw new CodedError(errors.malformedApiKey, 'An API key consists of 64 lowercase hexadecimal digits.');
    if (!this.isIssued(id)) throw new CodedError(errors.invalidApiKey);
    return id;
  }

  /** Returns the key if it is valid in this member's state. Never throws. */
  find(id: string): ApiKey | undefined {
    const key = this.stored(id);
    const isValid = key !== undefined && ID.test(id) && this.options.secret.isAvailable && this.isIssued(id);
    return isValid ? { ...key, id } : undefined;
  }

  /** Like `find`, but throws the reason why there is no such key. */
  get(given: unknown): ApiKey {
    const id = this.checkIssued(given);
    const key = this.stored(id);
    if (key === undefined) throw new CodedError(errors.invalidApiKey);
    return { ...key, id };
  }

  /**
   * Resolves when this member knows whether the key has been created or revoked. Rejects like `checkIssued`, and with a
   * 503 if there is no leader.
   */
  async refresh(id: unknown, waitsForLeader = true): Promise<void> {
    this.checkIssued(id);
    await this.options.catchUp?.(waitsForLeader);
  }

  /**
   * Returns a signature that `verify` accepts on any member, for a request that this member makes for a client whom it
   * has authenticated. It must never be sent to a client.
   */
  vouch(id: string, payload: string): string {
    return createHmac('sha256', this.vouchingSecret(id)).update(payload).digest('hex');
  }

  /** Returns the key that signed the request. Throws CodedError. The caller must check `readOnly`. */
  verify({ id, payload, signature, timestamp, recvWindow, receivedMs }: SignedRequest): ApiKey {
    const key = this.get(id);
    if (typeof signature !== 'string' || signature === '') throw incompleteSignature('signature');
    checkTiming(timestamp, recvWindow, receivedMs ?? this.options.clock.now());
    const isHmac = key.publicKey === '';
    const isOwn = isHmac
      ? isHmacOf(payload, this.secretOf(key.id), signature)
      : isEd25519Of(payload, key.publicKey, signature);
    if (isOwn || isHmacOf(payload, this.vouchingSecret(key.id), signature)) return key;
    const expected = isHmac ? 'an HMAC-SHA256 in hexadecimal' : 'an Ed25519 signature in base64';
    throw new CodedError(
      errors.invalidSignature,
      `Signature for this request is not valid. This key requires ${expected} of the request exactly as it is sent.`,
    );
  }

  private stored(id: string): ApiKey | undefined {
    const key = this.options.exchange.keys.byId.get(storedIdOf(id));
    return key?.account === this.options.reservedAccount ? undefined : key;
  }

  private vouchingSecret(id: string): string {
    return this.options.secret.derive('vouch', id);
  }

  private isIssued(id: string): boolean {
    return timingSafeEqual(Buffer.from(id), Buffer.from(this.fullId(storedIdOf(id))));
  }

  private storedId(digits: string): string {
    const random = digits.slice(0, RANDOM_DIGITS);
    return storedIdOf(random + this.options.secret.derive(ORIGIN, random));
  }

  private fullId(storedId: string): string {
    return storedId + this.options.secret.derive('key id', storedId).slice(0, STORED_DIGITS);
  }
}
