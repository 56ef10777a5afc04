import { expect, test } from 'vitest';
import { isOpen } from './wall-clock.ts';

test.each([
  ['a skipped time moves forward by the size of the change', '02:15', '2027-10-02T16:15Z', '2027-10-02T16:00Z'],
  ['the first time after the change does not move', '03:00', '2027-10-02T16:00Z', '2027-10-02T17:00Z'],
  ['a repeated time counts once', '02:15', '2027-04-03T15:15Z', '2027-04-03T16:15Z'],
])('%s', (_, startTime, open, closed) => {
  const window = { days: ['Sun' as const], startTime, durationSeconds: 300, timeZone: 'Australia/Sydney' };
  expect([isOpen(window, Date.parse(open)), isOpen(window, Date.parse(closed))]).toEqual([true, false]);
});
