import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';

export const MIN_SECRET_BYTES = 32;
const REREAD_MS = 1_000;
const MAX_REMEMBERED = 20_000;

export function macOf(secret: Buffer, purpose: string, text: string): Buffer {
  return createHmac('sha256', secret).update(`${purpose}\0${text}`).digest();
}

/**
 * The secret from which all key material is derived. Its file may appear or change while the book runs. If the file
 * becomes unusable, the last secret stays in use. Every byte counts, including a trailing newline.
 */
export class RootSecret {
  private readonly file: string;
  private readonly clock: Clock;
  private secret: Buffer | undefined;
  private readonly remembered = new Map<string, string>();
  private problem: string | undefined;
  private readAt = Number.NEGATIVE_INFINITY;

  constructor(file: string, clock: Clock) {
    this.file = file;
    this.clock = clock;
  }

  get isAvailable(): boolean {
    return this.current() !== undefined;
  }

  /** Returns the secret in use, and why its file is unusable, if it is. */
  inspect(): { readonly bytes: Buffer | undefined; readonly problem: string | undefined } {
    const bytes = this.current();
    return { bytes, problem: this.problem };
  }

  /** Returns 32 bytes that are unrelated for different purposes. Throws SLUICE_API_KEY_SECRET. */
  mac(purpose: string, text: string): Buffer {
    const secret = this.current();
    if (secret !== undefined) return macOf(secret, purpose, text);
    throw new CodedError(
      errors.apiKeySecret,
      `API keys are unavailable because the file with their root secret ${this.problem}. It must have at least ${MIN_SECRET_BYTES} random bytes.`,
    );
  }

  /** Like `mac`, in hexadecimal, and cached: deriving a key's material would cost more than checking its signature. */
  derive(purpose: string, text: string): string {
    this.current();
    const name = `${purpose}\0${text}`;
    const value = this.remembered.get(name) ?? this.mac(purpose, text).toString('hex');
    if (this.remembered.size === MAX_REMEMBERED) this.remembered.clear();
    this.remembered.set(name, value);
    return value;
  }

  private current(): Buffer | undefined {
    const now = this.clock.monotonic();
    if (now - this.readAt < REREAD_MS) return this.secret;
    this.readAt = now;
    this.remembered.clear();
    this.problem = undefined;
    try {
      const bytes = readFileSync(this.file);
      if (bytes.length >= MIN_SECRET_BYTES) this.secret = bytes;
      else this.problem = 'is too short';
    } catch (error) {
      this.problem = `cannot be read (${(error as NodeJS.ErrnoException).code})`;
    }
    return this.secret;
  }
}
