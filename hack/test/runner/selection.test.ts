import { expect, test } from 'vitest';
import { describeBlocked, requiresEveryStage, selectStages } from './selection.ts';
import { stages } from './stages.ts';

const names = (some: readonly { name: string }[]) => some.map(({ name }) => name);
const onlyNode = { go: ['install Go'], servers: ['install Python'], cluster: ['install Docker'] };

test('make test with only Node.js runs the unit tests and the real order book and counter', () => {
  const { runnable } = selectStages(stages('node', 'short'), onlyNode);
  expect(names(runnable)).toEqual(expect.arrayContaining(['lint', 'types', 'unit', 'standalone']));
  expect(runnable.filter(({ needs }) => needs !== undefined)).toEqual([]);
});

test('the summary names the stages that did not run, and each remedy once', () => {
  expect(describeBlocked(selectStages(stages('node', 'short'), onlyNode)).join('\n')).toBe(`
These stages did not run: go-drain, go-log, go-app, github, integration, seeded-bugs, e2e. To enable them:
  - install Go
    Needed by: go-drain, go-log, go-app, github, integration, seeded-bugs, e2e
  - install Python
    Needed by: integration, seeded-bugs
  - install Docker
    Needed by: e2e`);
});

test('a host with every prerequisite runs every stage', () => {
  const all = stages('node', 'long');
  const selection = selectStages(all, { go: [], cluster: [] });
  expect(selection.runnable).toEqual(all);
  expect(describeBlocked(selection)).toEqual([]);
});

test('the preflight checks micromamba for the drain-injection stage', () => {
  const { blocked } = selectStages(stages('node', 'long'), { micromamba: ['install micromamba'] });
  expect(names(blocked)).toEqual(['k8s-1.30', 'drain-injection']);
});

test('a missing prerequisite fails the run in CI, and when a stage is named', () => {
  expect(['true', 'TRUE', '1'].map((CI) => requiresEveryStage({ CI }, false))).toEqual([true, true, true]);
  expect([undefined, '', 'false', '0'].filter((CI) => requiresEveryStage({ CI }, false))).toEqual([]);
  expect(requiresEveryStage({}, true)).toBe(true);
});
