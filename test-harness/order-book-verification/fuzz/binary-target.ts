import { Duplex } from 'node:stream';
import type { Random } from '@sluice/runtime/clock';
import { accountOfName } from '../../../workloads/order-book/admission/account.ts';
import { errorOf } from '../../../workloads/order-book/api/binary/codes.ts';
import {
  encodeFrame,
  FRAME_BYTES,
  type FrameCommand,
  KIND,
  REQUEST,
  writeFrame,
} from '../../../workloads/order-book/api/binary/command-frame.ts';
import { Connection } from '../../../workloads/order-book/api/binary/connection.ts';
import { encodeHello, encodeWelcome, readWelcome } from '../../../workloads/order-book/api/binary/hello.ts';
import { FrameIntake } from '../../../workloads/order-book/api/binary/intake.ts';
import {
  END,
  type End,
  RESPONSE_BYTES,
  RESULT,
  type Result,
  readEnd,
  readResult,
} from '../../../workloads/order-book/api/binary/response-frame.ts';
import type { Order } from '../../../workloads/order-book/exchange/order.ts';
import { RecordKind } from '../../../workloads/order-book/exchange/record.ts';
import { rejections } from '../../../workloads/order-book/rejections.ts';
import { type FuzzBook, openFuzzBook, SYMBOL } from './book.ts';
import { Finding, same, type Target } from './target.ts';

/** The in-flight command limit. It is small so that inputs of a few frames reach it. */
const WINDOW = 4;
/** Maximum number of event loop iterations that one connection may take. */
const MAX_TURNS = 2_000;

/** Everything that the order book sent on one connection. */
interface Conversation {
  readonly isWelcome: boolean;
  readonly results: readonly Result[];
  readonly end: End | undefined;
}

/**
 * Creates the fuzz target for the binary protocol. An input is one byte that selects a chunk size, followed by the
 * client's whole byte stream. The stream is delivered twice, whole and in chunks, and both runs must give the same
 * results.
 */
export async function createBinaryTarget(): Promise<Target> {
  const book = await openFuzzBook();
  const number = await book.sequencer.accountNumber('fuzz');
  const accepted = new Map<number, Order>();
  book.exchange.listeners.push({
    order: (order, change) => {
      if (change === 'accepted') accepted.set(order.id, order);
    },
  });

  async function play(bytes: Buffer, pieceBytes: number): Promise<Conversation> {
    accepted.clear();
    const output = readConversation(await converse(book, number, bytes, pieceBytes));
    checkResults(output, bytes);
    checkRoundTrip(output, bytes, accepted);
    book.clear();
    return output;
  }

  return {
    name: 'binary',
    seeds: seeds(),
    words: words(),
    change: changeField,
    execute: async (input) => {
      const bytes = Buffer.from(input.subarray(1));
      const whole = await play(bytes, bytes.length);
      const pieces = await play(bytes, 1 + ((input[0] ?? 0) % 64));
      if (differsByPendingWork(whole, pieces, bytes)) return;
      same(shown(pieces), shown(whole), 'results when the same bytes arrive in chunks');
    },
  };
}

/**
 * Runs a connection on which the client sends `bytes` and then half-closes. Resolves to everything that the order book
 * sent.
 */
async function converse(book: FuzzBook, number: number, bytes: Buffer, pieceBytes: number): Promise<Buffer> {
  const output: Buffer[] = [];
  const socket = new MemorySocket(output);
  let isClosed = false;
  const connection = new Connection({
    socket,
    clock: book.clock,
    limits: { window: WINDOW, frameMs: Number.POSITIVE_INFINITY, readerMs: Number.POSITIVE_INFINITY },
    room: () => WINDOW,
    admit: async ({ text }) => {
      accountOfName(text);
      const symbols = [{ ...SYMBOL, number: 0, trading: true }];
      const welcome = encodeWelcome({ window: WINDOW, commandsPerSecond: 1, symbols });
      return { welcome, intake: new FrameIntake(book, 'fuzz', number) };
    },
    onEnded: () => {
      isClosed = true;
    },
  });
  // Give each chunk its own buffer, as socket reads do.
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    socket.push(Buffer.from(new Uint8Array(bytes.subarray(at, at + pieceBytes)).buffer));
  }
  socket.push(null);
  for (let turn = 0; !isClosed; turn++) {
    if (turn === MAX_TURNS)
      throw new Finding('the order book did not close the connection after the client finished sending');
    connection.checkTime(book.clock.monotonic());
    await new Promise((resolve) => setImmediate(resolve));
  }
  return Buffer.concat(output);
}

