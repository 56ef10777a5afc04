import { expect, test } from 'vitest';
import { type FaultResult, verdictOf } from './verdict.ts';

const inTime: FaultResult = { name: 'crash', priority: 'P0', seconds: 120, failures: [] };

test('only P0 alerts have a time limit', () => {
  expect(verdictOf([inTime, { ...inTime, priority: 'P1', seconds: 400 }], [])).toEqual({
    summary: { faults: 2, fired: 2, missed: 0, falseDuringUpgrade: 0, p0Seconds: 120 },
    failures: [],
  });
});

test('a missed alert, a late page and a false page are all reported', () => {
  const missed = { ...inTime, name: 'hang', seconds: undefined, failures: ['timed out'] };
  expect(verdictOf([inTime, missed, { ...inTime, seconds: 121 }], [{ alertname: 'SluiceAppDown' }])).toEqual({
    summary: { faults: 3, fired: 2, missed: 1, falseDuringUpgrade: 1, p0Seconds: 121 },
    failures: ['hang: timed out', expect.stringContaining('121 s'), expect.stringContaining('SluiceAppDown')],
  });
});

test('a figure that was not measured is not reported as zero', () => {
  expect(verdictOf([], undefined).summary).toMatchObject({ falseDuringUpgrade: null, p0Seconds: null });
});
