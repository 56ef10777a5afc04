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
import { programPath } from '../../../test-harness/programs.ts';
import { runLoadWithFaults } from './disturbed-load.ts';
import type { CounterLoadFigures, CounterLoadOptions } from './load/run-counter-load.ts';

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
  /** An external store that the ledger can migrate to. */
  readonly store?: StoreSettings;
  /** A kubeconfig to use instead of the test's, to reach the API server by another route. */
  readonly kubeconfig?: string;
  /** A program to run instead of main.ts. It gets an IPC channel to receive messages from the test. */
  readonly program?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs replicas as processes against a real API server. The test acts as the operator and creates the Leases. */
export interface ReplicaSet {
  readonly cluster: Cluster;
  /** The name of the SequenceCounter that the replicas are configured for. */
  readonly name: string;
  /** The namespace and name of the Lease that stores the ledger. */
  readonly ledgerKey: { readonly namespace: string; readonly name: string };
  createLedger(annotations?: Record<string, string>): Promise<void>;
  /** Starts the replica with this ordinal. */
  start(ordinal: number, options: StartOptions): Promise<Replica>;
  startThree(ordering: Ordering, store?: StoreSettings): Promise<Replica[]>;
  /**
   * Requests a migration to the store `place`, as the operator would. Resolves when the Lease shows that the ledger
   * moved.
   */
  send(place: string): Promise<void>;
  /** Resolves to the replica that the ledger names as its holder. */
  holder(): Promise<Replica>;
  /** Returns the most recently started process with this ordinal. */
  running(ordinal: number): Replica;
  /** Kills all processes and deletes all Leases. */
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

  async function createLease(leaseName: string, annotations: Record<string, string>): Promise<void> {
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
    createLedger: async (annotations) => {
      const first = {
        [ledgerKeys.epoch]: paddedValue(0n),
        [ledgerKeys.format]: paddedValue(1n),
        [`${HIGH_PREFIX}default`]: paddedValue(1n),
      };
      await createLease(ledgerName(name), annotations ?? first);
      if (annotations !== undefined) return;
      for (const ordinal of [0, 1, 2]) await createLease(`${name}-${ordinal}`, {});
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
      if (found === undefined) throw new Error(`No replica process is running for pod ${pod}.`);
      return found;
    },
    running: (ordinal) => {
      const found = replicas.find(({ pod }) => pod === `${name}-${ordinal}`);
      if (found === undefined) throw new Error(`No replica process has ordinal ${ordinal}.`);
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

/** Waits for the `started` log line and resolves to the service's address. */
function addressOf(child: ChildProcess): Promise<string> {
  if (child.stdout === null) throw new Error('no stdout');
  const lines = createInterface({ input: child.stdout });
  return new Promise((resolve, reject) => {
    child.once('close', (code) => reject(new Error(`A replica exited with code ${code} before it started listening.`)));
    lines.on('line', (line) => {
      const { msg, address } = JSON.parse(line) as { msg: string; address?: string };
      if (msg === 'started' && address !== undefined) resolve(address);
    });
  });
}

/** Runs a load with six clients and calls `disturb` after a tenth of it. Resolves when both have finished. */
export function loadWhile(
  urls: readonly string[],
  numbers: number,
  disturb: () => Promise<void>,
  options: Pick<CounterLoadOptions, 'keyed'> = {},
): Promise<CounterLoadFigures> {
  return runLoadWithFaults({ baseUrl: urls, numbers, clients: 6, ...options }, [disturb]);
}
