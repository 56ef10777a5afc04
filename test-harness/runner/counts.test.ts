import { expect, test } from 'vitest';
import { countExit, countGo, countVitest } from './counts.ts';
import { selectedTests, testsNeedingLinux } from './vitest-report.ts';

test('a stage without a report is counted by its exit code', () => {
  expect(countExit(0)).toEqual({ passed: 1, failed: 0 });
  expect(countExit(1)).toEqual({ passed: 0, failed: 1 });
  expect(countExit(null)).toEqual({ passed: 0, failed: 1 });
});

function reportOf(...tests: { status: string; tags?: string[] }[]) {
  const assertionResults = tests.map((test) => ({ fullName: 'a test', ...test }));
  return { testResults: [{ name: 'a.test.ts', assertionResults }] };
}

const passed = { status: 'passed' };
const failed = { status: 'failed' };
const skipped = { status: 'skipped' };

test('every Vitest result other than a pass counts as a failure', () => {
  expect(countVitest(reportOf(passed, passed), 0)).toEqual({ passed: 2, failed: 0 });
  expect(countVitest(reportOf(passed, failed, failed), 1)).toEqual({ passed: 1, failed: 2 });
});

test.each([
  ['a skipped test', reportOf(passed, skipped), 0, { passed: 1, failed: 1 }],
  ['no test at all', reportOf(), 0, { passed: 0, failed: 1 }],
  ['a file that did not load', reportOf(passed), 1, { passed: 1, failed: 1 }],
  ['an empty report', { testResults: [] }, 0, { passed: 0, failed: 1 }],
])('%s is a failure', (_name, report, exitCode, expected) => {
  expect(countVitest(report, exitCode)).toEqual(expected);
});

test('only the short tier may skip a test with the long tag', () => {
  const report = reportOf(passed, skipped, { ...skipped, tags: ['long'] }, { ...failed, tags: ['long'] });
  expect(countVitest(selectedTests(report, 'short'), 1)).toEqual({ passed: 1, failed: 2 });
  expect(countVitest(selectedTests(report, 'long'), 1)).toEqual({ passed: 1, failed: 3 });
});

test('a stage may skip only the tests with a tag that it excludes', () => {
  const tags = ['newer-kubernetes'];
  const report = reportOf(passed, skipped, { ...skipped, tags }, { ...failed, tags });
  expect(countVitest(selectedTests(report, 'long', tags), 1)).toEqual({ passed: 1, failed: 2 });
  expect(countVitest(selectedTests(report, 'long'), 1)).toEqual({ passed: 1, failed: 3 });
});

test('a test with the linux tag is left out and named on another system, and must run on Linux', () => {
  const report = reportOf(passed, { ...skipped, tags: ['linux'] });
  expect(countVitest(selectedTests(report, 'short', [], 'darwin'), 0)).toEqual({ passed: 1, failed: 0 });
  expect(testsNeedingLinux(report, 'darwin')).toEqual(['a test']);
  expect(countVitest(selectedTests(report, 'short', [], 'linux'), 0)).toEqual({ passed: 1, failed: 1 });
  expect(testsNeedingLinux(report, 'linux')).toEqual([]);
});

test('go test events are counted per test, and a compilation error is a failure', () => {
  const lines = [
    '{"Action":"run","Package":"p","Test":"TestA"}',
    '{"Action":"pass","Package":"p","Test":"TestA"}',
    '{"Action":"fail","Package":"p","Test":"TestB"}',
    '{"Action":"fail","Package":"p"}',
    'not json',
  ];
  expect(countGo(lines, 1)).toEqual({ passed: 1, failed: 1 });
  expect(countGo(['{"Action":"fail","Package":"p"}'], 1)).toEqual({ passed: 0, failed: 1 });
});
