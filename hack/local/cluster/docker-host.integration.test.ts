// Tests the commands that reach the cluster through Docker, against a script that stands in for the docker client.
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { buildImages } from '../../build/images/build.ts';
import { withoutApiServer } from '../deploy/containers.ts';
import { dockerInfo } from './docker-info.ts';
import { clusterEnv, hostAddress } from './env.ts';
import { raiseInotifyLimits } from './inotify.ts';
import { layout } from './layout.ts';

/** Installs `script` as docker. It may write to the file `$OUT`, whose content the returned function reads. */
async function dockerThatRuns(script: string): Promise<() => Promise<string>> {
  const cache = await mkdtemp(join(tmpdir(), 'sluice-cache-'));
  vi.stubEnv('XDG_CACHE_HOME', cache);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await rm(cache, { recursive: true });
  });
  const { bin, state } = layout();
  await mkdir(bin, { recursive: true });
  await writeFile(state, JSON.stringify({ path: { engine: 'running', images: 'pulled' } }));
  await writeFile(join(bin, 'docker'), `#!/bin/sh\nOUT='${cache}/out'\n${script}\n`, { mode: 0o755 });
  return () => readFile(join(cache, 'out'), 'utf8');
}

test("beside another kind cluster, only this cluster's API server is suspended", async () => {
  const output = await dockerThatRuns(
    `case $1 in ps) printf 'kind-control-plane\\nsluice-control-plane\\n';; exec) echo "$2" >> $OUT;; esac`,
  );
  await withoutApiServer(0, async () => {});
  expect(await output()).toBe('sluice-control-plane\nsluice-control-plane\n');
});

test("Go programs are built for Docker's architecture, not the host's", async () => {
  const [reported, expected] = process.arch === 'x64' ? ['aarch64', 'arm64'] : ['x86_64', 'amd64'];
  const output = await dockerThatRuns(`for context; do :; done
    case $1 in info) echo '{"Architecture":"${reported}"}';; build) cp "$context/go-app" $OUT;; esac`);
  // A real build would first compile the standard library for that architecture.
  const go = '#!/bin/sh\nuntil [ "$1" = -o ]; do shift; done\necho "$GOOS/$GOARCH" > "$2"\n';
  await writeFile(join(layout().bin, 'go'), go, { mode: 0o755 });
  vi.stubEnv('PATH', `${layout().bin}:${process.env.PATH}`);
  await buildImages(['go-app'], { report: () => {} });
  expect(await output()).toBe(`linux/${expected}\n`);
});

test('DOCKER_DEFAULT_PLATFORM does not make Docker emulate the nodes', async () => {
  await dockerThatRuns('');
  vi.stubEnv('DOCKER_DEFAULT_PLATFORM', 'linux/amd64');
  expect((await clusterEnv()).env).not.toHaveProperty('DOCKER_DEFAULT_PLATFORM');
});

test('a client that exits with 0 without its engine reports no engine', async () => {
  await dockerThatRuns(`echo '{"NCPU":0,"ServerErrors":["Cannot connect to the Docker daemon"]}'`);
  await expect(dockerInfo((await clusterEnv()).env)).rejects.toThrow('Cannot connect to the Docker daemon');
});

test("four nodes raise only the inotify limits that are too low, in Docker's kernel", async () => {
  const output = await dockerThatRuns(
    `for script; do :; done; case $script in cat*) printf '128\\n1048576\\n';; *) echo "$script" > $OUT;; esac`,
  );
  const report = vi.fn();
  await raiseInotifyLimits('node', await clusterEnv(), report);
  expect(await output()).toBe('echo 512 > /proc/sys/fs/inotify/max_user_instances\n');
  expect(report).toHaveBeenCalledWith(expect.stringContaining('fs.inotify.max_user_instances=512 until'));
});

test('a server on the host is refused in the short tier, and where pods cannot reach the host', async () => {
  await dockerThatRuns('echo 203.0.113.1');
  vi.stubEnv('SLUICE_TEST_TIER', 'short');
  await expect(hostAddress()).rejects.toThrow('run it in a pod');
  vi.stubEnv('SLUICE_TEST_TIER', 'long');
  await expect(hostAddress()).rejects.toThrow('pods cannot reach servers on this host');
});