/** An in-memory socket. */
class MemorySocket extends Duplex {
  private readonly output: Buffer[];

  constructor(output: Buffer[]) {
    super({ allowHalfOpen: true });
    this.output = output;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  override _read(): void {
    // There is nothing to read on demand, because all input is pushed to the socket directly.
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    // Copy the chunk, because the connection reuses its buffer for later results.
    this.output.push(Buffer.from(chunk));
    done();
  }
}

/** Parses the order book's output. Throws a Finding if it violates the protocol. */
function readConversation(bytes: Buffer): Conversation {
  const welcome = bytes[0] === END ? undefined : readWelcome(bytes);
  let at = welcome?.length ?? 0;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const results: Result[] = [];
  for (; bytes[at] === RESULT && at + RESPONSE_BYTES <= bytes.length; at += RESPONSE_BYTES) {
    results.push(readResult(view, at));
  }
  const rest = bytes.subarray(at);
  const end = rest[0] === END ? readEnd(rest) : undefined;
  const length = end === undefined ? 0 : RESPONSE_BYTES + Buffer.byteLength(end.message);
  same(rest.length, length, 'bytes after the last frame');
  return { isWelcome: welcome !== undefined, results, end };
}

/**
 * Checks that each complete frame up to the end frame has one result, in order, and that every error code is known and
 * actionable for a client.
 */
function checkResults({ isWelcome, results, end }: Conversation, bytes: Buffer): void {
  if (!isWelcome && end === undefined)
    throw new Finding('the order book sent neither a welcome frame nor an end frame');
  const start = framesAt(bytes);
  const frames = Math.floor((bytes.length - start) / FRAME_BYTES);
  if (isWelcome && end === undefined)
    same(results.length, frames, 'number of results on a connection that closed cleanly');
  for (const [index, { request, code }] of results.entries()) {
    same(request, bytes.readUInt32LE(start + index * FRAME_BYTES + REQUEST), `request number of result ${index}`);
    if (code !== 0) checkCode(code);
  }
  if (end === undefined) return;
  checkCode(end.code);
  if (!/^[A-Z][^\n]{10,300}\.$/.test(end.message))
    throw new Finding(`the end frame has a malformed error message: ${end.message}`);
}

/** Codes that indicate a bug in the order book or the protocol. */
const FAULTS = new Set(['SLUICE_INTERNAL', 'SLUICE_INVALID_RECORD', 'SLUICE_UNKNOWN_ACCOUNT', 'SLUICE_OVERLOADED']);

function checkCode(code: number): void {
  const known = errorOf(code)?.code;
  if (known === undefined || FAULTS.has(known)) throw new Finding(`unexpected error code ${code} (${known})`);
}

/** Checks the round trip: encoding an accepted order must reproduce the frame that placed it. */
function checkRoundTrip({ results }: Conversation, bytes: Buffer, accepted: ReadonlyMap<number, Order>): void {
  const again = Buffer.alloc(FRAME_BYTES);
  for (const [index, { code, orderId, repeated, request }] of results.entries()) {
    const at = framesAt(bytes) + index * FRAME_BYTES;
    const frame = bytes.subarray(at, at + FRAME_BYTES);
    if (code !== 0 || repeated || frame[KIND] !== RecordKind.place) continue;
    const order = accepted.get(orderId);
    if (order === undefined)
      throw new Finding(`order ${orderId} was acknowledged, but the order book never accepted it`);
    writeFrame(new DataView(again.buffer, again.byteOffset), 0, frameOf(order, request));
    same(again.toString('hex'), frame.toString('hex'), 're-encoded frame of an accepted order');
  }
}

function frameOf(order: Order, request: number): FrameCommand {
  const { market, side, type, timeInForce, postOnly, placed, extra, clientOrderId } = order;
  const { selfTrade = 'allow', stopPrice = 0, displayQuantity = 0 } = extra ?? {};
  const terms = { side, type, timeInForce, postOnly, selfTrade, stopPrice, displayQuantity };
  return { kind: 'place', request, symbol: market.number, clientOrderId: Number(clientOrderId), ...terms, ...placed };
}

/** Returns the offset of the first command frame in the client's bytes. */
function framesAt(bytes: Buffer): number {
  return bytes.length < 8 ? bytes.length : 8 + bytes.readUInt16LE(6);
}

/**
 * Whether the results of two runs agree until a work limit rejects a command in only one of them. Work limits count
 * commands that are not applied yet, so they depend on how the bytes arrive. Later results may then differ too.
 */
function differsByPendingWork(a: Conversation, b: Conversation, bytes: Buffer): boolean {
  const index = a.results.findIndex(({ code }, at) => code !== b.results[at]?.code);
  if (index === -1 || index >= b.results.length) return false;
  const limits = [rejections.tooManyOpenPortions.binary, rejections.tooManyFokStops.binary];
  // `tooManyPortions` may differ between the runs only for an amendment. For a new order, the limit on portions per
  // iceberg does not depend on pending commands.
  const isNewOrder = bytes[framesAt(bytes) + index * FRAME_BYTES + KIND] === RecordKind.place;
  if (!isNewOrder) limits.push(rejections.tooManyPortions.binary);
  const before = (output: Conversation): string => shown({ ...output, results: output.results.slice(0, index) });
  return before(a) === before(b) && [a, b].some(({ results }) => limits.includes(results[index]?.code ?? 0));
}

/**
 * Serializes everything that the order book sent on one connection, for comparison. Order IDs keep increasing between
 * runs, so they are made relative to the first one.
 */
function shown({ isWelcome, results, end }: Conversation): string {
  const first = results.find(({ orderId }) => orderId > 0)?.orderId ?? 0;
  const counted = results.map((result) => ({ ...result, orderId: result.orderId === 0 ? 0 : result.orderId - first }));
  return JSON.stringify({ isWelcome, counted, end });
}

const hello = encodeHello({ kind: 'account', text: 'alice' });
const bid: FrameCommand = { kind: 'place', request: 1, symbol: 0, side: 0, price: 1_000, quantity: 30 };
const commands: readonly FrameCommand[] = [
  bid,
  { ...bid, side: 1, timeInForce: 'IOC', request: 2 },
  { ...bid, type: 'market', timeInForce: 'FOK', price: 0 },
  { ...bid, postOnly: true, clientOrderId: 7 },
  { ...bid, side: 1, stopPrice: 900, displayQuantity: 3, selfTrade: 'cancelOldest', price: 800 },
  { kind: 'cancel', request: 3, orderId: 5 },
  { kind: 'cancel', request: 4, clientOrderId: 7 },
  { kind: 'replace', request: 5, orderId: 5, price: 10 },
  { kind: 'replace', request: 6, clientOrderId: 7, quantity: 9 },
];

function seeds(): Uint8Array[] {
  const frames = commands.map(encodeFrame);
  const pieces = Buffer.of(6);
  return [
    ...frames.map((frame, index) => Buffer.concat([Buffer.of(5 * index), hello, frame])),
    Buffer.concat([pieces, hello, ...frames]),
    Buffer.concat([pieces, hello, ...frames.slice(3, 4), ...frames.slice(6, 9)]),
    Buffer.concat([pieces, encodeHello({ kind: 'token', text: 'a.b.c' })]),
  ];
}

const EDGES = [0, 1, 2, 5, 255, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1, 0x1f_ffff, 0x20_0000];
/** Offset and size of each field of a frame. 64-bit fields are split into two halves. */
const FIELDS = [
  [0, 1],
  [1, 1],
  [2, 2],
  [4, 4],
  [8, 4],
  [12, 4],
  [16, 4],
  [20, 4],
  [24, 4],
  [28, 4],
  [32, 4],
  [36, 4],
] as const;

/** Mutates one field of one frame, or the chunk size. */
function changeField(input: Uint8Array, random: Random): Uint8Array {
  const output = Buffer.from(input);
  const start = output.length < 9 ? output.length : 9 + output.readUInt16LE(7);
  const frames = Math.floor((output.length - start) / FRAME_BYTES);
  const [offset, size] = FIELDS[Math.floor(random() * FIELDS.length)] ?? [0, 1];
  const at = frames > 0 ? start + Math.floor(random() * frames) * FRAME_BYTES + offset : output.length;
  if (at + size > output.length || random() < 0.1) output[0] = Math.floor(random() * 256);
  else if (size === 4 && random() < 0.8) output.writeUInt32LE(EDGES[Math.floor(random() * EDGES.length)] ?? 0, at);
  else output[at] = Math.floor(random() * 256);
  return new Uint8Array(output);
}

function words(): Uint8Array[] {
  return EDGES.map((edge) => {
    const word = Buffer.alloc(4);
    word.writeUInt32LE(edge);
    return word;
  });
}
