import type { VitestReport } from './vitest-report.ts';

export interface Count {
  readonly passed: number;
  readonly failed: number;
}

/** Counts a command as a single test that passes if the exit code is 0. */
export function countExit(exitCode: number | null): Count {
  return exitCode === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

/**
 * Counts a Vitest report. A test that did not run (skipped or todo) counts as failed. A run that has no tests, or that exits non-zero
 * without a failed test, counts as one failure.
 */
export function countVitest({ testResults }: VitestReport, exitCode: number | null): Count {
  const tests = testResults.flatMap(({ assertionResults }) => assertionResults);
  const passed = tests.filter(({ status }) => status === 'passed').length;
  const failed = tests.length - passed;
  const silentFailure = failed === 0 && (exitCode !== 0 || passed === 0);
  return { passed, failed: silentFailure ? 1 : failed };
}

/**
 * Counts top-level tests and subtests in the lines of `go test -json`. A skipped test counts as failed. A run that has
 * no tests, or that exits non-zero without a failed test, counts as one failure.
 */
export function countGo(lines: readonly string[], exitCode: number | null): Count {
  let passed = 0;
  let failed = 0;
  for (const line of lines) {
    if (!line.startsWith('{')) continue;
    const event = JSON.parse(line) as { Action?: string; Test?: string };
    if (event.Test === undefined) continue;
    if (event.Action === 'pass') passed++;
    if (event.Action === 'fail' || event.Action === 'skip') failed++;
  }
  return { passed, failed: failed === 0 && (exitCode !== 0 || passed === 0) ? 1 : failed };
}
