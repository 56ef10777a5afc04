import type { CommandLog } from '../../workloads/order-book/log/command-log.ts';

/** A log that stores nothing and commits every batch immediately, for running an order book without I/O. */
export const instantLog: CommandLog = {
  epoch: 1,
  depth: 1,
  failure: undefined,
  propose: (batch) => queueMicrotask(() => batch.committed()),
};
