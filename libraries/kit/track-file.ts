import { statSync } from 'node:fs';

/**
 * Returns a function that reports whether `path` still leads to the same file as it does now. The caller must hold the
 * file open, so that its inode is not reused. A file that has become inaccessible counts as gone. The file is never
 * opened here, because closing it would release the POSIX locks that this process holds on it.
 */
export function trackFile(path: string): () => boolean {
  const identity = identityOf(path);
  return () => identity !== undefined && identityOf(path) === identity;
}

function identityOf(path: string): string | undefined {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch {
    return undefined;
  }
}
