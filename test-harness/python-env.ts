import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { layout } from '../hack/local/cluster/layout.ts';

/** The pinned packages need Python 3.11, and coincurve has no wheels for 3.14. */
const PYTHON_CHECK = 'import ensurepip, sys; sys.exit(not (3, 11) <= sys.version_info[:2] <= (3, 13))';
export const PYTHON_MISSING =
  'Python 3.11, 3.12 or 3.13 with venv was not found: run `sudo apt-get install python3-venv` (on Ubuntu 22.04, `python3.11-venv`), or `uv python install 3.13`';

/** Returns the name of an interpreter on the PATH that can install the pinned packages, or undefined if there is none. */
export function findPython(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const names = ['python3', 'python3.13', 'python3.12', 'python3.11'];
  return names.find((name) => spawnSync(name, ['-c', PYTHON_CHECK], { env }).status === 0);
}

/** Returns the path of the interpreter of one minor version, such as `3.12`. Throws if it is not installed. */
function findPythonVersion(version: string): string {
  // Without PYENV_VERSION, a pyenv shim runs only the selected version.
  const { status, stdout } = spawnSync(`python${version}`, ['-c', 'import ensurepip, sys; print(sys.executable)'], {
    env: { ...process.env, PYENV_VERSION: version },
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`Python ${version} with venv was not found: run \`uv python install ${version}\``);
  return stdout.trim();
}

/**
 * Returns the interpreter of a virtual environment that holds exactly what `requirements` pins. The environment is created once for each
 * content of that file and is shared by all clones. It is published by renaming a link, so a concurrent test never sees a partial one.
 * `version` is for packages that support only one minor version of Python.
 */
export function pythonWith(requirements: string, version?: string): string {
  const cache = join(layout().root, 'python');
  const link = join(cache, createHash('sha256').update(readFileSync(requirements)).digest('hex').slice(0, 16));
  const python = join(link, 'bin/python');
  if (existsSync(python)) return python;
  const interpreter = version === undefined ? findPython() : findPythonVersion(version);
  if (interpreter === undefined) throw new Error(PYTHON_MISSING);
  mkdirSync(cache, { recursive: true });
  const environment = mkdtempSync(`${link}-`);
  try {
    execFileSync(interpreter, ['-m', 'venv', environment], { stdio: 'inherit' });
    const install = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '--require-hashes'];
    execFileSync(join(environment, 'bin/python'), [...install, '-r', requirements], { stdio: 'inherit' });
  } catch (error) {
    rmSync(environment, { recursive: true });
    throw error;
  }
  symlinkSync(environment, `${environment}.link`);
  renameSync(`${environment}.link`, link);
  return python;
}
