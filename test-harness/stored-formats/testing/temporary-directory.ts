import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type Files, writeDirectory } from '../fixture-file.ts';

/** Creates a directory with `files` in it, and removes it when the current test finishes. */
export async function temporaryDirectory(files: Files = new Map()): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'sluice-stored-formats-'));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  await writeDirectory(directory, files);
  return directory;
}
