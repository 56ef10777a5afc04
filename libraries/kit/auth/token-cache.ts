/** Limits of the cache of verified tokens. The byte limit applies first when tokens are large, such as those that list many groups. */
const MAX_CACHED_TOKENS = 10_000;
const MAX_CACHED_BYTES = 16 * 1024 * 1024;

/** A map from the full text of a token to the result of its verification. When it is full, the oldest entries are evicted. */
export class TokenCache<T> {
  private readonly entries = new Map<string, { readonly value: T; readonly bytes: number }>();
  private bytes = 0;

  get(token: string): T | undefined {
    return this.entries.get(token)?.value;
  }

  /**
   * Caches `value` for `token`. `bytes` is the length of the whole header that `token` was sliced from, because V8
   * keeps that whole string in memory.
   */
  set(token: string, value: T, bytes: number): void {
    this.delete(token);
    // Evict the oldest entries first. A Map iterates in insertion order.
    for (const oldest of this.entries.keys()) {
      if (this.entries.size < MAX_CACHED_TOKENS && this.bytes + bytes <= MAX_CACHED_BYTES) break;
      this.delete(oldest);
    }
    this.entries.set(token, { value, bytes });
    this.bytes += bytes;
  }

  delete(token: string): void {
    this.bytes -= this.entries.get(token)?.bytes ?? 0;
    this.entries.delete(token);
  }
}
