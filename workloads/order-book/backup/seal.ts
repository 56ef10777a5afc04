import { createCipheriv, createDecipheriv, createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { zstdCompress, zstdDecompress } from 'node:zlib';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import { laterVersion } from '../later-version.ts';

/**
 * Every object of a backup, compressed with zstd:
 *
 *     0  u32  magic, little-endian       4  u8  format        5  u8  1: encrypted
 *     6  encrypted: nonce (12 bytes), AES-256-GCM, tag (16 bytes)
 *        otherwise: SHA-256 of name and content (32 bytes), content
 *
 * The name counts too: whoever may write to the place of the backups cannot put one object in the place of another.
 */
const MAGIC = 0x4b424c53;
export const FORMAT = 1;
const HEAD_BYTES = 6;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const DIGEST_BYTES = 32;

const compress = promisify(zstdCompress);
const decompress = promisify(zstdDecompress);

/** `key`: 32 bytes; undefined: it is only protected against damage. */
export async function seal(name: string, content: Uint8Array, key: Uint8Array | undefined): Promise<Uint8Array> {
  const packed = await compress(content);
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt32LE(MAGIC);
  head.writeUInt8(FORMAT, 4);
  if (key === undefined) return Buffer.concat([head, digestOf(name, packed), packed]);
  head.writeUInt8(1, 5);
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(name));
  return Buffer.concat([head, nonce, cipher.update(packed), cipher.final(), cipher.getAuthTag()]);
}

/** Gives back what was sealed. Rejects with SLUICE_BACKUP_DAMAGED, with SLUICE_BACKUP_SECRET without the key, or with SLUICE_LATER_VERSION. */
export async function unseal(name: string, bytes: Uint8Array, key: Uint8Array | undefined): Promise<Uint8Array> {
  const sealed = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (sealed.length < HEAD_BYTES + DIGEST_BYTES || sealed.readUInt32LE() !== MAGIC) throw damaged(name);
  const format = sealed.readUInt8(4);
  if (format > FORMAT) throw laterVersion(`${name} of format ${format}`);
  if (format < FORMAT) throw damaged(name);
  if (sealed.readUInt8(5) === 1) return decompress(decrypted(name, sealed, key));
  const packed = sealed.subarray(HEAD_BYTES + DIGEST_BYTES);
  const digest = sealed.subarray(HEAD_BYTES, HEAD_BYTES + DIGEST_BYTES);
  // With a key, one that has none was put there by somebody else.
  if (key !== undefined || !timingSafeEqual(digest, digestOf(name, packed))) throw damaged(name);
  return decompress(packed);
}

function decrypted(name: string, sealed: Buffer, key: Uint8Array | undefined): Buffer {
  if (key === undefined) {
    throw new CodedError(errors.backupSecret, `${name} is encrypted, and there is no key to read it with.`);
  }
  const nonce = sealed.subarray(HEAD_BYTES, HEAD_BYTES + NONCE_BYTES);
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(Buffer.from(name)).setAuthTag(sealed.subarray(-TAG_BYTES));
  try {
    return Buffer.concat([decipher.update(sealed.subarray(HEAD_BYTES + NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
  } catch {
    throw damaged(name);
  }
}

function digestOf(name: string, packed: Uint8Array): Buffer {
  return createHash('sha256').update(`${name}\n`).update(packed).digest();
}

function damaged(name: string): CodedError {
  return new CodedError(errors.backupDamaged, `${name} is damaged, or was written with another key.`);
}
