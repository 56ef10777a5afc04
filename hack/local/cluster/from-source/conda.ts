import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type CommandOptions, run } from '../command.ts';
import { findHostProgram } from '../host-programs.ts';

/** Reports whether prebuilt programs can be downloaded from conda-forge. */
export function hasMicromamba(env: NodeJS.ProcessEnv = process.env): boolean {
  return findHostProgram('micromamba', env) !== undefined;
}

/** Binaries in conda-forge packages. They must need no library that the host lacks, because dependencies are skipped. */
export interface CondaPrograms {
  readonly packages: readonly string[];
  readonly version: string;
  readonly programs: readonly string[];
  /** The directory of the package that contains `programs`. Default: `bin`. */
  readonly from?: string;
}

/** Downloads the binaries into `folder`. Each one atomically replaces any file with the same name. */
export async function downloadFromConda(
  { packages, version, programs, from = 'bin' }: CondaPrograms,
  folder: string,
  options: CommandOptions = {},
): Promise<void> {
  await mkdir(folder, { recursive: true });
  const scratch = await mkdtemp(join(folder, '.conda-'));
  try {
    const prefix = join(scratch, 'prefix');
    const create = ['create', '--yes', '--no-deps', '--always-copy', '--prefix', prefix];
    const specs = packages.map((name) => `${name}==${version}`);
    await run('micromamba', [...create, '--override-channels', '--channel', 'conda-forge', ...specs], options);
    for (const name of programs) await rename(join(prefix, from, name), join(folder, name));
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
