import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';

/** The source code of one version of Sluice. */
export class SourceTree {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  has(path: string): boolean {
    return existsSync(join(this.root, path));
  }

  async load<Module>(path: string): Promise<Module> {
    return (await import(join(this.root, path))) as Module;
  }
}

export interface Revision {
  readonly commit: string;
  /** Whether to install the packages of the commit's lockfile, instead of linking those of the working tree. */
  readonly hasOwnPackages?: boolean;
}

/** The commit of the previous release, 1.0.0. */
export const PREVIOUS_RELEASE = 'a4c06fa5';

export const workingTree = new SourceTree(resolve(import.meta.dirname, '../..'));

/** Extracts `commit` into a temporary directory for the duration of `use`. Requires the Git history. */
export async function withCommit<T>(
  { commit, hasOwnPackages = false }: Revision,
  use: (tree: SourceTree) => Promise<T>,
): Promise<T> {
  const root = await mkdtemp(join(tmpdir(), 'sluice-source-'));
  try {
    await extract(root, commit);
    await (hasOwnPackages ? run('npm', ['ci'], { cwd: root }) : linkPackages(root));
    return await use(new SourceTree(root));
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

async function extract(root: string, commit: string): Promise<void> {
  const archive = join(root, 'source.tar');
  await run('git', ['archive', '--output', archive, commit], { cwd: workingTree.root });
  await run('tar', ['-xf', archive], { cwd: root });
}

/** Third-party packages come from the working tree, and `@sluice/*` from the extracted commit. */
async function linkPackages(root: string): Promise<void> {
  const link = async (target: string, name: string): Promise<void> => {
    const path = join(root, 'node_modules', name);
    await mkdir(dirname(path), { recursive: true });
    await symlink(target, path);
  };
  const installed = join(workingTree.root, 'node_modules');
  for (const name of await readdir(installed)) {
    if (name !== '@sluice') await link(join(installed, name), name);
  }
  for (const workspace of (await manifestOf(root)).workspaces) {
    const directory = join(root, workspace);
    if (existsSync(join(directory, 'package.json'))) await link(directory, (await manifestOf(directory)).name);
  }
}

async function manifestOf(directory: string): Promise<{ name: string; workspaces: string[] }> {
  return JSON.parse(await readFile(join(directory, 'package.json'), 'utf8'));
}
