import { run } from './command.ts';
import { ClusterError } from './errors.ts';

/** The container engine. With Docker Desktop and Colima, these are the properties of a virtual machine. */
export interface DockerInfo {
  readonly product: 'Docker Desktop' | 'Colima' | 'Docker Engine';
  /** A value of GOARCH. */
  readonly architecture: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly isRootless: boolean;
}

interface Output {
  readonly Name: string;
  readonly OperatingSystem: string;
  readonly Architecture: string;
  readonly NCPU: number;
  readonly MemTotal: number;
  /** Older clients report an unreachable engine here, and exit with 0. */
  readonly ServerErrors?: readonly string[];
  readonly SecurityOptions: readonly string[] | null;
}

const goArchitectures: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };

export async function dockerInfo(env: NodeJS.ProcessEnv): Promise<DockerInfo> {
  return parseDockerInfo(await run('docker', ['info', '--format', '{{json .}}'], { env }));
}

export function parseDockerInfo(json: string): DockerInfo {
  const info = JSON.parse(json) as Output;
  if (info.ServerErrors !== undefined) throw new ClusterError('SLUICE_COMMAND_FAILED', info.ServerErrors.join('; '));
  return {
    product: productOf(info),
    architecture: goArchitectures[info.Architecture] ?? info.Architecture,
    cpus: info.NCPU,
    memoryBytes: info.MemTotal,
    isRootless: info.SecurityOptions?.includes('name=rootless') === true,
  };
}

function productOf({ Name, OperatingSystem }: Output): DockerInfo['product'] {
  if (OperatingSystem === 'Docker Desktop') return 'Docker Desktop';
  // Colima names its virtual machines `colima` and `colima-<profile>`.
  return /^colima(-|$)/.test(Name) ? 'Colima' : 'Docker Engine';
}
