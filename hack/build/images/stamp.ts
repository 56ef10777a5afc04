import { UNKNOWN_COMMIT } from '@sluice/contract';
import { attempt } from '../../local/cluster/command.ts';
import type { ContextFile } from './contents.ts';

/** Returns the commit of the checkout, with the suffix `-dirty` if it has uncommitted changes. */
async function commitOf(root: string): Promise<string> {
  const flags = ['describe', '--always', '--dirty', '--abbrev=12', '--exclude=*'];
  const result = await attempt('git', flags, { cwd: root }).catch(() => undefined);
  return result?.code === 0 ? result.stdout.trim() : UNKNOWN_COMMIT;
}

/**
 * Writes the commit into bundled programs. Call it after `inputsDigest`, so that a commit that does not change a program
 * causes no new image and no rollout.
 */
export async function stampCommit(root: string, files: readonly ContextFile[]): Promise<ContextFile[]> {
  const commit = await commitOf(root);
  return files.map((file) => {
    if (!file.name.endsWith('.js')) return file;
    return { ...file, bytes: Buffer.from(Buffer.from(file.bytes).toString().replaceAll(UNKNOWN_COMMIT, commit)) };
  });
}
