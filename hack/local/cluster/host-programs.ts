import { constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { ClusterError } from './errors.ts';
import { isAccessible } from './files.ts';

/** Debian and Ubuntu install servers in these directories, which are not on the PATH of an ordinary user. */
const SERVER_DIRECTORIES = ['/usr/sbin', '/sbin'];

/** Returns the path of a program that is installed on the host, or undefined if there is none. */
export function findHostProgram(name: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  const directories = [...(env.PATH ?? '').split(delimiter).filter(Boolean), ...SERVER_DIRECTORIES];
  return directories.map((directory) => join(directory, name)).find((path) => isAccessible(path, constants.X_OK));
}

/** Returns `SLUICE_CHROMIUM`, or the path of an installed Chrome or Chromium, or undefined if there is none. */
export function findHostBrowser(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const names = ['google-chrome', 'chromium', 'chromium-browser'];
  return env.SLUICE_CHROMIUM || names.map((name) => findHostProgram(name, env)).find(Boolean);
}

/** Returns the path of a program that is installed on the host. Throws SLUICE_TOOL_MISSING if there is none. */
export function requireHostProgram(name: string, env: NodeJS.ProcessEnv = process.env): string {
  const path = findHostProgram(name, env);
  if (path === undefined) throw notInstalled(name, name);
  return path;
}

/** Returns the error for a program that the user has to install from the package `packageName`. */
export function notInstalled(program: string, packageName: string): ClusterError {
  const message = `the ${program} command was not found: install it, for example with \`sudo apt-get install ${packageName}\``;
  return new ClusterError('SLUICE_TOOL_MISSING', message);
}
