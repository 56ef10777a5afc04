import { expect, test } from 'vitest';
import { byTier } from '../../../../test-harness/tier.ts';
import { noViolations, UpgradeRecord } from './ledger.ts';
import { simulate } from './simulation.ts';

test('random fleets are upgraded without breaking a rule, through halts, pauses and operator restarts', async () => {
  const outcomes = [];
  for (let seed = 1; seed <= byTier({ short: 3, long: 10 }); seed++) outcomes.push(await simulate(seed, 40));
  for (const { violations } of outcomes) expect(violations).toEqual(noViolations());
  for (const event of ['halts', 'pauses', 'restarts'] as const) {
    expect(
      outcomes.some((outcome) => outcome[event] > 0),
      event,
    ).toBe(true);
  }
});

test('the ledger counts every kind of violation', () => {
  const member = (name: string, rest = {}) =>
    ({
      kind: 'OrderBook',
      namespace: 'a',
      name,
      policy: 'fleet',
      windows: undefined,
      rolloutMs: 1_000,
      ...rest,
    }) as const;
  const windows = [{ days: [], startTime: '02:00', durationSeconds: 300, timeZone: 'UTC' }];
  const [broken, closed, pinned] = [
    member('broken', { rolloutMs: Number.POSITIVE_INFINITY }),
    member('closed', { windows }),
    member('pinned', { policy: 'never' }),
  ];
  const ledger = new UpgradeRecord([broken, closed, pinned, member('forgotten')]);
  const spec = { waves: [1, 100], maxConcurrent: 2, soakSeconds: 600, paused: false };
  const noon = Date.parse('2027-01-01T12:00:00Z');
  ledger.recordUpgrade(broken, { spec } as never, noon);
  ledger.recordUpgrade(closed, { spec } as never, noon);
  ledger.recordUpgrade(pinned, { spec: { ...spec, paused: true }, status: { failure: {} } } as never, noon);
  ledger.recordHalt(closed);
  expect(ledger.close()).toEqual(Object.fromEntries(Object.keys(noViolations()).map((rule) => [rule, 1])));
});
