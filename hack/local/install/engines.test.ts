import { readFileSync } from 'node:fs';
import { satisfies } from 'semver';
import { expect, test } from 'vitest';
import repository from '../../../package.json' with { type: 'json' };

test('every locked package supports the pinned Node.js version', () => {
  const lock = JSON.parse(readFileSync(new URL('../../../package-lock.json', import.meta.url), 'utf8'));
  const packages = Object.entries<{ engines?: { node?: string } }>(lock.packages);
  const unsupported = packages.filter(
    ([, { engines }]) => !satisfies(repository.devDependencies.node, engines?.node ?? '*'),
  );
  expect(packages.length).toBeGreaterThan(100);
  expect(unsupported).toEqual([]);
});
