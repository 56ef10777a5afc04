/**
 * Preloaded with `node --import`, so the operator bundle needs no changes. Replies to each message from the parent
 * process with this process's resource usage after a garbage collection.
 */

/** Resource usage of a process. Handles are the resources that keep Node from exiting: sockets, timers and servers. */
export interface Holdings {
  readonly rssMb: number;
  readonly heapMb: number;
  /** Memory used by buffers outside the heap. */
  readonly buffersMb: number;
  readonly sockets: number;
  readonly timers: number;
  readonly handles: number;
}

const MB = 2 ** 20;

function holdings(): Holdings {
  // Collect twice: the second collection frees what the first one finalized.
  globalThis.gc?.();
  globalThis.gc?.();
  const { rss, heapUsed, external, arrayBuffers } = process.memoryUsage();
  const resources = process.getActiveResourcesInfo();
  const count = (kind: RegExp): number => resources.filter((name) => kind.test(name)).length;
  return {
    rssMb: rss / MB,
    heapMb: heapUsed / MB,
    buffersMb: (external + arrayBuffers) / MB,
    sockets: count(/^(TCP|TLS)/),
    timers: count(/^(Timeout|Immediate)$/),
    handles: resources.length,
  };
}

process.on('message', () => process.send?.(holdings()));
// Unreference the IPC channel, which would otherwise keep the process from exiting.
process.channel?.unref();
