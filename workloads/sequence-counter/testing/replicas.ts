import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { CounterSettings } from '@sluice/contract';
import {
  DESTINATION_KEY,
  HIGH_PREFIX,
  HOME,
  ledgerKeys,
  ledgerName,
  paddedValue,
  type StoreSettings,
} from '@sluice/contract';
import { eventually } from '@sluice/runtime/clock';
import { type Cluster, connectKubeconfig, Lease, Namespace } from '@sluice/runtime/kube';
import { programPath } from '../../../hack/test/programs.ts';
import type { CounterLoadFigures, CounterLoadOptions } from '../load/run-counter-load.ts';
import { runLoadWithFaults } from './disturbed-load.ts';

type Ordering = CounterSettings['ordering'];

const main = programPath('sequence-counter');
const name = 'numbers';

export interface Replica {
  readonly pod: string;
  readonly process: ChildProcess;
  readonly url: string;
}

export interface StartOptions extends Partial<Pick<CounterSettings, 'leaseDurationSeconds' | 'outageBudgetSeconds'>> {
  readonly ordering: Ordering;
  readonly podUid?: string;
  /** Another store that the ledger can be sent to. */
  readonly store?: StoreSettings;
  /** Another way to the API server than the one of the test. */
  readonly kubeconfig?: string;
  /** Runs in the place of main.ts, and hears what is sent to its process. */
  readonly program?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Replicas as processes on a real API server. The test stands in for the operator and makes the Leases. */
export interface ReplicaSet {
  readonly cluster: Cluster;
  /** Of the SequenceCounter that they take themselves for. */
  readonly name: string;
  /** The Lease that is the ledger. */
  readonly ledgerKey: { readonly namespace: string; readonly name: string };
  makeLedger(annotations?: Record<string, string>): Promise<void>;
  /** Starts the replica of this number. */
  start(ordinal: number, options: StartOptions): Promise<Replica>;
  startThree(ordering: Ordering, store?: StoreSettings): Promise<Replica[]>;
  /** Has the replicas take the ledger to another place, as the operator would. Resolves when it is there. */
  send(place: string): Promise<void>;
  /** The running process whose pod the ledger names. */
  holder(): Promise<Replica>;
  /** The process of this number that was started last. */
  running(ordinal: number): Replica;
  /** Ends all processes and deletes all Leases. */
  reset(): Promise<void>;
  close(): Promise<void>;
}

export async function createReplicaSet(kubeconfig: string): Promise<ReplicaSet> {
  const namespace = `counter-${randomUUID().slice(0, 8)}`;
  const cluster = await connectKubeconfig({ path: kubeconfig });
  const { client } = cluster;
  const folder = await mkdtemp(join(tmpdir(), 'sluice-replica-'));
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  let replicas: Replica[] = [];

  async function makeLease(leaseName: string, annotations: Record<string, string>): Promise<void> {
    const metadata = { namespace, name: leaseName, annotations };
    await client.create(Lease, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  }

  async function start(ordinal: number, options: StartOptions): Promise<Replica> {
    const { ordering, podUid = randomUUID(), store, program } = options;
    const { leaseDurationSeconds = 2, outageBudgetSeconds = 60 } = options;
    const pod = `${name}-${ordinal}`;
    const config = join(folder, `${pod}.json`);
    const counters = [{ name: 'default', start: 1, step: 1 }];
    const rest = { leaseDurationSeconds, outageBudgetSeconds };
    await writeFile(config, JSON.stringify({ name, ordering, counters, ...rest, store }));
    const flags = [
      '--config',
      config,
      '--kubeconfig',
      options.kubeconfig ?? kubeconfig,
      '--port',
      '0',
      '--peer-port',
      '0',
    ];
    const child = spawn(process.execPath, [program ?? main, ...flags], {
      stdio: ['ignore', 'pipe', 'inherit', program === undefined ? 'ignore' : 'ipc'],
      env: {
        ...process.env,
        ...options.env,
        POD_NAME: pod,
        POD_UID: podUid,
        POD_NAMESPACE: namespace,
        SLUICE_LOG_LEVEL: 'info',
      },
    });
    const replica = { pod, process: child, url: await addressOf(child) };
    replicas = [...replicas.filter((other) => other.pod !== pod), replica];
    return replica;
  }

  return {
    cluster,
    name,
    ledgerKey: { namespace, name: ledgerName(name) },
    makeLedger: async (annotations) => {
      const first = {
        [ledgerKeys.epoch]: paddedValue(0n),
        [ledgerKeys.format]: paddedValue(1n),
        [`${HIGH_PREFIX}default`]: paddedValue(1n),
      };
      await makeLease(ledgerName(name), annotations ?? first);
      if (annotations !== undefined) return;
      for (const ordinal of [0, 1, 2]) await makeLease(`${name}-${ordinal}`, {});
    },
    start,
    startThree: (ordering, store) => {
      const options = { ordering, ...(store !== undefined && { store }) };
      return Promise.all([0, 1, 2].map((ordinal) => start(ordinal, options)));
    },
    send: async (place) => {
      const key = { namespace, name: ledgerName(name) };
      await client.mergePatch(Lease, key, { metadata: { annotations: { [DESTINATION_KEY]: place } } });
      await eventually(`the ledger is in ${place}`, { limitMs: 30_000, everyMs: 50 }, async () => {
        const successor = (await client.get(Lease, key))?.metadata.annotations?.[ledgerKeys.successor];
        return place === HOME ? successor === undefined : successor?.startsWith(place) === true;
      });
    },
    holder: async () => {
      const lease = await client.get(Lease, { namespace, name: ledgerName(name) });
      const pod = lease?.spec?.holderIdentity?.split('/', 1)[0];
      const found = replicas.find((replica) => replica.pod === pod);
      if (found === undefined) throw new Error(`no process of ${pod}`);
      return found;
    },
    running: (ordinal) => {
      const found = replicas.find(({ pod }) => pod === `${name}-${ordinal}`);
      if (found === undefined) throw new Error(`no process ${ordinal}`);
      return found;
    },
    reset: async () => {
      for (const replica of replicas) replica.process.kill('SIGKILL');
      replicas = [];
      for (const { metadata } of (await client.list(Lease, { namespace })).items) {
        const preconditions = { uid: metadata.uid ?? '' };
        await client.delete(Lease, { namespace, name: metadata.name }, { preconditions });
      }
    },
    close: async () => {
      cluster.close();
      await rm(folder, { recursive: true });
    },
  };
}

/** Waits for the line in the log that says where the service is. */
function addressOf(child: ChildProcess): Promise<string> {
  if (child.stdout === null) throw new Error('no stdout');
  const lines = createInterface({ input: child.stdout });
  return new Promise((resolve, reject) => {
    child.once('close', (code) => reject(new Error(`a replica ended with ${code}`)));
    lines.on('line', (line) => {
      const { msg, address } = JSON.parse(line) as { msg: string; address?: string };
      if (msg === 'started' && address !== undefined) resolve(address);
    });
  });
}

/** Runs a load of six clients and does something else when a tenth of it is done; both end before this resolves. */
export function loadWhile(
  urls: readonly string[],
  numbers: number,
  disturb: () => Promise<void>,
  options: Pick<CounterLoadOptions, 'keyed'> = {},
): Promise<CounterLoadFigures> {
  return runLoadWithFaults({ baseUrl: urls, numbers, clients: 6, ...options }, [disturb]);
}
