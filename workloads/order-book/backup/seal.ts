import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  createSecretKey,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import { promisify } from 'node:util';
import { crc32, zstdCompress, zstdCompressSync, zstdDecompress, zstdDecompressSync } from 'node:zlib';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';

// The envelope of every backup object. docs/development/backup-format.md has the layout.

const MAGIC = 0x4b424c53;
export const FORMAT = 2;
const [FORMAT_AT, FLAGS_AT, KEY_ID_AT, CRC_AT, HEADER_BYTES] = [4, 5, 6, 14, 18];
const FORMAT_1_HEADER_BYTES = 6;
const [ENCRYPTED, UNCOMPRESSED] = [1, 2];
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const DIGEST_BYTES = 32;
/** The minimum content size, in bytes, that is compressed. Compressing less would save a negligible amount. */
const MIN_COMPRESSED_BYTES = 1_024;

/** Below this size, running zstd synchronously is faster than handing the work to the thread pool. */
const MAX_INLINE_BYTES = 131_072;

const STANDALONE_KEYS =
  'Outside a cluster, that is the file previous-encryption-key-1 in the directory --secrets or --backup-secrets.';

const compress = async (bytes: Uint8Array): Promise<Buffer> =>
  bytes.length < MAX_INLINE_BYTES ? zstdCompressSync(bytes) : promisify(zstdCompress)(bytes);
const decompress = async (bytes: Uint8Array): Promise<Buffer> =>
  bytes.length < MAX_INLINE_BYTES ? zstdDecompressSync(bytes) : promisify(zstdDecompress)(bytes);

export interface EncryptionKey {
  /** 16 hex digits that identify the key without revealing it. */
  readonly id: string;
  readonly secret: KeyObject;
}

export interface Keyring {
  /** The key that encrypts new objects. Undefined if encryption is disabled. */
  readonly current: EncryptionKey | undefined;
  /** Every key that may decrypt, including the current one. */
  readonly all: readonly EncryptionKey[];
}

/** The location of an object. It is authenticated, so an object cannot be renamed or moved to another history. */
export interface ObjectId {
  readonly history: string;
  readonly name: string;
}

export interface Unsealed {
  readonly format: number;
  /** The key that decrypted the object. Undefined for an unencrypted object, which anyone with write access can forge. */
  readonly key: EncryptionKey | undefined;
  readonly content: Buffer;
}

/** Creates an encryption key from 32 bytes of key material. */
export function encryptionKey(bytes: Uint8Array): EncryptionKey {
  const secret = createSecretKey(bytes);
  return { id: createHmac('sha256', secret).update('sluice backup key ID').digest('hex').slice(0, 16), secret };
}

/**
 * Wraps `content` in the envelope, compressed unless it is small and encrypted with `key`. Without a key, the object is
 * protected only against accidental corruption.
 */
export async function seal(id: ObjectId, content: Uint8Array, key: EncryptionKey | undefined): Promise<Uint8Array> {
  const isSmall = content.length < MIN_COMPRESSED_BYTES;
  const packed = isSmall ? content : await compress(content);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(MAGIC);
  header.writeUInt8(FORMAT, FORMAT_AT);
  header.writeUInt8((key === undefined ? 0 : ENCRYPTED) | (isSmall ? UNCOMPRESSED : 0), FLAGS_AT);
  header.write(key?.id ?? '', KEY_ID_AT, 'hex');
  header.writeUInt32LE(crc32(header.subarray(0, CRC_AT)), CRC_AT);
  const context = contextOf(id, header);
  if (key === undefined) return Buffer.concat([header, digestOf(context, packed), packed]);
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key.secret, nonce).setAAD(context);
  return Buffer.concat([header, nonce, cipher.update(packed), cipher.final(), cipher.getAuthTag()]);
}

/**
 * Verifies, decrypts and decompresses an object. Rejects with SLUICE_BACKUP_DAMAGED, with SLUICE_BACKUP_SECRET if the
 * object's key is not among `keys`, or with SLUICE_LATER_VERSION.
 */
