import { attempt, run } from '../../local/cluster/command.ts';

/** Every source change produces a new tag. This many of the latest tags of each image are kept in the container engine. */
const KEPT_TAGS = 4;

/** The images that this process has built or reused. It may not have loaded them into the nodes yet. */
const inUse = new Set<string>();

/** Protects an image from `removeOutdated` until this process exits. */
export function keepImage(ref: string): void {
  inUse.add(ref);
}

/**
 * Deletes the old tags of `repository`, which would otherwise accumulate in the container engine. Clusters keep their
 * own copies. Tags are ordered by when they were set, because BuildKit gives images with equal layers one creation time.
 */
export async function removeOutdated(repository: string, env: NodeJS.ProcessEnv): Promise<void> {
  const listed = await run('docker', ['image', 'ls', '--format', '{{.Repository}}:{{.Tag}}', repository], { env });
  const refs = listed.trim().split('\n');
  if (refs.length <= KEPT_TAGS) return;
  const format = '{{json .Metadata.LastTagTime}}';
  const inspected = await attempt('docker', ['image', 'inspect', '--format', format, ...refs], { env });
  // Another process is deleting the same tags.
  if (inspected.code !== 0) return;
  const times = inspected.stdout.split('\n');
  const tags = refs.map((ref, index) => ({ ref, taggedMs: Date.parse(JSON.parse(times[index] ?? '')) }));
  const older = tags.sort((a, b) => b.taggedMs - a.taggedMs).slice(KEPT_TAGS);
  const outdated = older.map(({ ref }) => ref).filter((ref) => !inUse.has(ref));
  // Ignore a failure, because the container engine refuses to delete an image that a container uses.
  if (outdated.length > 0) await attempt('docker', ['image', 'rm', ...outdated], { env });
}
