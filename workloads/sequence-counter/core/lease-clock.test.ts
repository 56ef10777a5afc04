import fc from 'fast-check';
import { expect, it } from 'vitest';
import { expiryOf, heldLease, stands } from './lease-clock.ts';

const sentAt = { monotonic: 0, wall: 0 };

it('is over before a challenger with a faster clock takes it, however long the machine was suspended', () => {
  fc.assert(
    fc.property(fc.integer({ min: 1_000, max: 60_000 }), fc.integer({ min: 0, max: 400 }), (leaseMs, suspendedMs) => {
      const wall = expiryOf(0, leaseMs) * 0.95;
      expect(stands(heldLease(sentAt, leaseMs), { monotonic: wall - suspendedMs, wall })).toBe(false);
    }),
    { examples: [[3_000, 240]] },
  );
});

it('stands while the clocks are near each other, and not when one was set', () => {
  const at = (wall: number): boolean => stands(heldLease(sentAt, 3_000), { monotonic: 1_000, wall });
  expect([700, 800, 1_200, 1_300].map(at)).toEqual([false, true, true, false]);
});
