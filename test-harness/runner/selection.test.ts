import { expect, test } from 'vitest';
import { describeBlocked, describeLinuxTests, requiresEveryStage, selectStages } from './selection.ts';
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
These stages did not run: go-drain, go-log, go-app, github, integration, e2e. To enable them:
  - install Go
    Needed by: go-drain, go-log, go-app, github, integration, e2e
  - install Python
    Needed by: integration
  - install Docker
    Needed by: e2e`);
});

test('a host with every prerequisite runs every stage', () => {
  const all = stages('node', 'long');
  const selection = selectStages(all, { go: [], cluster: [] });
  expect(selection.runnable).toEqual(all);
  expect(describeBlocked(selection)).toEqual([]);
});

test('macOS leaves out the stages that run only on Linux', () => {
  expect(selectStages(stages('node', 'short'), {}, 'darwin').remedies).toEqual([
    '  - Linux is required, but this is darwin: use a virtual machine\n    Needed by: go-drain, go-log, seeded-bugs',
  ]);
});

test('Windows runs the portable checks with Node.js itself, and names WSL 2 for the other stages', () => {
  const { runnable, remedies } = selectStages(stages('node.exe', 'long'), onlyNode, 'win32');
  expect(names(runnable)).toEqual(['lint', 'types', 'page-types', 'imports', 'unused']);
  expect(runnable.filter(({ command }) => command[0] !== 'node.exe')).toEqual([]);
  expect(remedies).toEqual([
    expect.stringMatching(/WSL 2\n.* unit, standalone, /),
    '  - install Go\n    Needed by: github',
  ]);
});

test('the summary names the tests that need Linux', () => {
  expect(describeLinuxTests([])).toEqual([]);
  expect(describeLinuxTests(['reads /proc']).join('\n')).toContain('they need Linux:\n  - reads /proc');
});

test('the preflight checks micromamba for the drain-injection stage', () => {
  const { blocked } = selectStages(stages('node', 'long'), { micromamba: ['install micromamba'] });
  expect(names(blocked)).toEqual(['integration', 'k8s-1.30', 'drain-injection']);
});

test('a missing prerequisite fails the run in CI, and when a stage is named', () => {
  expect(['true', 'TRUE', '1'].map((CI) => requiresEveryStage({ CI }, false))).toEqual([true, true, true]);
  expect([undefined, '', 'false', '0'].filter((CI) => requiresEveryStage({ CI }, false))).toEqual([]);
  expect(requiresEveryStage({}, true)).toBe(true);
});
