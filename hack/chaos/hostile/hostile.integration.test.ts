import { expect, test } from 'vitest';
import { byTier } from '../../test/tier.ts';
import { runServerCases } from './run.ts';
import { serverCases } from './server-cases.ts';

// This is a reduced run. `make hostile` creates 1,000 foreign ConfigMaps and also tests the ports of all programs.

test('the operator keeps reconciling and modifies no foreign object, whatever an unprivileged user creates', async () => {
  const all = serverCases({ foreign: 60 });
  // The short tier keeps one malformed object and one name conflict. operator/security tests the access rules in both tiers.
  const sample = all.filter(({ name }) => /levels deep|named like a ConfigMap|foreign ConfigMaps/.test(name));
  const { operatorPeakMB, cases, ...result } = await runServerCases(byTier({ short: sample, long: all }), () => {});
  expect(result).toEqual({ operatorRestarts: 0, foreignObjectsChanged: 0, failures: [] });
  expect(cases).toBeGreaterThanOrEqual(byTier({ short: 3, long: 18 }));
  expect(operatorPeakMB).toBeLessThan(512);
}, 400_000);
