import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { keepImage, removeOutdated } from '../hack/build/images/outdated.ts';
import { run } from '../hack/local/cluster/command.ts';
import { dockerBuild } from '../hack/local/cluster/docker-build.ts';
import { baseImage, clusterEnv } from '../hack/local/cluster/env.ts';

/** Returns functions that act on the images of `repository`, which differ only in a variable and share their layers. */
async function imagesOf(repository: string) {
  const { env } = await clusterEnv();
  const docker = (...args: string[]) => run('docker', args, { env });
  const tags = async () => (await docker('image', 'ls', '--format', '{{.Tag}}', repository)).trim().split('\n').sort();
  onTestFinished(
    async () => void (await docker('image', 'rm', ...(await tags()).map((tag) => `${repository}:${tag}`))),
  );
  const dockerfile = `FROM ${await baseImage()}\nARG VERSION\nENV APP_VERSION=$VERSION\nCOPY . /app/\nUSER 65532\n`;
  async function build(version: string) {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'sluice-context-'));
    await writeFile(join(folder.path, 'main.js'), 'console.log(process.getuid())', { mode: 0o640 });
    const ref = `${repository}:${version}`;
    await dockerBuild({ ref, dockerfile, context: folder.path, buildArguments: { VERSION: version } }, env);
    return ref;
  }
  return { docker, tags, build, prune: () => removeOutdated(repository, env) };
}

test('with BuildKit, the latest four versions of an image stay, and one that is yet to be loaded', async () => {
  const { tags, build, prune } = await imagesOf('sluice/test-versions');
  keepImage(await build('3'));
  for (const version of ['1', '6', '2', '5', '4']) await build(version);
  await prune();
  expect(await tags()).toEqual(['2', '3', '4', '5', '6']);
});

test('user 65532 can read the files of an image that was built under umask 027', async () => {
  const { docker, build } = await imagesOf('sluice/test-umask');
  const ref = await build('1');
  expect(await docker('run', '--rm', '--network=none', ref, 'node', '/app/main.js')).toBe('65532\n');
});
