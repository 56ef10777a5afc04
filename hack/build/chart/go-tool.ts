import { join } from 'node:path';
import { buildTools } from '../../local/cluster/build-tools.ts';
import type { GoProgram } from '../../local/cluster/from-source/go-programs.ts';
import { programStep } from '../../local/cluster/from-source/programs.ts';
import { layout } from '../../local/cluster/layout.ts';

/**
 * Downloads or builds a program of hack/go unless its binary is up to date, and returns the path of the binary, which must be named
 * like the program. Each tool has its own lock, so that it does not wait for a cluster build.
 */
export async function ensureGoTool(
  program: GoProgram,
  report: (line: string) => void = (line) => console.error(line),
): Promise<string> {
  const { bin, lock } = layout();
  await buildTools([programStep(program, bin)], {
    path: `${lock}-${program.name}`,
    doing: `building ${program.name}`,
    report,
  });
  return join(bin, program.name);
}
