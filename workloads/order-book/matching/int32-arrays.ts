/** Returns a view that reads each pair of `words` as one float64. `words` must start at a multiple of 8 bytes. */
export function float64View(words: Int32Array<ArrayBuffer>): Float64Array<ArrayBuffer> {
  return new Float64Array(words.buffer, words.byteOffset, words.length >> 1);
}

/** Returns a new array of twice the length, which starts with the content of `words` and continues with zeros. */
export function doubleCapacity(words: Int32Array): Int32Array<ArrayBuffer> {
  const grown = new Int32Array(words.length * 2);
  grown.set(words);
  return grown;
}
