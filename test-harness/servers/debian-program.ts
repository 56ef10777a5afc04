import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { downloadPackages, findDebianMirror, unpack } from '../../hack/local/cluster/from-source/debian.ts';
import { findHostProgram } from '../../hack/local/cluster/host-programs.ts';
import { layout } from '../../hack/local/cluster/layout.ts';

/**
 * Returns the path of a program from a Debian or Ubuntu package. Unless the host has it, the package is unpacked under
 * `parent` instead of being installed, which would start its service.
 */
export async function debianProgram(program: string, name: string, parent: string, bin = 'usr/bin'): Promise<string> {
  const installed = findHostProgram(program);
  if (installed !== undefined) return installed;
  const [downloads, folder] = [join(parent, `${name}-download`), join(parent, name)];
  const context = { log: join(parent, `${name}.log`), signal: new AbortController().signal };
  if (findDebianMirror() === undefined) {
    await mkdir(downloads);
    await run('apt-get', ['download', name], { cwd: downloads });
  } else {
    const paths = { ...layout(), apt: join(parent, 'apt') };
    await downloadPackages(paths, [{ name, suite: 'bookworm', version: '' }], downloads, context);
  }
  const files = (await readdir(downloads)).map((file) => join(downloads, file));
  await unpack(files, folder, context);
  return join(folder, bin, program);
}
