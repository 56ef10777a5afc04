import { availableParallelism } from 'node:os';
import { relative, resolve } from 'node:path';
import { createVitest, type TestCase, type TestModule, type TestSpecification } from 'vitest/node';
import { TAGS, TIER_VARIABLE } from '../tier.ts';
import { plant } from './plant.ts';
import type { SeededBug } from './seeded-bug.ts';

const root = resolve(import.meta.dirname, '../..');
const BASELINE = 'without a bug';
/** A failed test may leave open a resource that its hook waits for. */
const HOOK_TIMEOUT_MS = 10_000;

export interface BugResult {
  readonly bug: SeededBug;
  /** Why the bug was not caught. Undefined if the test passes without the bug and fails an assertion with it. */
  readonly problem: string | undefined;
}

/**
 * Runs each bug's test without any bug and then with that bug. `runningTests` is kept up to date with the names of the
 * running tests, because a bug may make its test hang. `skipBaseline` skips the run without bugs when the tests are known
 * to pass.
 */
export async function checkBugs(
  bugs: readonly SeededBug[],
  runningTests: Set<string>,
  skipBaseline: boolean,
): Promise<BugResult[]> {
  if (bugs.length === 0) return [];
  const planted = bugs.map((bug) => ({ bug, ...plant(bug.file, bug.edits) }));
  const project = (name: string) => {
    const setupFiles = [resolve(import.meta.dirname, 'same-examples.ts')];
    // Use the long tier, because a bug may be caught only by the full version of its test.
    const env = { [TIER_VARIABLE]: 'long' };
    return { name, root, include: [], testTimeout: 120_000, hookTimeout: HOOK_TIMEOUT_MS, setupFiles, env, tags: TAGS };
  };
  const vitest = await createVitest({
    root,
    config: false,
    watch: false,
    // A bug may cause an infinite loop. Threads exit with this process, whereas child processes would keep running.
    pool: 'threads',
    maxWorkers: availableParallelism(),
    reporters: [
      {
        onTestCaseReady: (test) => void runningTests.add(nameOf(test)),
        onTestCaseResult: (test) => void runningTests.delete(nameOf(test)),
      },
    ],
    projects: [
      { test: project(BASELINE) },
      ...planted.map(({ bug, plugin }) => ({ plugins: [plugin], test: project(bug.name) })),
    ],
  });
  const testsOf = (name: string, those: readonly SeededBug[]): TestSpecification[] =>
    [...Map.groupBy(those, ({ caughtBy }) => caughtBy.file)].map(([file, ofFile]) =>
      vitest
        .getProjectByName(name)
        .createSpecification(resolve(root, file), { testNames: ofFile.map(({ caughtBy }) => caughtBy.test) }),
    );
  try {
    const { testModules } = await vitest.runTestSpecifications([
      ...(skipBaseline ? [] : testsOf(BASELINE, bugs)),
      ...bugs.flatMap((bug) => testsOf(bug.name, [bug])),
    ]);
    return planted.map(({ bug, isLoaded }) => {
      const without = skipBaseline ? 'passed' : outcomeOf(testModules, BASELINE, bug.caughtBy);
      if (without !== 'passed') return { bug, problem: `without the bug: ${without}` };
      const outcome = outcomeOf(testModules, bug.name, bug.caughtBy);
      if (outcome === 'failed by an assertion') return { bug, problem: undefined };
      return { bug, problem: isLoaded() ? outcome : `${bug.file} is not loaded by the test` };
    });
  } finally {
    await vitest.close();
  }
}

function nameOf({ project, fullName }: TestCase): string {
  return `${project.name}: ${fullName}`;
}

/** Returns the outcome of one test: `passed`, `failed by an assertion`, or a description of any other result. */
function outcomeOf(modules: readonly TestModule[], project: string, { file, test }: SeededBug['caughtBy']): string {
  const module = modules.find((one) => one.project.name === project && relative(root, one.moduleId) === file);
  if (module === undefined) return `the test file ${file} did not run`;
  const [broken] = module.errors();
  if (broken !== undefined) return `${file} cannot be loaded: ${broken.message}`;
  const found = [...module.children.allTests()].find(({ fullName }) => fullName === test);
  const result = found?.result();
  if (result?.state !== 'failed') return result?.state ?? `${file} has no test named "${test}"`;
  const [error] = result.errors;
  return isAssertion(error) ? 'failed by an assertion' : `failed by ${error?.name}: ${error?.message}`;
}

/** Also checks the cause, because a failed property test wraps the assertion error. */
function isAssertion(error: { name?: string; cause?: unknown } | undefined): boolean {
  if (error === undefined || error === null) return false;
  return error.name === 'AssertionError' || isAssertion(error.cause as typeof error);
}
