const TWO_32 = 2 ** 32;

/**
 * Appends numbers and strings to a growable buffer, in the binary encoding shared by journal payloads and snapshots.
 */
export class ByteWriter {
  private content: Buffer;
  private view: DataView;
  private length = 0;
  private readonly Memory: typeof ArrayBuffer | typeof SharedArrayBuffer;

  /**
   * `capacity` is a size, or a buffer to overwrite. Pass SharedArrayBuffer as `Memory` to let another thread read the
   * written bytes without copying them.
   */
  constructor(
    capacity: number | ArrayBuffer = 4_096,
    Memory: typeof ArrayBuffer | typeof SharedArrayBuffer = ArrayBuffer,
  ) {
    this.Memory = Memory;
    this.content = Buffer.from(typeof capacity === 'number' ? new Memory(capacity) : capacity);
    this.view = new DataView(this.content.buffer);
  }

  /** Bytes written since the last `take`. */
  get size(): number {
    return this.length;
  }

  u8(value: number): void {
    const at = this.reserve(1);
    this.view.setUint8(at, value);
  }

  u16(value: number): void {
    const at = this.reserve(2);
    this.view.setUint16(at, value, true);
  }

  u32(value: number): void {
    const at = this.reserve(4);
    this.view.setUint32(at, value, true);
  }

  /** Replaces a value that `u32` wrote at offset `at`, such as a count that was not known then. */
  overwriteU32(at: number, value: number): void {
    this.view.setUint32(at, value, true);
  }

  /** Writes an integer in [0, 2^53). */
  u53(value: number): void {
    // Write two 32-bit halves, because creating a BigInt per number would dominate the cost of encoding.
    const at = this.reserve(8);
    this.view.setUint32(at, value, true);
    this.view.setUint32(at + 4, Math.floor(value / TWO_32), true);
  }

  u64(value: bigint): void {
    const at = this.reserve(8);
    this.view.setBigUint64(at, value, true);
  }

  /** Writes a non-negative integer of any size: the number of its 64-bit words, and then the words from the lowest. */
  wide(value: bigint): void {
    const countAt = this.reserve(1);
    for (let rest = value; rest > 0n; rest >>= 64n) this.u64(rest);
    this.view.setUint8(countAt, (this.length - countAt - 1) / 8);
  }

  /** Writes a length-prefixed string of at most 65,535 bytes of UTF-8. */
  text(value: string): void {
    const length = Buffer.byteLength(value);
    this.u16(length);
    const at = this.reserve(length);
    this.content.write(value, at, 'utf8');
  }

  bytes(value: Uint8Array): void {
    const at = this.reserve(value.length);
    this.content.set(value, at);
  }

  /** Reserves `count` bytes and returns a view of them. The caller must fill the view before the next write. */
  room(count: number): Uint8Array {
    const at = this.reserve(count);
    return this.content.subarray(at, at + count);
  }

  /** Returns a copy of the written bytes and resets the writer. */
  take(): Uint8Array {
    const taken = new Uint8Array(this.written());
    this.length = 0;
    return taken;
  }

  /** Returns a view of the written bytes without copying them. */
  written(): Uint8Array {
    return new Uint8Array(this.content.buffer, 0, this.length);
  }

  /** Discards everything written after the first `size` bytes. */
  rewind(size = 0): void {
    this.length = size;
  }

  /**
   * Reserves `count` bytes and returns their offset. It may replace `content` and `view`, so call it before accessing
   * either.
   */
  private reserve(count: number): number {
    const at = this.length;
    this.length += count;
    if (this.length > this.content.length) {
      const grown = Buffer.from(new this.Memory(Math.max(this.length, this.content.length * 2)));
      grown.set(this.content);
      this.content = grown;
      this.view = new DataView(grown.buffer);
    }
    return at;
  }
}

/**
 * Decodes the output of a ByteWriter. Reading past the end throws RangeError. Checksums are verified earlier, so that
 * indicates a bug and not corruption.
 */
export class ByteReader {
  private readonly content: Buffer;
  private readonly view: DataView;
  private at = 0;

  constructor(bytes: Uint8Array) {
    this.content = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The number of unread bytes. */
  get left(): number {
    return this.content.length - this.at;
  }

  get done(): boolean {
    return this.at === this.content.length;
  }

  u8(): number {
    return this.view.getUint8(this.advance(1));
  }

  u16(): number {
    return this.view.getUint16(this.advance(2), true);
  }

  u32(): number {
    return this.view.getUint32(this.advance(4), true);
  }

  u53(): number {
    const at = this.advance(8);
    return this.view.getUint32(at, true) + this.view.getUint32(at + 4, true) * TWO_32;
  }

  u64(): bigint {
    return this.view.getBigUint64(this.advance(8), true);
  }

  wide(): bigint {
    const count = this.u8();
    let value = 0n;
    for (let word = 0; word < count; word++) value |= this.u64() << BigInt(64 * word);
    return value;
  }

  text(): string {
    const length = this.u16();
    const from = this.advance(length);
    if (this.at > this.content.length)
      throw new RangeError('cannot decode a string: it extends past the end of the buffer');
    return this.content.toString('utf8', from, from + length);
  }

  /** Returns the next byte without consuming it. */
  next(): number {
    return this.view.getUint8(this.at);
  }

  bytes(length: number): Uint8Array {
    const from = this.advance(length);
    if (this.at > this.content.length)
      throw new RangeError('cannot decode a byte array: it extends past the end of the buffer');
    return this.content.subarray(from, from + length);
  }

  private advance(count: number): number {
    const at = this.at;
    this.at += count;
    return at;
  }
}
