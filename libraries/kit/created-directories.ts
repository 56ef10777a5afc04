import { dirname, resolve } from 'node:path';

/**
 * Returns the directories that a recursive `mkdir` of `path` created, given its result. Each survives a power failure
 * only after its parent is synced.
 */
export function createdDirectories(path: string, firstCreated: string | undefined): string[] {
  if (firstCreated === undefined) return [];
  const directory = resolve(path);
  if (directory === resolve(firstCreated) || directory === dirname(directory)) return [directory];
  return [directory, ...createdDirectories(dirname(directory), firstCreated)];
}
