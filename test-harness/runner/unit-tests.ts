import { relative, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { createVitest, type TestModule, type TestSpecification } from 'vitest/node';
import { LINUX_TAG } from '../tier.ts';
import type { Count } from './counts.ts';
import { root } from './run-stage.ts';

interface UnitTests extends Count {
  /** The number of unit test files among the requested files. */
  readonly files: number;
  /** The number of requested unit test files that had not finished at the deadline. */
  readonly left: number;
}

/** A sequencer that keeps the given order. Vitest's default sequencer starts with the longest files. */
class AsGiven {
  sort(files: TestSpecification[]): TestSpecification[] {
    return files;
  }
  shard(files: TestSpecification[]): TestSpecification[] {
    return files;
  }
}

/** Runs the unit tests among `files` in order and prints failures. `until` is a `performance.now()` deadline. */
export async function runUnitTests(files: readonly string[], until: number): Promise<UnitTests> {
  const silent = new PassThrough().resume();
  const vitest = await createVitest(
    'test',
    {
      root,
      watch: false,
      project: ['unit'],
      reporters: [{ onTestModuleEnd: printFailures }],
      sequence: { sequencer: AsGiven },
    },
    {},
    { stdout: silent as never, stderr: silent as never },
  );
  const unit = vitest.getProjectByName('unit');
  const specifications = files
    .map((file) => resolve(root, file))
    .filter((file) => unit.matchesTestGlob(file))
    .map((file) => unit.createSpecification(file));
  if (specifications.length > 0) {
    const run = vitest.runTestSpecifications(specifications);
    await Promise.race([run, pause(until - performance.now(), undefined, { ref: false })]);
  }
  const ended = vitest.state.getTestModules().filter((module) => ['passed', 'failed'].includes(module.state()));
  const tests = ended
    .flatMap((module) => [...module.children.allTests()])
    .filter(({ tags }) => process.platform === 'linux' || !tags.includes(LINUX_TAG));
  const passed = tests.filter((test) => test.result().state === 'passed').length;
  const broken = ended.filter((module) => module.errors().length > 0).length;
  return {
    passed,
    failed: tests.length - passed + broken,
    files: specifications.length,
    left: specifications.length - ended.length,
  };
}

function printFailures(module: TestModule): void {
  const file = relative(root, module.moduleId);
  for (const error of module.errors()) console.log(`\n${file}\n${error.stack ?? error.message}`);
  for (const test of module.children.allTests('failed')) {
    const errors = test.result().errors ?? [];
    for (const error of errors)
      console.log(`\n${file} > ${test.fullName}\n${error.stack ?? error.message}\n${error.diff ?? ''}`);
  }
}
