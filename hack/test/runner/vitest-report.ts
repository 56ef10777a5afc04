import { LONG_TAG, type Tier } from '../tier.ts';

/** One test in the JSON report of Vitest. */
interface ReportedTest {
  readonly fullName: string;
  readonly status: string;
  readonly tags?: readonly string[];
  readonly failureMessages?: readonly string[] | null;
}

/** One test file in the JSON report of Vitest. */
interface ReportedFile {
  /** Absolute path of the test file. */
  readonly name: string;
  readonly status?: string;
  /** The error of a file that could not be loaded. */
  readonly message?: string;
  readonly assertionResults: readonly ReportedTest[];
}

export interface VitestReport {
  readonly testResults: readonly ReportedFile[];
}

/**
 * The report without the tests that are left out by design: those outside `tier`, and those with one of `excludedTags`.
 * Any other skipped test stays, and counts as failed.
 */
export function selectedTests(report: VitestReport, tier: Tier, excludedTags: readonly string[] = []): VitestReport {
  const excluded = tier === 'long' ? excludedTags : [LONG_TAG, ...excludedTags];
  const isLeftOut = ({ status, tags = [] }: ReportedTest): boolean =>
    status === 'skipped' && tags.some((tag) => excluded.includes(tag));
  const testResults = report.testResults.map((file) => ({
    ...file,
    assertionResults: file.assertionResults.filter((test) => !isLeftOut(test)),
  }));
  return { testResults };
}
