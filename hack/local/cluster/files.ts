import { createHash } from 'node:crypto';
import { accessSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { access, chmod, cp, link, mkdir, realpath, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

export async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/** Writes a file atomically: a reader sees either the old or the new content, never a partial write. */
export async function writeWhole(path: string, content: string, mode = 0o644): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const temporary = `${path}.${process.pid}.tmp`;
  await writeFile(temporary, content, { mode });
  await rename(temporary, path);
}

/** Moves the file or directory `finished` to `path`, replacing whatever is there. */
export async function putInPlace(finished: string, path: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await rm(path, { recursive: true, force: true });
  await rename(finished, path);
}

/** Copies an executable file, or the target of a symlink to one. */
export async function copyProgram(from: string, to: string): Promise<void> {
  await mkdir(dirname(to), { recursive: true });
  await cp(from, to, { dereference: true });
  await chmod(to, 0o755);
}

/** Hard-links programs into another directory of the cache. The names of a multi-call binary stay symlinks. */
export async function linkPrograms(names: readonly string[], from: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true });
  for (const name of names) {
    const target = basename(await realpath(join(from, name)));
    if (!(await exists(join(to, target)))) await link(join(from, target), join(to, target));
    if (target !== name) await symlink(target, join(to, name));
  }
}

/** Creates an empty directory at `path`, deleting whatever is there. */
export async function emptyFolder(path: string): Promise<string> {
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { recursive: true });
  return path;
}

/** Returns the hex SHA-256 digest of `parts`, each prefixed with its length. */
export function digestOf(parts: readonly string[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(`${Buffer.byteLength(part)}:`).update(part);
  return hash.digest('hex');
}

/** Returns the digest of a file, or of the names and contents of all files under a directory. */
export function contentDigest(path: string): string {
  if (!statSync(path).isDirectory()) return digestOf([readFileSync(path, 'latin1')]);
  const names = readdirSync(path).sort();
  return digestOf(names.flatMap((name) => [name, contentDigest(join(path, name))]));
}

/** Reports whether this process has the permission `mode`, such as `constants.W_OK`, for `path`. */
export function isAccessible(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}
