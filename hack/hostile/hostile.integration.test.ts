import { expect, test } from 'vitest';
import { byTier } from '../test/tier.ts';
import { runServerCases } from './run.ts';
import { serverCases } from './server-cases.ts';

// The short form: `make hostile` has 1,000 foreign ConfigMaps, and the ports of all programs as well.

test('whatever a user with ordinary rights makes, the operator lives, works on, and writes to nothing of others', async () => {
  const all = serverCases({ foreign: 60 });
  // The short tier keeps one malformed object and one name conflict. operator/security tests the access rules in both tiers.
  const sample = all.filter(({ name }) => /levels deep|named like a ConfigMap|foreign ConfigMaps/.test(name));
  const { operatorPeakMB, cases, ...result } = await runServerCases(byTier({ short: sample, long: all }), () => {});
  expect(result).toEqual({ operatorRestarts: 0, foreignObjectsChanged: 0, failures: [] });
  expect(cases).toBeGreaterThanOrEqual(byTier({ short: 3, long: 18 }));
  expect(operatorPeakMB).toBeLessThan(512);
}, 400_000);
