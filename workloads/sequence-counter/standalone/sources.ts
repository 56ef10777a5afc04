import { randomBytes, randomUUID } from 'node:crypto';
import { systemClock as clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { CounterConfig } from '../core/record.ts';
import { createPostgresRegister } from '../gapless/postgres-register.ts';
import { createGaplessSource } from '../gapless-source.ts';
import type { Ledger } from '../ledger/ledger.ts';
import { STANDALONE_TABLE } from '../ledger/postgres-ledger.ts';
import type { NumberSource, SourceTelemetry } from '../number-source.ts';
import { createSharedSource } from '../shared-source.ts';
import { findOutdated } from './definitions.ts';
import { GuardedAllocator } from './guarded-allocator.ts';
import type { GuardedLedger } from './guarded-ledger.ts';
import { guardRegister } from './guarded-register.ts';

interface SourceOptions {
  readonly log: Logger;
  readonly counters: readonly CounterConfig[];
  readonly ledger: GuardedLedger;
}

/** Block size limits. Each reservation in a file ledger costs an fsync, which allows at most a few dozen per second. */
const pool = { horizonSeconds: 10, smallestBlock: 100, largestBlock: 100_000 };

/** Issues numbers from reserved blocks. */
export function blockSource({ log, counters, ledger }: SourceOptions, telemetry: SourceTelemetry): NumberSource {
  const identity = { pod: 'embedded', podUid: randomUUID(), processNonce: randomBytes(4).toString('hex') };
  const allocator = new GuardedAllocator(
    { ordering: 'Unique', identity, counters, leaseMs: 0, pool, newNonce: randomUUID },
    ledger,
  );
  const checked: Ledger = {
    read: async (signal) => {
      const snapshot = await ledger.read(signal);
      const outdated = snapshot && ledger.stopReason === undefined && findOutdated(snapshot.record, counters);
      if (!outdated) return snapshot;
      throw new Error(
        `Another process has changed the cycle of counter ${outdated}. Restart this one with its manifest.`,
      );
    },
    readFloor: () => ledger.readFloor(),
    write: (record, over, signal) => ledger.write(record, over, signal),
    close: () => ledger.close(),
  };
  return createSharedSource({ clock, log, allocator, ledger: checked, storeTimeoutMs: 5_000 }, telemetry);
}

/** Records each number in PostgreSQL. */
export function gaplessSource(
  { log, counters, ledger }: SourceOptions,
  { url, name }: { readonly url: string; readonly name: string },
  telemetry: SourceTelemetry,
): NumberSource {
  const register = guardRegister(
    createPostgresRegister({ url: async () => url, table: STANDALONE_TABLE, name, counters, log }),
    ledger,
  );
  // The guard takes the place of the marks that replicas keep in their Leases.
  const withoutLeases = { readFloor: () => ledger.readFloor(), witness: { write: async () => undefined } };
  return createGaplessSource({ clock, log, counters, register, ...withoutLeases }, telemetry);
}
