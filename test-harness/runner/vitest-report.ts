import { LINUX_TAG, LONG_TAG, type Tier } from '../tier.ts';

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

/** The names of the tests that were skipped because they need Linux. On Linux there are none: such a skip is a failure. */
export function testsNeedingLinux({ testResults }: VitestReport, platform: NodeJS.Platform): string[] {
  if (platform === 'linux') return [];
  return testResults
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ status, tags = [] }) => status === 'skipped' && tags.includes(LINUX_TAG))
    .map(({ fullName }) => fullName);
}

/**
 * The report without the tests that are left out by design: those outside `tier`, those with one of `excludedTags`,
 * and those that need Linux if `platform` is another system. Any other skipped test stays, and counts as failed.
 */
export function selectedTests(
  report: VitestReport,
  tier: Tier,
  excludedTags: readonly string[] = [],
  platform: NodeJS.Platform = process.platform,
): VitestReport {
  const excluded = [...excludedTags];
  if (tier === 'short') excluded.push(LONG_TAG);
  if (platform !== 'linux') excluded.push(LINUX_TAG);
  const isLeftOut = ({ status, tags = [] }: ReportedTest): boolean =>
    status === 'skipped' && tags.some((tag) => excluded.includes(tag));
  const testResults = report.testResults.map((file) => ({
    ...file,
    assertionResults: file.assertionResults.filter((test) => !isLeftOut(test)),
  }));
  return { testResults };
}
