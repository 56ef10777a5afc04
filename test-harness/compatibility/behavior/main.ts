/** Records what a release accepts and refuses: runs its tests to collect inputs, and replays those on its code. */
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../hack/local/cluster/command.ts';
import { type SourceTree, withCommit } from '../../stored-formats/source-tree.ts';
import { CAPTURE_VARIABLE, type Captured } from './capture.ts';
import { distinctFiles, joined, sessionsOf, withoutRepeats } from './condense.ts';
import { readLines, type Session, writeRecording } from './recording.ts';
import { loadFileReplay } from './replay-file.ts';
import { replaySession } from './replay-session.ts';

/** The unit tests that read input files or send requests. */
const testFolders = [
  ...['cli/convert', 'cli/deploy', 'cli/inject', 'cli/manifests', 'kit/auth'],
  ...['workloads/order-book/api', 'workloads/order-book/service', 'order-book-client/'],
  ...['workloads/sequence-counter/gateway', 'workloads/sequence-counter/standalone'],
];

async function captureTests({ root }: SourceTree): Promise<Captured[]> {
  const folder = join(root, 'captured');
  await mkdir(folder);
  const env = {
    ...process.env,
    [CAPTURE_VARIABLE]: folder,
    NODE_OPTIONS: `--import=${import.meta.resolve('./capture.ts')}`,
  };
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--project=unit', '--maxWorkers=1', ...testFolders];
  await run(process.execPath, vitest, { cwd: root, env });
  return (await readdir(folder)).flatMap((name) => readLines<Captured>(join(folder, name)));
}

/** Drops the requests whose status needs more than the earlier requests, such as credentials or a failing disk. */
async function reproducible(tree: SourceTree, session: Session): Promise<Session> {
  const statuses = await replaySession(tree, session);
  const requests = session.requests.flatMap((request, index) => {
    const status = statuses[index] ?? 0;
    const isRefusedHandshake = request.status === 101 && status === 400;
    return status < 500 && (status === request.status || isRefusedHandshake) ? [{ ...request, status }] : [];
  });
  const result = { ...session, requests };
  return requests.length === session.requests.length ? result : reproducible(tree, result);
}

async function allReproducible(tree: SourceTree, sessions: readonly Session[]): Promise<Session[]> {
  const results: Session[] = [];
  for (const session of sessions) results.push(await reproducible(tree, session));
  return results.filter(({ requests }) => requests.length > 0);
}

const [commit, ...others] = process.argv.slice(2);
if (commit === undefined || !/^[\da-f]{7,40}$/.test(commit) || others.length > 0) {
  console.error('Usage: node test-harness/compatibility/behavior/main.ts <commit hash>');
  process.exit(2);
}
await withCommit({ commit }, async (tree) => {
  const captured = await captureTests(tree);
  const replayFile = await loadFileReplay(tree);
  const files = distinctFiles(captured).map((file) => {
    const result = replayFile(file);
    return result === undefined ? file : { ...file, result };
  });
  const separate = withoutRepeats(await allReproducible(tree, sessionsOf(captured)));
  // A separate session remains only if it has a request that does not reproduce in a joined one.
  const together = await allReproducible(tree, joined(separate));
  const sessions = await allReproducible(tree, withoutRepeats([...together, ...separate]));
  writeRecording(commit, { files, sessions });
  const requests = sessions.flatMap((one) => one.requests);
  console.log(`Recorded ${files.length} files, and ${requests.length} requests to ${sessions.length} servers.`);
});
