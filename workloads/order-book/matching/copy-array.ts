type Numbers = Int32Array<ArrayBuffer> | Uint32Array<ArrayBuffer> | Float64Array<ArrayBuffer> | Uint8Array<ArrayBuffer>;

/**
 * Returns the array that an image of the state holds in place of `array`: a copy that starts at a multiple of 8 bytes,
 * or `array` itself if the state does not change while the image is in use.
 */
export type CopyArray = <Array extends Numbers>(array: Array) => Array;

/** Returns a float64 view of `words`, which may be a part of a larger buffer. */
export function doublesOf(words: Int32Array<ArrayBuffer>): Float64Array<ArrayBuffer> {
  return new Float64Array(words.buffer, words.byteOffset, words.length >> 1);
}

/** Returns a copy of the array with twice the length. */
export function doubled(from: Int32Array): Int32Array<ArrayBuffer> {
  const to = new Int32Array(from.length * 2);
  to.set(from);
  return to;
}
