import fs, { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import semver from 'semver';
import { expect, onTestFinished, test, vi } from 'vitest';
import repository from '../../../package.json' with { type: 'json' };
import { parseDockerInfo } from './docker-info.ts';
import { kubernetesReleases } from './kubernetes-release.ts';
import { layout } from './layout.ts';
import { kubectlStep, publishedImages } from './published-images.ts';
import { type Machine, machineProblems, requireNone, thisMachine } from './requirements.ts';
import type { Path } from './state.ts';

const paths = layout({ XDG_CACHE_HOME: '/home/a/.cache' });
const ALL = (1n << 41n) - 1n;
const root: Machine = {
  platform: 'linux',
  arch: 'x64',
  uid: 0,
  capabilities: ALL,
  userNamespace: false,
  cgroups: true,
  freeBytes: 50e9,
  docker: 'installed',
  debian: true,
};
const built: Path = { engine: 'private', images: 'built' };
const pulled: Path = { engine: 'running', images: 'pulled' };
const first = { shape: 'full', again: false } as const;
const demo = { shape: 'single', again: false } as const;
const checkMachine = (...args: Parameters<typeof machineProblems>): void => requireNone(machineProblems(...args));

test('root on Linux with enough disk space passes', () => {
  expect(() => checkMachine(built, root, paths, first)).not.toThrow();
});

test('a user in the docker group needs neither root nor capabilities, on any architecture', () => {
  const user = { ...root, uid: 1000, capabilities: 0n, arch: 'arm64' };
  expect(() => checkMachine(pulled, user, paths, first)).not.toThrow();
});

test('macOS: the Docker path passes without reading /proc', async () => {
  const cache = mkdtempSync(join(tmpdir(), 'sluice-requirements-'));
  onTestFinished(() => rmSync(cache, { recursive: true }));
  const readFileSync = vi.spyOn(fs, 'readFileSync');
  syncBuiltinESMExports();
  onTestFinished(() => {
    readFileSync.mockRestore();
    syncBuiltinESMExports();
  });
  const mac = await thisMachine(layout({ XDG_CACHE_HOME: cache }), { PATH: '' }, 'darwin');
  expect(readFileSync).not.toHaveBeenCalledWith(expect.stringMatching(/^\/proc/), expect.anything());
  expect(() => checkMachine(pulled, { ...mac, freeBytes: root.freeBytes }, paths, first)).not.toThrow();
});

test('macOS: kubectl is built for the host instead of being copied from the Linux node image', () => {
  vi.stubEnv('PATH', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(kubectlStep(paths, kubernetesReleases['1.37'], {}, false)).toMatchObject({
    name: 'kubectl',
    lane: 'compile',
    after: [],
  });
  expect(kubectlStep(paths, kubernetesReleases['1.37'], {}, true)).toMatchObject({
    name: 'kubectl',
    after: ['node-image'],
  });
});

test.each([
  ['no root', { uid: 1000 }, 'SLUICE_NOT_PERMITTED', 'requires root'],
  ['no CAP_SYS_ADMIN', { capabilities: ALL & ~(1n << 21n) }, 'SLUICE_NOT_PERMITTED', 'CAP_SYS_ADMIN'],
  ['root of a rootless container', { userNamespace: true }, 'SLUICE_NOT_PERMITTED', 'user namespace'],
  ['a read-only cgroup folder', { cgroups: false }, 'SLUICE_NOT_PERMITTED', 'read-only'],
  ['another architecture', { arch: 'riscv64' }, 'SLUICE_NOT_SUPPORTED', 'linux on riscv64'],
  ['another system', { platform: 'darwin' }, 'SLUICE_NOT_SUPPORTED', 'darwin on x64'],
  ['little disk', { freeBytes: 3.2e9 }, 'SLUICE_DISK_FULL', '3.2 GB are free'],
] as const)('%s is reported in a one-line error', (_, lack, code, words) => {
  const check = (): void => checkMachine(built, { ...root, ...lack }, paths, first);
  expect(check).toThrowError(expect.objectContaining({ code, message: expect.stringContaining(words) }));
  expect(check).toThrowError(/^[^\n]+$/);
});

const ubuntu: Machine = {
  ...root,
  uid: 1000,
  capabilities: 0n,
  debian: false,
  inotify: { max_user_instances: 128, max_user_watches: 65_536 },
};
const SYSCTL = 'sudo sysctl fs.inotify.max_user_instances=512 fs.inotify.max_user_watches=524288';

/** Returns a stock laptop whose `docker info` has these fields. */
function withDocker(fields: object): Machine {
  const info = { Name: 'laptop', OperatingSystem: 'Ubuntu 24.04', Architecture: 'x86_64', NCPU: 4, MemTotal: 16e9 };
  return { ...ubuntu, engine: parseDockerInfo(JSON.stringify({ ...info, ...fields })) };
}

test('a stock Linux laptop with 128 inotify instances needs no sudo', () => {
  expect(machineProblems(pulled, withDocker({}), paths, demo)).toEqual([]);
  expect(machineProblems(pulled, withDocker({}), paths, first)).toEqual([]);
});

test('rootless Docker runs the demo, and names the sysctl command for four nodes', () => {
  const rootless = withDocker({ SecurityOptions: ['name=seccomp,profile=builtin', 'name=rootless'] });
  expect(machineProblems(pulled, rootless, paths, demo)).toEqual([]);
  expect(() => checkMachine(pulled, rootless, paths, first)).toThrowError(SYSCTL);
  const half = { ...rootless, inotify: { max_user_instances: 8192, max_user_watches: 65_536 } };
  expect(() => checkMachine(pulled, half, paths, first)).toThrowError('sysctl fs.inotify.max_user_watches=524288`');
});

test("Colima's default virtual machine is refused with the command that enlarges it", () => {
  const colima = (MemTotal: number) => withDocker({ Name: 'colima', NCPU: 2, MemTotal });
  expect(() => checkMachine(pulled, colima(2_054_000_000), paths, demo)).toThrowError(
    'Colima has 2 and 1.9 GiB: run `colima stop && colima start --cpu 2 --memory 4`',
  );
  // What Docker reports after that command.
  expect(machineProblems(pulled, colima(4_094_000_000), paths, demo)).toEqual([]);
});

test('Docker Desktop with one CPU is refused with the setting to change', () => {
  const desktop = withDocker({ OperatingSystem: 'Docker Desktop', NCPU: 1 });
  expect(() => checkMachine(pulled, desktop, paths, demo)).toThrowError('Settings > Resources');
});

test('the base image has an exact and supported version of Node.js, so that no older cached image is used', () => {
  const [, version = ''] = /^node:(\d+\.\d+\.\d+)-slim$/.exec(publishedImages.base) ?? [];
  expect(semver.satisfies(version, repository.engines.node)).toBe(true);
});

test.each([
  ['is missing', built, { docker: 'missing' }, 'sudo apt-get install docker.io'],
  ['is stopped', built, {}, 'sudo systemctl start docker'],
  ['is not permitted', built, { docker: 'denied' }, 'sudo usermod -aG docker $USER'],
  ['has no registry', { engine: 'running', images: 'built' }, {}, 'docker pull kindest/node'],
] as const)('if Docker %s, all problems are listed at once', (_, path, lack, command) => {
  const check = (): void => checkMachine(path, { ...ubuntu, ...lack, freeBytes: 1e9 }, paths, first);
  for (const text of ['2 prerequisites are missing:', command, 'needs 6.0 GB']) expect(check).toThrowError(text);
});

test('an existing cluster needs less disk space', () => {
  const machine = { ...root, freeBytes: 3.2e9 };
  expect(() => checkMachine(built, machine, paths, first)).toThrow('3.2 GB are free');
  expect(() => checkMachine(built, machine, paths, { ...first, again: true })).not.toThrow();
});

test('a cache directory whose path is too long for the engine socket is rejected', () => {
  const deep = layout({ XDG_CACHE_HOME: `/${'x'.repeat(100)}` });
  expect(() => checkMachine(built, root, deep, first)).toThrowError('too long for a socket');
});
