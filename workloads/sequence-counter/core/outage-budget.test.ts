import { expect, test } from 'vitest';
import { Allocator } from './allocator.ts';
import type { Instant } from './lease-clock.ts';
import { limitsForOutage } from './pool.ts';
import { emptyRecord } from './record.ts';

const BUDGET_SECONDS = 600;
const TICK_MS = 100;
const counters = [{ name: 'default', start: 1n, step: 1n }];

test.each([0.2, 1, 2.5, 10, 1_000, 10_000])(
  'at %d numbers per second, the reserved numbers cover the outage budget after ten seconds',
  (rate) => {
    const allocator = new Allocator({
      ordering: 'Unique',
      identity: { pod: 'a', podUid: 'a', processNonce: '1' },
      counters,
      leaseMs: 0,
      pool: limitsForOutage(BUDGET_SECONDS),
      newNonce: () => crypto.randomUUID(),
    });
    let record = emptyRecord(counters, 0);
    /** Drives the allocator against a store that responds instantly. Returns the time at which it must run again. */
    const drive = (now: Instant): number => {
      const action = allocator.next(now);
      if (action.kind === 'wait') return action.until;
      if (action.kind === 'read') allocator.readDone({ record, version: '1', id: 'ledger' }, undefined, now);
      else if (action.kind === 'claim') allocator.claimDone(action.claim, new Map(), now);
      else {
        record = action.record;
        allocator.writeDone('1', now);
      }
      return drive(now);
    };
    drive({ monotonic: 0, wall: 0 });
    const tickMs = Math.max(TICK_MS, 1_000 / rate);
    const count = (rate * tickMs) / 1_000;
    allocator.want('default', count);
    const secondsReserved: number[] = [];
    for (let ms = 0, dueMs = 0; ms < 3_600_000; ms += tickMs) {
      const now = { monotonic: ms, wall: ms };
      const taken = allocator.take('default', count, now);
      if (ms > 10_000) secondsReserved.push((allocator.view(now).reservedNumbers.get('default') ?? 0) / rate);
      if (taken.kind !== 'taken' || taken.low || ms >= dueMs) dueMs = drive(now);
    }
    expect(Math.min(...secondsReserved)).toBeGreaterThanOrEqual(BUDGET_SECONDS);
    // Limit the reserved numbers, because they become a gap if the process crashes.
    expect(Math.max(...secondsReserved)).toBeLessThan((rate < 1 ? 5 : 4) * BUDGET_SECONDS);
  },
);
