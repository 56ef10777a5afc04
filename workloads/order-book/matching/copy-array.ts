type NumberArray =
  Int32Array<ArrayBuffer> | Uint32Array<ArrayBuffer> | Float64Array<ArrayBuffer> | Uint8Array<ArrayBuffer>;

/**
 * Preserves the current content of a typed array for a snapshot. A snapshot is encoded in slices while commands keep
 * changing the state, so each `image` method passes its arrays through this function and keeps the results.
 *
 * The caller decides where the copies are allocated; see `log/snapshot-memory.ts`. Each copy must start at a multiple of
 * 8 bytes, so that `float64View` accepts it. If no command runs until the snapshot is written, the function may return
 * `array` itself.
 */
export type CopyArray = <T extends NumberArray>(array: T) => T;
