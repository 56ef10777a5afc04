import type { Watchdog } from '../stall-timeout.ts';

/** One page of a listing. All names include the prefix that was listed. */
export interface ListPage {
  readonly objects: readonly { readonly name: string; readonly bytes: number }[];
  /** The names of the subdirectories, with the trailing "/". */
  readonly directories: readonly string[];
  /** The token of the next page. Empty or undefined on the last page. */
  readonly next: string | undefined;
}

/** Waits on the clock of the target. Rejects when `signal` is aborted. */
export type Pause = (ms: number, signal: AbortSignal) => Promise<void>;

/**
 * A bucket or container, accessed through its vendor's SDK. In an image, each implementation is a separate bundle that
 * is loaded on first use. It must therefore import only types from Sluice, or it would get its own copy of classes
 * such as CodedError.
 */
export interface ObjectStore {
  /** Obtains an access token unless a valid one is cached, so that a failure to get one can be reported as such. */
  authenticate(signal: AbortSignal): Promise<void>;
  list(prefix: string, token: string | undefined, signal: AbortSignal): Promise<ListPage>;
  /** Resolves to undefined if the object does not exist, and rejects if the bucket does not. */
  read(name: string, watchdog: Watchdog): Promise<Uint8Array | undefined>;
  /** Uploads an object with a checksum. With `ifAbsent`, resolves to false if it exists. */
  write(name: string, content: Uint8Array, ifAbsent: boolean, signal: AbortSignal): Promise<boolean>;
  /** Whether `write` may have failed because the object exists and a retention policy or a hold protects it. */
  mayBeImmutable(error: unknown): boolean;
  /** Succeeds if the object does not exist. */
  remove(name: string, signal: AbortSignal): Promise<void>;
}
