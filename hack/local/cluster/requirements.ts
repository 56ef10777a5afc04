import { constants, existsSync, readFileSync, statfsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { type DockerInfo, dockerInfo } from './docker-info.ts';
import { ClusterError } from './errors.ts';
import { isAccessible } from './files.ts';
import { findDebianMirror } from './from-source/debian.ts';
import { findHostProgram } from './host-programs.ts';
import { type InotifyLimits, inotifyProblem } from './inotify.ts';
import type { Shape } from './kind-config.ts';
import { clusterRelease } from './kubernetes-release.ts';
import type { Layout } from './layout.ts';
import type { Path } from './state.ts';

/** The host properties that `machineProblems` checks. */
export interface Machine {
  readonly platform: string;
  readonly arch: string;
  readonly uid: number;
  /** Effective capabilities, as in /proc/self/status. */
  readonly capabilities: bigint;
  /** Whether this process runs in a user namespace, such as a rootless container, where root is not the host's root. */
  readonly userNamespace: boolean;
  /** Whether this process can create cgroups. */
  readonly cgroups: boolean;
  readonly freeBytes: number;
  /** Whether the docker client is installed, and whether this user may use the daemon's default socket. */
  readonly docker: 'missing' | 'denied' | 'installed';
  /** Whether apt has a Debian mirror. */
  readonly debian: boolean;
  /** The `fs.inotify` limits. Only Linux has them. */
  readonly inotify?: InotifyLimits;
  /** The container engine, if it is running. */
  readonly engine?: DockerInfo | undefined;
}

const GIGABYTE = 1e9;
/**
 * The free disk space that the cluster needs. As measured, nodes and images take 5 GB, and building from scratch takes
 * 9 GB more, mostly for Go's two caches.
 */
const neededBytes = { pulled: 6 * GIGABYTE, built: 15 * GIGABYTE, again: 3 * GIGABYTE } as const;
/** Maximum length of a Unix socket path on Linux, excluding the terminating NUL. */
const LONGEST_SOCKET_PATH = 107;
/** Mount point of the cgroup v1 memory controller. cgroup v2 has all controllers in the parent folder. */
const CGROUP_V1 = '/sys/fs/cgroup/memory';
const DOCKER_SOCKET = '/var/run/docker.sock';
const GIBIBYTE = 2 ** 30;
/** The pods of the demo request nearly 2 CPUs and 2.8 GiB. The end-to-end tests run more of them at once. */
const NEEDED_CPUS = 2;
const neededGibibytes: Readonly<Record<Shape, number>> = { single: 4, full: 6 };
/** The kernel keeps part of a machine's memory, so Docker reports less than the user has assigned. */
const USABLE_MEMORY_SHARE = 0.9;

/** The capabilities that containers and the build of the node image require, with their bit numbers from capability.h. */
const capabilitiesNeeded = { CAP_NET_ADMIN: 12, CAP_SYS_CHROOT: 18, CAP_SYS_ADMIN: 21, CAP_MKNOD: 27 } as const;

/** Inspects the host. Capabilities, user namespaces and cgroups exist only on Linux. */
export async function thisMachine(
  { root }: Layout,
  env: NodeJS.ProcessEnv,
  platform: string = process.platform,
): Promise<Machine> {
  await mkdir(root, { recursive: true });
  const { bavail, bsize } = statfsSync(root);
  const host = {
    platform,
    arch: process.arch,
    uid: process.getuid?.() ?? -1,
    freeBytes: bavail * bsize,
    docker: dockerAccess(),
    engine: await dockerInfo(env).catch(() => undefined),
    debian: findDebianMirror() !== undefined,
  };
  if (platform !== 'linux') return { ...host, capabilities: 0n, userNamespace: false, cgroups: false };
  const [, capabilities = '0'] = /^CapEff:\s*([0-9a-f]+)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  const limit = (name: string): number => Number(readFileSync(`/proc/sys/fs/inotify/${name}`, 'utf8'));
  return {
    ...host,
    capabilities: BigInt(`0x${capabilities}`),
    userNamespace: !/^\s*0\s+0\s+4294967295$/m.test(readFileSync('/proc/self/uid_map', 'utf8')),
    cgroups: isAccessible(existsSync(CGROUP_V1) ? CGROUP_V1 : '/sys/fs/cgroup', constants.W_OK),
    inotify: { max_user_instances: limit('max_user_instances'), max_user_watches: limit('max_user_watches') },
  };
}

function dockerAccess(): Machine['docker'] {
  if (findHostProgram('docker') === undefined) return 'missing';
  return existsSync(DOCKER_SOCKET) && !isAccessible(DOCKER_SOCKET, constants.W_OK) ? 'denied' : 'installed';
}

/** Throws an error that lists all `problems`, if there are any. It has the code of the first. */
export function requireNone(problems: readonly ClusterError[]): void {
  const [first, second] = problems;
  if (first === undefined) return;
  if (second === undefined) throw first;
  const lines = problems.map(({ message }) => `  - ${message}`);
  throw new ClusterError(first.code, [`${problems.length} prerequisites are missing:`, ...lines].join('\n'));
}

/** Reports whether the host is one on which the cluster can be built without a registry. */
export function canBuildCluster({ platform, arch, uid, debian }: Machine): boolean {
  return platform === 'linux' && arch === 'x64' && uid === 0 && debian;
}

export interface WantedCluster {
  /** The smallest shape that the command can use. */
  readonly shape: Shape;
  /** Whether the cluster has been created before, so that less free disk space is needed. */
  readonly again: boolean;
}

/**
 * Returns everything that keeps the host from running the cluster with the chosen container engine and image source
 * (`path`), each with its remedy.
 */
export function machineProblems(path: Path, machine: Machine, paths: Layout, wanted: WantedCluster): ClusterError[] {
  if (path.images === 'built' && !canBuildCluster(machine)) {
    // The only remedy is Docker with a registry, so also report what that mode would lack.
    return [
      needsDocker(path, machine),
      ...machineProblems({ engine: 'running', images: 'pulled' }, machine, paths, wanted),
    ];
  }
  const problems = [
    ...(path.images === 'built' ? privilegeProblems(machine) : []),
    ...sizeProblems(machine, wanted.shape),
    ...inotifyProblems(machine, wanted.shape),
  ];
  if (path.engine === 'private' && Buffer.byteLength(paths.engineSocket) > LONGEST_SOCKET_PATH) {
    const message = `the path of the cache directory ${paths.root} is too long for a socket: set XDG_CACHE_HOME to a shorter path`;
    problems.push(new ClusterError('SLUICE_NOT_SUPPORTED', message));
  }
  const needed = wanted.again ? neededBytes.again : neededBytes[path.images];
  if (machine.freeBytes < needed) {
    const message = `not enough disk space: the kind cluster needs ${gigabytes(needed)} in ${paths.root}, but only ${gigabytes(machine.freeBytes)} are free: free some, or set XDG_CACHE_HOME to a larger disk`;
    problems.push(new ClusterError('SLUICE_DISK_FULL', message));
  }
  return problems;
}

function needsDocker(path: Path, machine: Machine): ClusterError {
  const { platform, arch, debian } = machine;
  const [code, needs] =
    platform !== 'linux' || arch !== 'x64'
      ? (['SLUICE_NOT_SUPPORTED', `Linux on x64, but this is ${platform} on ${arch}`] as const)
      : debian
        ? (['SLUICE_NOT_PERMITTED', 'root'] as const)
        : (['SLUICE_NOT_SUPPORTED', 'a Debian package source'] as const);
  return new ClusterError(
    code,
    `${dockerRemedy(path, machine)} (building the cluster without a registry requires ${needs})`,
  );
}

function dockerRemedy({ engine }: Path, { platform, docker }: Machine): string {
  if (engine === 'running') {
    const { nodeImage } = clusterRelease(process.env, 'pulled');
    return `Docker cannot pull the cluster's images: fix the error that \`docker pull ${nodeImage}\` reports`;
  }
  if (docker === 'denied') return 'this user may not use Docker: run `sudo usermod -aG docker $USER`, and log in again';
  const [install, start] =
    platform === 'darwin'
      ? ['brew install --cask docker-desktop', 'open -a Docker']
      : ['sudo apt-get install docker.io && sudo usermod -aG docker $USER', 'sudo systemctl start docker'];
  return docker === 'missing'
    ? `Docker is not installed: run \`${install}\``
    : `Docker is not running: run \`${start}\``;
}

function privilegeProblems({ capabilities, userNamespace, cgroups }: Machine): ClusterError[] {
  const remedy = 'run this command on the host or in a privileged container';
  const lacking = Object.entries(capabilitiesNeeded).filter(([, bit]) => ((capabilities >> BigInt(bit)) & 1n) === 0n);
  return [
    userNamespace &&
      'in a user namespace (such as a rootless container), which does not permit mounts: run this command on the host',
    lacking.length > 0 && `without ${lacking.map(([name]) => name).join(', ')}: ${remedy}`,
    !cgroups && `because /sys/fs/cgroup is read-only: ${remedy}`,
  ].flatMap((reason) => (reason ? [new ClusterError('SLUICE_NOT_PERMITTED', `cannot run containers ${reason}`)] : []));
}

/** Other engines let `up` raise the limits. */
function inotifyProblems({ engine, inotify }: Machine, shape: Shape): ClusterError[] {
  if (shape === 'single' || engine?.isRootless !== true || inotify === undefined) return [];
  return [inotifyProblem(inotify) ?? []].flat();
}

function sizeProblems({ engine }: Machine, shape: Shape): ClusterError[] {
  if (engine === undefined) return [];
  const memory = neededGibibytes[shape];
  if (engine.cpus >= NEEDED_CPUS && engine.memoryBytes >= memory * GIBIBYTE * USABLE_MEMORY_SHARE) return [];
  const cpus = Math.max(engine.cpus, NEEDED_CPUS);
  const size = Math.max(Math.round(engine.memoryBytes / GIBIBYTE), memory);
  const remedy = {
    Colima: `run \`colima stop && colima start --cpu ${cpus} --memory ${size}\``,
    'Docker Desktop': 'raise them in Settings > Resources, or with WSL 2 in .wslconfig',
    'Docker Engine': 'use a larger machine',
  }[engine.product];
  const present = `${engine.cpus} and ${(engine.memoryBytes / GIBIBYTE).toFixed(1)} GiB`;
  const message = `the kind cluster needs ${NEEDED_CPUS} CPUs and ${memory} GiB of memory, but ${engine.product} has ${present}: ${remedy}`;
  return [new ClusterError('SLUICE_NOT_SUPPORTED', message)];
}

function gigabytes(bytes: number): string {
  return `${(bytes / GIGABYTE).toFixed(1)} GB`;
}
