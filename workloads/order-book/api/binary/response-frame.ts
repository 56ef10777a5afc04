/**
 * Size of a result frame. An end frame has the same size, followed by a message. Layout of a result, little-endian:
 *
 *     0  u8   RESULT
 *     1  u8   order status, an index into RESULT_STATUSES
 *     2  u16  error code, 0 on success
 *     4  u32  request number of the command
 *     8  u64  order ID, 0 if there is none
 *    16  u32  price in ticks
 *    20  u32  total quantity in lots (filled plus open)
 *    24  u32  filled lots
 *    28  u32  price of the order's last trade in this command, 0 if there is none
 *    32  u32  number of trades of the order in this command
 *    36  u8   why the book canceled or rejected the order, a `Reason` of the engine
 *    37  u8   1 if the same order already existed with this client order ID, so nothing was placed
 *    38  u16  retry delay in milliseconds; 0 if a retry will not help or the delay is unknown
 */
export const RESPONSE_BYTES = 40;
/** Offset of the flag that marks a duplicate order, for which nothing was placed. */
export const REPEATED = 37;

/** Frame types: the first byte of each frame that the order book sends after the welcome. */
export const RESULT = 1;
export const END = 2;

type ResultStatus = 'none' | 'open' | 'filled' | 'cancelled' | 'rejected';
const RESULT_STATUSES: readonly ResultStatus[] = ['none', 'open', 'filled', 'cancelled', 'rejected'];

/** The result of a command. */
export interface Result {
  readonly request: number;
  /** The error number, or 0 on success. `errorOf` returns the error for a number. */
  readonly code: number;
  /** Status of the order after the command; `none` if the command refers to no order of the account. */
  readonly status: ResultStatus;
  readonly orderId: number;
  readonly price: number;
  readonly quantity: number;
  readonly filled: number;
  readonly lastPrice: number;
  readonly trades: number;
  readonly reason: number;
  readonly repeated: boolean;
  readonly waitMs: number;
}

/** Writes the rejection of a command that did not reach the book. */
export function writeRejection(view: DataView, at: number, request: number, code: number, waitMs: number): void {
  for (let word = 0; word < RESPONSE_BYTES; word += 4) view.setUint32(at + word, 0);
  view.setUint8(at, RESULT);
  view.setUint16(at + 2, code, true);
  view.setUint32(at + 4, request, true);
  view.setUint16(at + 38, Math.min(waitMs, 65_535), true);
}

export function readResult(view: DataView, at: number): Result {
  return {
    status: RESULT_STATUSES[view.getUint8(at + 1)] ?? 'none',
    code: view.getUint16(at + 2, true),
    request: view.getUint32(at + 4, true),
    orderId: view.getUint32(at + 8, true) + view.getUint32(at + 12, true) * 2 ** 32,
    price: view.getUint32(at + 16, true),
    quantity: view.getUint32(at + 20, true),
    filled: view.getUint32(at + 24, true),
    lastPrice: view.getUint32(at + 28, true),
    trades: view.getUint32(at + 32, true),
    reason: view.getUint8(at + 36),
    repeated: view.getUint8(at + REPEATED) === 1,
    waitMs: view.getUint16(at + 38, true),
  };
}

/** The last frame of a connection, with the reason why the order book closes it. */
export interface End {
  readonly code: number;
  readonly message: string;
}

export function encodeEnd({ code, message }: End): Buffer {
  const length = Buffer.byteLength(message);
  const bytes = Buffer.alloc(RESPONSE_BYTES + length);
  bytes[0] = END;
  bytes.writeUInt16LE(code, 2);
  bytes.writeUInt32LE(length, 4);
  bytes.write(message, RESPONSE_BYTES);
  return bytes;
}

/** Reads an end frame. Returns undefined if the frame is incomplete. */
export function readEnd(bytes: Buffer): End | undefined {
  if (bytes.length < RESPONSE_BYTES) return undefined;
  const length = bytes.readUInt32LE(4);
  if (bytes.length < RESPONSE_BYTES + length) return undefined;
  return { code: bytes.readUInt16LE(2), message: bytes.toString('utf8', RESPONSE_BYTES, RESPONSE_BYTES + length) };
}