export async function unseal(id: ObjectId, bytes: Uint8Array, keys: readonly EncryptionKey[]): Promise<Unsealed> {
  const sealed = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (sealed.length < FORMAT_1_HEADER_BYTES + DIGEST_BYTES || sealed.readUInt32LE() !== MAGIC) throw damaged(id.name);
  const format = sealed.readUInt8(FORMAT_AT);
  if (format === 1) return unsealFormat1(id.name, sealed, keys);
  if (sealed.readUInt32LE(CRC_AT) !== crc32(sealed.subarray(0, CRC_AT))) throw damaged(id.name);
  if (format > FORMAT) {
    const message = `Backup object ${id.name} has format ${format}, which only a later version can read. Use that version.`;
    throw new CodedError(errors.laterVersion, message);
  }
  const flags = sealed.readUInt8(FLAGS_AT);
  const keyId = keyIdIn(sealed);
  const key = keys.find((candidate) => candidate.id === keyId);
  if (keyId !== undefined && key === undefined) throw keyMissing(id.name, `key ${keyId}`, keys);
  const context = contextOf(id, sealed.subarray(0, HEADER_BYTES));
  const body = sealed.subarray(HEADER_BYTES);
  const packed = key === undefined ? checked(context, body) : decrypted(context, body, key);
  if (packed === undefined) throw damaged(id.name);
  return { format, key, content: flags & UNCOMPRESSED ? packed : await decompressed(id.name, packed) };
}

/** Returns the ID of the key that an object needs, if its header is intact and names one. */
export function keyIdIn(bytes: Uint8Array): string | undefined {
  const header = Buffer.from(bytes.subarray(0, HEADER_BYTES));
  if (header.length < HEADER_BYTES || header.readUInt32LE(CRC_AT) !== crc32(header.subarray(0, CRC_AT)))
    return undefined;
  return header.readUInt8(FLAGS_AT) & ENCRYPTED ? header.toString('hex', KEY_ID_AT, CRC_AT) : undefined;
}

/** Format 1 has no key ID, so every key is tried, and a wrong key is indistinguishable from corruption. */
async function unsealFormat1(name: string, sealed: Buffer, keys: readonly EncryptionKey[]): Promise<Unsealed> {
  const body = sealed.subarray(FORMAT_1_HEADER_BYTES);
  if (sealed.readUInt8(FLAGS_AT) !== ENCRYPTED) {
    const packed = checked(Buffer.from(`${name}\n`), body);
    if (packed === undefined) throw damaged(name);
    return { format: 1, key: undefined, content: await decompressed(name, packed) };
  }
  if (keys.length === 0) throw keyMissing(name, 'a key', keys);
  for (const key of keys) {
    const packed = decrypted(Buffer.from(name), body, key);
    if (packed !== undefined) return { format: 1, key, content: await decompressed(name, packed) };
  }
  const message = `Backup object ${name} is damaged, or is encrypted with another key. Add that key as a previous encryption key, or choose a recovery target that does not need the object. ${STANDALONE_KEYS}`;
  throw new CodedError(errors.backupDamaged, message, { members: { mayBeIntact: true } });
}

function contextOf({ history, name }: ObjectId, header: Buffer): Buffer {
  return Buffer.concat([header, Buffer.from(`${history}/${name}\n`)]);
}

function checked(context: Buffer, body: Buffer): Buffer | undefined {
  const packed = body.subarray(DIGEST_BYTES);
  return digestOf(context, packed).equals(body.subarray(0, DIGEST_BYTES)) ? packed : undefined;
}

function decrypted(context: Buffer, body: Buffer, { secret }: EncryptionKey): Buffer | undefined {
  if (body.length < NONCE_BYTES + TAG_BYTES) return undefined;
  const decipher = createDecipheriv('aes-256-gcm', secret, body.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
  decipher.setAAD(context).setAuthTag(body.subarray(-TAG_BYTES));
  const packed = decipher.update(body.subarray(NONCE_BYTES, -TAG_BYTES));
  try {
    decipher.final();
    return packed;
  } catch {
    return undefined;
  }
}

function decompressed(name: string, packed: Buffer): Promise<Buffer> {
  return decompress(packed).catch(() => Promise.reject(damaged(name)));
}

function digestOf(context: Buffer, packed: Uint8Array): Buffer {
  return createHash('sha256').update(context).update(packed).digest();
}

function keyMissing(name: string, needed: string, keys: readonly EncryptionKey[]): CodedError {
  const available =
    keys.length === 0 ? 'no key is configured' : `the Secret has only ${keys.map(({ id }) => id).join(', ')}`;
  const message = `Backup object ${name} is encrypted with ${needed}, but ${available}. Add the key as a previous encryption key. ${STANDALONE_KEYS}`;
  return new CodedError(errors.backupSecret, message);
}

export function damaged(name: string, problem = 'is damaged'): CodedError {
  const message = `Backup object ${name} ${problem}. Replace it with an intact copy, or choose a recovery target that does not need it.`;
  return new CodedError(errors.backupDamaged, message);
}
