import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { TestUserConfig } from 'vitest/config';
import { parse } from 'yaml';
import config from '../../vitest.config.ts';
import { STANDALONE_TESTS } from '../standalone-tests.ts';
import { parseTier } from '../tier.ts';
import { sources, stages, withApiServer } from './stages.ts';

const long = stages('node', 'long');
const projects = ((config.test?.projects ?? []) as { test: TestUserConfig }[]).map((project) => project.test);

const nightly = parse(readFileSync(new URL('../../.github/workflows/nightly.yml', import.meta.url), 'utf8')).jobs[
  'test-long'
];

test('the nightly workflow installs micromamba for drain-injection, and for every other stage that needs it', () => {
  const step = nightly.steps.find(({ run = '' }) => run.includes('micromamba'));
  const needing = long.filter(({ needs }) => needs?.includes('micromamba'));
  expect(step.if).toBe(needing.map(({ name }) => `matrix.stages == '${name}'`).join(' || '));
  expect(step.if).toContain('drain-injection');
});

test('every standalone test exists', () => {
  expect(globSync([...STANDALONE_TESTS], { cwd: new URL('../../', import.meta.url) }).sort()).toEqual(
    STANDALONE_TESTS.toSorted(),
  );
});

test('every test file belongs to exactly one Vitest project', () => {
  const cwd = new URL('../../', import.meta.url);
  const selected = projects.flatMap(({ include = [], exclude = [] }) => globSync(include, { cwd, exclude }));
  const all = globSync(`{${sources}}/**/*.test.ts`, { cwd, exclude: ['**/node_modules/**'] });
  expect(selected.toSorted()).toEqual(all.toSorted());
});

test('only projects with the same worker limit share a group, so that make coverage can run several', () => {
  const groups = Map.groupBy(projects, ({ sequence }) => sequence?.groupOrder ?? 0);
  const shared = [...groups.values()].filter((group) => group.length > 1);
  expect(shared.map((group) => group.map(({ name }) => name))).toEqual([['standalone', 'integration']]);
});

test('the nightly workflow runs every slow stage of the long tier exactly once', () => {
  const scheduled = nightly.strategy.matrix.stages.flatMap((job: string) => job.split(','));
  const slow = long.filter(({ quick }) => quick !== true).map(({ name }) => name);
  expect(scheduled.toSorted()).toEqual(slow.toSorted());
});

test('a misspelled tier is an error, not a silent short run', () => {
  expect([undefined, '', 'short', 'long'].map(parseTier)).toEqual(['short', 'short', 'short', 'long']);
  expect(() => parseTier('Long')).toThrow('Unknown test tier "Long"');
});

test('the version matrix includes every integration test that names the API server', () => {
  const root = new URL('../../', import.meta.url);
  const patterns = sources.map((folder) => `${folder}/**/*.integration.test.ts`);
  const users = globSync(patterns, { cwd: root, exclude: ['**/node_modules'] }).filter((path) =>
    /inject\('kubeconfig'\)|startControlPlane/.test(readFileSync(new URL(path, root), 'utf8')),
  );
  expect(users.length).toBeGreaterThan(40);
  expect(users.filter((path) => !withApiServer.some((part) => path.includes(part)))).toEqual([]);
});
