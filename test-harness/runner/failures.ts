import { basename } from 'node:path';
import type { VitestReport } from './vitest-report.ts';

/** Limits on the number and length of failures in the summary, so that the last lines of a log show what failed. */
const MAX_NAMED = 8;
const MAX_LENGTH = 600;

/** A line for each test of a vitest JSON report that did not pass, and for each file that could not be loaded. */
export function failuresOfVitest({ testResults }: VitestReport): string[] {
  return testResults.flatMap(({ name, message = '', status, assertionResults }) => {
    const file = basename(name);
    // A failing `beforeAll` skips the tests, and its error is the message of the file.
    const failed = assertionResults
      .filter((test) => test.status !== 'passed')
      .map((test) => `${file}: ${test.fullName}: ${gistOf(test.failureMessages?.[0] ?? (message || test.status))}`);
    return failed.length === 0 && status === 'failed' ? [`${file}: ${firstLine(message)}`] : failed;
  });
}

/** The names of the tests that failed, in the lines of `go test -json`. */
export function failuresOfGo(lines: readonly string[]): string[] {
  return lines
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as { Action?: string; Test?: string })
    .flatMap(({ Action, Test }) => (Test !== undefined && (Action === 'fail' || Action === 'skip') ? [Test] : []));
}

/** Returns the summary lines that list the failures, or no lines if there are none. */
export function describeFailures(failures: readonly string[]): string[] {
  const named = failures.slice(0, MAX_NAMED).map((failure) => `  ${failure.slice(0, MAX_LENGTH)}`);
  if (failures.length > MAX_NAMED) named.push(`  and ${failures.length - MAX_NAMED} more`);
  return named.length === 0 ? [] : ['', 'failed:', ...named];
}

const firstLine = (text: string): string => text.split('\n', 1)[0] ?? '';

/**
 * Returns the first line of a failure message, plus the fast-check seed, which is needed to reproduce a rare failure.
 */
function gistOf(message: string): string {
  const seed = /^\{ seed: (-?\d+)/m.exec(message)?.[1];
  return seed === undefined ? firstLine(message) : `${firstLine(message)} (seed ${seed})`;
}
