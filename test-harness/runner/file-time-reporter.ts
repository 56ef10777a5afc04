import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';
import type { FileTime } from './slowest.ts';

/** The environment variable that names the file to write. */
export const TIMES_VARIABLE = 'SLUICE_FILE_TIMES';

/**
 * Writes the time of each test file, including its imports and hooks. The JSON report of Vitest has only the time
 * between the first and the last test, which hides an expensive `beforeAll`.
 */
// biome-ignore lint/style/noDefaultExport: Vitest loads the default export of a reporter.
export default class FileTimeReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const times = modules.map((module): FileTime => {
      const { collectDuration, setupDuration, duration } = module.diagnostic();
      const file = relative(module.project.config.root, module.moduleId);
      return { file, seconds: (collectDuration + setupDuration + duration) / 1000 };
    });
    const path = process.env[TIMES_VARIABLE];
    if (path !== undefined) writeFileSync(path, JSON.stringify(times));
  }
}
