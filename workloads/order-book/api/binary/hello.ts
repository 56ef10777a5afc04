import { MAX_TOKEN_LENGTH } from '@sluice/kit';
import { codeNumber } from './codes.ts';
import type { End } from './response-frame.ts';

/**
 * The only protocol version. A client sends its version in the hello. A server that does not support it responds with
 * an error and closes the connection.
 */
const PROTOCOL_VERSION = 1;
const MAGIC = 'SLOB';
/** Size of the hello header: magic, u8 version, u8 kind of credentials, u16 length of the credentials. */
export const HELLO_BYTES = 8;
/**
 * Size of the welcome header: magic, u8 version, u8 zero, u16 number of symbols, u32 window, u32 commands per second.
 */
const WELCOME_BYTES = 16;
/**
 * Size of a symbol in the welcome: u16 number, u8 accepts orders, u8 zero, then the zero-padded name, tick size and lot
 * size.
 */
const SYMBOL_BYTES = 76;
const NAME_BYTES = 32;
const STEP_BYTES = 20;
/** Maximum length of the credentials in bytes, which equals the REST API's limit for a token. */
export const MAX_CREDENTIALS = MAX_TOKEN_LENGTH;

export type Credentials =
  { readonly kind: 'account'; readonly text: string } | { readonly kind: 'token'; readonly text: string };

const KINDS: readonly Credentials['kind'][] = ['account', 'token'];

export interface Welcome {
  /** Maximum number of commands in flight. Further commands stay in the socket until responses have been sent. */
  readonly window: number;
  /** Commands that the account may send per second, over all its connections and protocols. */
  readonly commandsPerSecond: number;
  readonly symbols: readonly WelcomeSymbol[];
}

interface WelcomeSymbol {
  /** The number that identifies the symbol in command frames. */
  readonly number: number;
  readonly name: string;
  readonly tickSize: string;
  readonly lotSize: string;
  /** False if the symbol accepts no new orders. Its open orders can still be canceled. */
  readonly trading: boolean;
}

export function encodeHello({ kind, text }: Credentials, version = PROTOCOL_VERSION): Buffer {
  const length = Buffer.byteLength(text);
  const bytes = Buffer.alloc(HELLO_BYTES + length);
  bytes.write(MAGIC, 'latin1');
  bytes[4] = version;
  bytes[5] = KINDS.indexOf(kind);
  bytes.writeUInt16LE(length, 6);
  bytes.write(text, HELLO_BYTES);
  return bytes;
}

/**
 * Parses a hello from the first bytes of a connection. Returns the credentials and the number of bytes consumed, an
 * error, or undefined if more bytes are needed. It fails at the first invalid byte, so that an unauthenticated client
 * cannot tie up memory with invalid input.
 */
export function readHello(bytes: Buffer): { credentials: Credentials; length: number } | End | undefined {
  const begin = bytes.toString('latin1', 0, Math.min(bytes.length, MAGIC.length));
  if (!MAGIC.startsWith(begin))
    return bad('invalidFrame', `A binary protocol connection must start with the four bytes "${MAGIC}".`);
  const version = bytes[4];
  if (version !== undefined && version !== PROTOCOL_VERSION) {
    return bad(
      'unsupportedVersion',
      `This order book supports version ${PROTOCOL_VERSION} of the binary protocol, not version ${version}.`,
    );
  }
  const kind = bytes[5] === undefined ? 'account' : KINDS[bytes[5]];
  if (kind === undefined)
    return bad('invalidFrame', 'Byte 5 of the hello message must be 0 (account name) or 1 (token).');
  if (bytes.length < HELLO_BYTES) return undefined;
  const length = bytes.readUInt16LE(6);
  if (length > MAX_CREDENTIALS) {
    return bad(
      'invalidFrame',
      `The account name or token must be at most ${MAX_CREDENTIALS} bytes long, not ${length}.`,
    );
  }
  if (bytes.length < HELLO_BYTES + length) return undefined;
  const text = bytes.toString('latin1', HELLO_BYTES, HELLO_BYTES + length);
  return { credentials: { kind, text }, length: HELLO_BYTES + length };
}

function bad(name: 'invalidFrame' | 'unsupportedVersion', message: string): End {
  return { code: codeNumber(name), message };
}

export function encodeWelcome({ window, commandsPerSecond, symbols }: Welcome): Buffer {
  const bytes = Buffer.alloc(WELCOME_BYTES + symbols.length * SYMBOL_BYTES);
  bytes.write(MAGIC, 'latin1');
  bytes[4] = PROTOCOL_VERSION;
  bytes.writeUInt16LE(symbols.length, 6);
  bytes.writeUInt32LE(window, 8);
  bytes.writeUInt32LE(commandsPerSecond, 12);
  for (const [index, { number, name, tickSize, lotSize, trading }] of symbols.entries()) {
    const at = WELCOME_BYTES + index * SYMBOL_BYTES;
    bytes.writeUInt16LE(number, at);
    bytes[at + 2] = trading ? 1 : 0;
    bytes.write(name, at + 4, NAME_BYTES, 'latin1');
    bytes.write(tickSize, at + 4 + NAME_BYTES, STEP_BYTES, 'latin1');
    bytes.write(lotSize, at + 4 + NAME_BYTES + STEP_BYTES, STEP_BYTES, 'latin1');
  }
  return bytes;
}

/** Parses a welcome. Returns undefined if more bytes are needed. */
export function readWelcome(bytes: Buffer): { welcome: Welcome; length: number } | undefined {
  if (bytes.length < WELCOME_BYTES) return undefined;
  const count = bytes.readUInt16LE(6);
  const length = WELCOME_BYTES + count * SYMBOL_BYTES;
  if (bytes.length < length) return undefined;
  const text = (at: number, size: number): string => bytes.toString('latin1', at, at + size).replace(/\0+$/, '');
  const symbols = Array.from({ length: count }, (_, index) => {
    const at = WELCOME_BYTES + index * SYMBOL_BYTES;
    return {
      number: bytes.readUInt16LE(at),
      trading: bytes[at + 2] === 1,
      name: text(at + 4, NAME_BYTES),
      tickSize: text(at + 4 + NAME_BYTES, STEP_BYTES),
      lotSize: text(at + 4 + NAME_BYTES + STEP_BYTES, STEP_BYTES),
    };
  });
  const welcome = { window: bytes.readUInt32LE(8), commandsPerSecond: bytes.readUInt32LE(12), symbols };
  return { welcome, length };
}
