/**
 * Preloaded with `node --import`, so the operator bundle needs no changes. Replies to each message from the parent
 * process with this process's resource usage after a garbage collection.
 */

/** Resource usage of a process. */
export interface Holdings {
  readonly rssMb: number;
  readonly heapMb: number;
}

const MB = 2 ** 20;

function holdings(): Holdings {
  // Collect twice: the second collection frees what the first one finalized.
  globalThis.gc?.();
  globalThis.gc?.();
  const { rss, heapUsed } = process.memoryUsage();
  return { rssMb: rss / MB, heapMb: heapUsed / MB };
}

process.on('message', () => process.send?.(holdings()));
// Unreference the IPC channel, which would otherwise keep the process from exiting.
process.channel?.unref();
