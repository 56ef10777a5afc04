import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { during, type Screen } from '../../cli/screen/screen.ts';
import type { Figures, LoadPlan } from '../load/recorder.ts';
import { cpuSeconds } from '../order-book/one-core.ts';
import type { PodLoad } from './client.ts';
import type { Deployed, SystemName } from './deploy.ts';

interface Target extends Pick<PodLoad, 'protocol'> {
  readonly title: string;
  readonly system: SystemName;
  /** Default: the system's name. */
  readonly service?: string;
}

export const targets = {
  book: { title: 'Order book', system: 'spot', protocol: 'book' },
  leader: { title: 'Order book, leader Service', system: 'spot', service: 'spot-leader', protocol: 'book' },
  secured: { title: 'Order book with JWT, TLS and backups', system: 'secured', protocol: 'book' },
  counter: { title: '`Strict` counter', system: 'numbers', protocol: 'counter' },
  etcd: { title: 'etcd, JSON API', system: 'etcd', protocol: 'etcdJson' },
  grpc: { title: 'etcd, gRPC', system: 'etcd', protocol: 'etcdGrpc' },
} as const satisfies Record<string, Target>;
export type TargetName = keyof typeof targets;
export const targetNames = Object.keys(targets) as TargetName[];

interface Trial extends Figures {
  /** The CPU time of all pods of the system per request. */
  readonly cpuMicros: number;
}

export interface Measured {
  readonly peak: Trial;
  readonly paced: Trial;
  readonly idleMillicores: number;
}
export type Round = Readonly<Record<TargetName, Measured>>;

const CONNECTIONS = 64;
export const PACED_RATE = 200;
/** Trials are short, so that the speed of the machine changes little between those that a ratio compares. */
const SECONDS = 5;
/** V8 compiles the code of three new members during their first 60,000 requests or so. */
const FIRST_WARM_UP_SECONDS = 60;
const IDLE_SECONDS = 10;

/** Measures every target in each of `count` interleaved rounds. Rejects if a request fails. */
export async function measureRounds(deployed: Deployed, count: number, screen: Screen): Promise<Round[]> {
  let seed = 0;
  const startCpuMeter = (name: TargetName): (() => number) => {
    const pids = processesOf(deployed.podUids[targets[name].system]);
    const used = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
    const before = used();
    return () => used() - before;
  };
  const trial = async (name: TargetName, plan: LoadPlan): Promise<Trial> => {
    const { title, system, service = system, protocol }: Target = targets[name];
    const load = {
      protocol,
      host: service,
      port: 8080,
      connections: CONNECTIONS,
      mix: 'orders',
      seed: ++seed,
    } as const;
    const credentials = system === 'secured' ? deployed.credentials : {};
    const usedSeconds = startCpuMeter(name);
    const figures = await deployed.run({ ...load, ...credentials, warmUpSeconds: 1, ...plan });
    const { perSecond, p50, failed, total } = figures;
    if (failed > 0) throw new Error(`${title}: ${failed} of ${total} requests failed.`);
    const cpuMicros = Math.round((1e6 * usedSeconds()) / total);
    screen.line(`${title}: ${Math.round(perSecond)}/s, p50 ${p50.toFixed(1)} ms, ${cpuMicros} µs of CPU per request`);
    return { ...figures, cpuMicros };
  };
  const round = async (): Promise<Round> => {
    const peaks = await forEachTarget((name) => trial(name, { rate: 0, seconds: SECONDS }));
    const paced = await forEachTarget((name) => trial(name, { rate: PACED_RATE, seconds: SECONDS }));
    // Leave time for the garbage collection that follows the last load.
    await pause(1_000 * SECONDS);
    const meters = await forEachTarget(async (name) => startCpuMeter(name));
    await pause(1_000 * IDLE_SECONDS);
    return forEachTarget(async (name) => ({
      peak: peaks[name],
      paced: paced[name],
      idleMillicores: (1_000 * meters[name]()) / IDLE_SECONDS,
    }));
  };

  await during(screen, 'warm-up', async () => {
    for (const name of ['book', 'secured'] as const) await trial(name, { rate: 0, seconds: FIRST_WARM_UP_SECONDS });
    for (const name of ['counter', 'etcd', 'grpc'] as const)
      await trial(name, { rate: 0, seconds: FIRST_WARM_UP_SECONDS / 4 });
  });
  const rounds: Round[] = [];
  while (rounds.length < count) rounds.push(await during(screen, `round ${rounds.length + 1} of ${count}`, round));
  return rounds;
}

async function forEachTarget<T>(measure: (name: TargetName) => Promise<T>): Promise<Record<TargetName, T>> {
  const results = {} as Record<TargetName, T>;
  for (const name of targetNames) results[name] = await measure(name);
  return results;
}

/** The pods of a kind cluster are processes of this machine, in cgroups that are named after the pods' UIDs. */
function processesOf(podUids: readonly string[]): number[] {
  const isInPod = (pid: number): boolean => {
    try {
      const cgroup = readFileSync(`/proc/${pid}/cgroup`, 'utf8').replaceAll('_', '-');
      return podUids.some((uid) => cgroup.includes(uid));
    } catch {
      // The process has exited.
      return false;
    }
  };
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger).filter(isInPod);
  if (pids.length === 0) throw new Error("Cannot measure CPU time, because /proc lacks the cluster's processes.");
  return pids;
}
