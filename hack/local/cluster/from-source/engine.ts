import { spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type Clock, systemClock, until } from '../../../../operator/runtime/clock.ts';
import { attempt, run } from '../command.ts';
import { ClusterError } from '../errors.ts';
import { emptyFolder, putInPlace } from '../files.ts';
import type { Layout } from '../layout.ts';
import { commandLine, processStart, readPid } from '../process.ts';
import type { Step, StepContext } from '../steps.ts';
import { type DebianPackage, downloadPackages, ensureInstalled, unpack } from './debian.ts';

/** The engine from trixie runs on Debian 12, but trixie's runc needs a newer C library, so runc comes from bookworm. */
const enginePackages: readonly DebianPackage[] = [
  { name: 'docker.io', suite: 'trixie', version: '26.1.5' },
  { name: 'docker-cli', suite: 'trixie', version: '26.1.5' },
  { name: 'docker-buildx', suite: 'trixie', version: '0.13.1' },
  { name: 'containerd', suite: 'trixie', version: '1.7.24' },
  { name: 'runc', suite: 'bookworm', version: '1.1.5' },
];

/** Like a new installation of Docker, the engine keeps its images in containerd. */
const DAEMON_SETTINGS = { features: { 'containerd-snapshotter': true } };

/** A virtual machine that Docker Desktop has put to sleep needs several seconds to respond. */
const RESPONSE_LIMIT_MS = 30_000;
const START_LIMIT_MS = 60_000;
const STOP_LIMIT_MS = 30_000;

/** The step that extracts the private container engine into the cache directory. */
export function enginePackagesStep(paths: Layout): Step {
  return {
    name: 'engine-packages',
    version: '26.1.5',
    inputs: enginePackages.map(({ name, suite, version }) => `${name}/${suite} ${version}`),
    after: [],
    outputs: ['usr/sbin/dockerd', 'usr/bin/docker', 'usr/bin/containerd', 'usr/sbin/runc'].map((path) =>
      join(paths.engine, path),
    ),
    lane: 'fetch',
    run: async (context) => {
      const files = await downloadPackages(paths, enginePackages, join(paths.scratch, 'engine-packages'), context);
      const unpacked = await emptyFolder(join(paths.scratch, 'engine'));
      await unpack(files, unpacked, context);
      await ensureInstalled('iptables', 'iptables', context);
      await putInPlace(unpacked, paths.engine);
      // Share the user's registry credentials.
      await symlink(join(homedir(), '.docker/config.json'), join(paths.engineClient, 'config.json'));
    },
  };
}

/** The step that starts the private engine. It is up to date while the engine responds. */
export function engineStep(paths: Layout, env: NodeJS.ProcessEnv): Step {
  return {
    name: 'engine',
    version: '',
    inputs: [],
    after: ['engine-packages'],
    outputs: [],
    lane: 'fetch',
    present: () => isEngineResponding(env),
    run: (context) => startEngine(systemClock, paths, env, context),
  };
}

/** Replaces `engineStep` when the user's Docker is the engine. */
export function runningEngineStep(env: NodeJS.ProcessEnv): Step {
  return {
    name: 'engine',
    version: '',
    inputs: ['running'],
    after: [],
    outputs: [],
    lane: 'fetch',
    present: () => isEngineResponding(env),
    run: async () => {
      await run('docker', ['version'], { env });
    },
  };
}

export async function isEngineResponding(env: NodeJS.ProcessEnv): Promise<boolean> {
  const args = ['version', '--format', '{{.Server.Version}}'];
  const result = await attempt('docker', args, { env, timeoutMs: RESPONSE_LIMIT_MS }).catch(() => undefined);
  return result?.code === 0;
}

/**
 * Starts dockerd as a detached process, so that it outlives the make command. Stale PID files from a host shutdown are
 * removed first, because dockerd would mistake any process that reuses the PID for a running engine.
 */
async function startEngine(clock: Clock, paths: Layout, env: NodeJS.ProcessEnv, { log }: StepContext): Promise<void> {
  await stopEngine(clock, paths);
  await mkdir(paths.engineData, { recursive: true });
  await mkdir(paths.engineRun, { recursive: true });
  const settings = join(paths.engineRun, 'daemon.json');
  await writeFile(settings, JSON.stringify(DAEMON_SETTINGS));
  const output = openSync(log, 'w');
  const flags = [
    ...['--host', `unix://${paths.engineSocket}`, '--data-root', paths.engineData],
    ...['--exec-root', paths.engineRun, '--pidfile', paths.enginePid, '--config-file', settings],
    // kind creates its own network. Without docker0, this engine can coexist with another one.
    '--bridge=none',
  ];
  const child = spawn(join(paths.engine, 'usr/sbin/dockerd'), flags, {
    env,
    detached: true,
    stdio: ['ignore', output, output],
    cwd: '/',
  });
  let ended = false;
  child.on('error', () => {
    ended = true;
  });
  child.on('exit', () => {
    ended = true;
  });
  child.unref();
  const up = await until(
    clock,
    { limitMs: START_LIMIT_MS, everyMs: 200 },
    async () => ended || (await isEngineResponding(env)),
  );
  if (up && !ended) return;
  const logText = await readFile(log, 'utf8');
  const [, reason = 'no reason was logged'] = /.*failed to start daemon: (.*)/s.exec(logText) ?? [];
  throw new ClusterError(
    'SLUICE_COMMAND_FAILED',
    `cannot start the private container engine: ${reason.trim()}; see the full log in ${log}`,
  );
}

/** Stops only the engine that was started from this cache directory, and removes its PID files and socket. */
export async function stopEngine(clock: Clock, paths: Layout): Promise<void> {
  const containerdPid = join(paths.engineRun, 'containerd/containerd.pid');
  for (const [file, mark] of [
    [paths.enginePid, paths.engineSocket],
    [containerdPid, paths.engineRun],
  ] as const) {
    const pid = readPid(file);
    if (pid !== undefined && commandLine(pid).includes(mark)) await endProcess(clock, pid);
    await rm(file, { force: true });
  }
  await rm(paths.engineSocket, { force: true });
}

async function endProcess(clock: Clock, pid: number): Promise<void> {
  const start = processStart(pid);
  const gone = async (): Promise<boolean> => processStart(pid) !== start;
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    try {
      process.kill(pid, signal);
    } catch {
      return;
    }
    if (await until(clock, { limitMs: STOP_LIMIT_MS, everyMs: 100 }, gone)) return;
  }
}

/** Returns the ID of an image in the engine, or undefined if the image does not exist. */
export async function imageId(ref: string, env: NodeJS.ProcessEnv): Promise<string | undefined> {
  const { code, stdout } = await attempt('docker', ['image', 'inspect', '--format', '{{.Id}}', ref], { env });
  return code === 0 ? stdout.trim() : undefined;
}

/** The environment variable that Docker would set in an image without one. */
export const PATH_VARIABLE = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Creates an image with `folder` as its only layer. `instructions` are lines of a Dockerfile, such as `CMD`. */
export async function importFolder(
  ref: string,
  folder: string,
  instructions: readonly string[],
  env: NodeJS.ProcessEnv,
  { log, signal }: StepContext,
): Promise<void> {
  const changes = [`ENV ${PATH_VARIABLE}`, ...instructions].flatMap((change) => ['--change', change]);
  const script = 'set -o pipefail; tar -C "$0" --create --xattrs --numeric-owner . | docker import "$@"';
  await run('bash', ['-c', script, folder, ...changes, '-', ref], { env, log, signal });
}
