import { expect, test } from 'vitest';
import { describeFailures, failuresOfGo, failuresOfVitest } from './failures.ts';

test('lists every test that did not pass, with the first line of its error', () => {
  const report = {
    testResults: [
      {
        name: '/somewhere/hack/a.test.ts',
        status: 'failed',
        assertionResults: [
          { fullName: 'a counter counts', status: 'passed', failureMessages: [] },
          { fullName: 'a counter stops', status: 'failed', failureMessages: ['Error: it went on\n    at a.test.ts:3'] },
          { fullName: 'a law', status: 'failed', failureMessages: ['Error: Property failed\n{ seed: -7, path: "3" }'] },
          { fullName: 'a counter waits', status: 'skipped', failureMessages: null },
        ],
      },
      { name: '/somewhere/hack/b.test.ts', status: 'failed', message: 'SyntaxError: no\nmore', assertionResults: [] },
      { name: '/somewhere/hack/c.test.ts', status: 'passed', message: '', assertionResults: [] },
    ],
  };
  expect(failuresOfVitest(report)).toEqual([
    'a.test.ts: a counter stops: Error: it went on',
    'a.test.ts: a law: Error: Property failed (seed -7)',
    'a.test.ts: a counter waits: skipped',
    'b.test.ts: SyntaxError: no',
  ]);
  expect(failuresOfVitest({ testResults: [] })).toEqual([]);
});

test('names the error of a hook for the tests that it skipped', () => {
  const assertionResults = [{ fullName: 'counts', status: 'skipped' }];
  const testResults = [{ name: '/a.test.ts', status: 'failed', message: 'no server', assertionResults }];
  expect(failuresOfVitest({ testResults })).toEqual(['a.test.ts: counts: no server']);
});

test('lists failed Go tests', () => {
  const lines = ['{"Action":"fail","Test":"TestB"}', '{"Action":"pass","Test":"TestA"}', '{"Action":"fail"}', 'text'];
  expect(failuresOfGo(lines)).toEqual(['TestB']);
});

test('the summary lists the first failures and counts the rest', () => {
  expect(describeFailures([])).toEqual([]);
  const said = describeFailures(Array.from({ length: 10 }, (_, index) => `${index}${'x'.repeat(1000)}`));
  expect(said).toHaveLength(11);
  expect(said.at(-1)).toBe('  and 2 more');
  expect(Math.max(...said.map((line) => line.length))).toBeLessThan(610);
});
