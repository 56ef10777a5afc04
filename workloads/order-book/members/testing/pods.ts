import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quorumKeys } from '@sluice/contract';
import { systemClock } from '@sluice/runtime/clock';
import { KubeApiError, type KubeClient, type Lease, type ObjectKey } from '@sluice/runtime/kube';
import { createLogger } from '@sluice/runtime/telemetry';
import { type LogServer, startLog } from '../../../../hack/brokers/replicated-log.ts';
import { freePorts } from '../../../../hack/control-plane/free-ports.ts';
import type { ReplicatedStore } from '../../log/replicated/replicated-store.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { type BookService, startBook } from '../../service/book-service.ts';
import { MemberAgent } from '../agent.ts';
import { MemberKeys } from '../keys.ts';
import { MemberRegistry } from '../registry.ts';

// Pods of one book as they come up in a cluster: real logs that speak TLS to each other, real books, and Leases in memory.

/** Of the logs, by pod. */
const addresses = new Map<string, string>();

/** The part of an API server that a member may use. */
export class Leases {
  private readonly leases = new Map<string, Lease>();
  private version = 0;
  /** Nothing can be read or written. */
  isAway = false;

  make(name: string, annotations: Record<string, string> = {}): void {
    const metadata = { name, namespace: 'ns', resourceVersion: '0', annotations };
    this.leases.set(name, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  }

  annotate(name: string, key: string, value: string): void {
    const { metadata } = this.leases.get(name) ?? {};
    if (metadata?.annotations === undefined) return;
    metadata.annotations[key] = value;
    metadata.resourceVersion = String(++this.version);
  }

  annotation(name: string, key: string): string | undefined {
    return this.leases.get(name)?.metadata.annotations?.[key];
  }

  readonly client = {
    get: async (_: unknown, { name }: ObjectKey) => {
      if (this.isAway) throw new Error('the API server does not answer');
      return structuredClone(this.leases.get(name));
    },
    replace: async (_: unknown, lease: Lease) => {
      if (this.isAway) throw new Error('the API server does not answer');
      const { name, resourceVersion } = lease.metadata;
      if (this.leases.get(name)?.metadata.resourceVersion !== resourceVersion) {
        throw new KubeApiError(409, 'Conflict', 'the object has been modified');
      }
      const next = { ...lease, metadata: { ...lease.metadata, resourceVersion: String(++this.version) } };
      this.leases.set(name, structuredClone(next));
      return next;
    },
  } as unknown as KubeClient;
}

export class Member {
  readonly ordinal: number;
  readonly directory = mkdtempSync(join(tmpdir(), 'sluice-member-'));
  readonly keys: MemberKeys;
  server!: LogServer;
  book!: BookService;
  agent!: MemberAgent;
  store: ReplicatedStore | undefined;

  constructor(ordinal: number) {
    this.ordinal = ordinal;
    this.keys = new MemberKeys(join(this.directory, 'keys'), this.name);
  }

  get name(): string {
    return `spot-${this.ordinal}`;
  }

  async startServer(): Promise<void> {
    const file = (name: string): string => join(this.directory, 'keys', name);
    const flags = ['--cert', file('tls.crt'), '--key', file('tls.key'), '--pins', file('pins')];
    // The segment size that the operator sets.
    this.server = await startLog({ name: this.name, book: 'ns/spot', flags, segmentMiB: 16 });
    addresses.set(this.name, this.server.address);
  }

  async startBook(leases: Leases, peerPort: number): Promise<void> {
    const log = createLogger(this.name, process.env.SLUICE_TEST_LOG ?? 'silent');
    const where = { client: leases.client, clock: systemClock, namespace: 'ns', book: 'spot', lease: 'spot-leader' };
    const addressOf = (pod: string): string => addresses.get(pod) ?? '';
    const registry = new MemberRegistry({ ...where, pod: this.name, addressOf });
    this.agent = new MemberAgent({ clock: systemClock, log, registry, keys: this.keys, version: '1.0.0', region: '' });
    this.book = await startBook({
      version: 'test',
      clock: systemClock,
      log,
      config: {
        symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
        limits: { maxOrdersPerAccount: 100_000, ordersPerSecondPerAccount: 100_000 },
      },
      store: { directory: join(this.directory, 'data') },
      member: {
        logSocket: this.server.socket,
        onStart: (store) => {
          this.store = store;
          this.agent.start(store);
        },
        // Each has an address of its own, and all have one port, as in a cluster.
        peers: { keys: this.keys, port: peerPort, hostOf },
      },
      host: hostOf(this.name),
      port: 0,
      binary: { port: 0 },
      maxPending: 10_000,
      maxOpenOrders: 100_000,
      auth: undefined,
    });
  }

  async stopBook(): Promise<void> {
    for (const { run } of this.book.stopSteps) await run();
    await this.agent.stop();
  }

  async stop(): Promise<void> {
    await this.stopBook();
    await this.server.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Each pod has an address of its own. */
export const hostOf = (pod: string): string => `127.0.0.${Number(pod.slice(-1)) + 1}`;

export interface Pods {
  readonly leases: Leases;
  readonly members: readonly Member[];
  /** The same for all, each at its own address. */
  readonly peerPort: number;
}

/** So many members that all vote. */
export async function startPods(count: number): Promise<Pods> {
  const leases = new Leases();
  leases.make('spot-leader', { [quorumKeys.wanted]: String(count) });
  const members = Array.from({ length: count }, (_, ordinal) => new Member(ordinal));
  for (const { name } of members) leases.make(name);
  await Promise.all(members.map((member) => member.startServer()));
  const [peerPort = 0] = await freePorts(1);
  await Promise.all(members.map((member) => member.startBook(leases, peerPort)));
  await until('all of them vote', async () => {
    const status = await members[0]?.store?.log.ask({ do: 'status' });
    return status?.members?.filter(({ votes }) => votes).length === count;
  });
  return { leases, members, peerPort };
}

export function leaderAmong(members: readonly Member[]): Member {
  const leader = members.find(({ book }) => book.store.member?.leads);
  if (leader === undefined) throw new Error('nobody leads');
  return leader;
}

/** Sends an order through a member. Resolves to its id, or to the code of its rejection. */
export async function place({ book }: Member, clientOrderId: string): Promise<string | undefined> {
  const response = await fetch(`${book.address}/v1/orders`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.001', clientOrderId }),
    signal: AbortSignal.timeout(15_000),
  });
  const { id, code } = (await response.json()) as { id?: string; code?: string };
  return id ?? code;
}
