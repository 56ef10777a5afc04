import { join } from 'node:path';
import { buildTools } from '../build-tools.ts';
import { layout } from '../layout.ts';
import type { Step } from '../steps.ts';
import { downloadFromConda } from './conda.ts';

export interface CondaProgram {
  /** The name of the conda-forge package. */
  readonly name: string;
  readonly version: string;
  readonly program: string;
  /** The directory of the package that contains the program. Default: `bin`. */
  readonly from?: string;
}

/** Returns the path of a prebuilt program, which is downloaded on first use. Requires micromamba. */
export async function condaProgram(
  { name, version, program, from = 'bin' }: CondaProgram,
  report: (line: string) => void,
): Promise<string> {
  const folder = join(layout().bin, `${name}-${version}`);
  const step: Step = {
    name: `prebuilt-${name}`,
    version,
    inputs: [],
    after: [],
    outputs: [join(folder, program)],
    lane: 'download',
    run: (context) => downloadFromConda({ packages: [name], version, programs: [program], from }, folder, context),
  };
  await buildTools([step], { path: `${folder}.lock`, doing: `downloading ${name}`, report });
  return join(folder, program);
}
