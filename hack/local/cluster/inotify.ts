import { attempt, type CommandOptions, run } from './command.ts';
import { ClusterError } from './errors.ts';

/** The limits that kind's known issues recommend. Below them, the pods of four nodes fail with "too many open files". */
const leastInotify = { max_user_instances: 512, max_user_watches: 524_288 } as const;

type LimitName = keyof typeof leastInotify;
export type InotifyLimits = Readonly<Record<LimitName, number>>;

const names = Object.keys(leastInotify) as LimitName[];
const fileOf = (name: LimitName): string => `/proc/sys/fs/inotify/${name}`;

/** The command that prints the limits, for `parseInotifyLimits`. */
const PRINT_LIMITS = `cat ${names.map(fileOf).join(' ')}`;

function tooLow(limits: InotifyLimits): LimitName[] {
  return names.filter((name) => limits[name] < leastInotify[name]);
}

function settingsOf(low: readonly LimitName[]): string {
  return low.map((name) => `fs.inotify.${name}=${leastInotify[name]}`).join(' ');
}

function parseInotifyLimits(output: string): InotifyLimits {
  const [instances = 0, watches = 0] = output.split('\n').map(Number);
  return { max_user_instances: instances, max_user_watches: watches };
}

/** Returns the problem of a host whose limits are too low for four nodes, and must be raised by the user. */
export function inotifyProblem(limits: InotifyLimits): ClusterError | undefined {
  const low = tooLow(limits);
  if (low.length === 0) return undefined;
  const message = `the inotify limits are too low for four nodes: run \`sudo sysctl ${settingsOf(low)}\``;
  return new ClusterError('SLUICE_NOT_SUPPORTED', message);
}

/** Reports whether the kernel of a running node has the limits that four nodes need. A reboot resets them. */
export async function hasInotifyLimits(node: string, env: NodeJS.ProcessEnv): Promise<boolean> {
  const { stdout } = await attempt('docker', ['exec', node, 'sh', '-c', PRINT_LIMITS], { env });
  return tooLow(parseInotifyLimits(stdout)).length === 0;
}

/**
 * Raises the limits for four nodes until the next reboot. It does so from a container that is as privileged as a node,
 * because with Docker Desktop and Colima the nodes use the kernel of a virtual machine.
 */
export async function raiseInotifyLimits(
  nodeImage: string,
  options: CommandOptions,
  report: (line: string) => void,
): Promise<void> {
  const shell = ['run', '--rm', '--privileged', '--network=none', '--entrypoint=sh', nodeImage, '-ec'];
  const limits = parseInotifyLimits(await run('docker', [...shell, PRINT_LIMITS], options));
  const problem = inotifyProblem(limits);
  if (problem === undefined) return;
  const low = tooLow(limits);
  report(`setting ${settingsOf(low)} until the next reboot, because four nodes need it`);
  const writes = low.map((name) => `echo ${leastInotify[name]} > ${fileOf(name)}`);
  if ((await attempt('docker', [...shell, writes.join('\n')], options)).code !== 0) throw problem;
}
