import { join } from 'node:path';
import type { Step } from '../steps.ts';
import { downloadFromConda, hasMicromamba } from './conda.ts';
import { type GoProgram, goStep } from './go-programs.ts';

/**
 * The step that puts a program into `bin`. It downloads the program if conda-forge has it and micromamba is installed,
 * and compiles it otherwise or if the download fails. If both sources have the same version, a cached program stays
 * valid when micromamba is installed or removed.
 */
export function programStep(program: GoProgram, bin: string): Step {
  const compile = goStep(program, bin);
  const version = program.condaVersion ?? program.version;
  const { conda: packages, names: programs = Object.values(program.programs) } = program;
  const outputs = programs.map((name) => join(bin, name));
  if (packages === undefined || !hasMicromamba()) return { ...compile, outputs };
  return {
    ...compile,
    version,
    outputs,
    lane: 'download',
    run: async (context) => {
      try {
        await downloadFromConda({ packages, version, programs }, bin, context);
      } catch (error) {
        context.signal.throwIfAborted();
        context.report(`compiling ${program.name}, which takes minutes, because ${(error as Error).message}`);
        await compile.run(context);
      }
    },
  };
}
