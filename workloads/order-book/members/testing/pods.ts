import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quorumKeys } from '@sluice/contract';
import { pause, systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { freePorts } from '../../../../test-harness/control-plane/free-ports.ts';
import { type LogServer, type LogServerOptions, startLog } from '../../../../test-harness/servers/replicated-log.ts';
import type { ReplicatedStore } from '../../log/replicated/replicated-store.ts';
import { SLOW_BOOK_FLAGS, untilAllVote } from '../../log/replicated/testing/member.ts';
import { until } from '../../log/replicated/testing/until.ts';
import type { BookService, BookServiceOptions, startBook } from '../../service/book-service.ts';
import { startTestBook } from '../../service/testing/test-book.ts';
import { MemberAgent } from '../agent.ts';
import { CommandGate } from '../command-gate.ts';
import { MemberKeys } from '../keys.ts';
import { MemberRegistry } from '../registry.ts';
import { textsIn } from '../volume-file.ts';
import { Leases } from './leases.ts';

// Simulates the pods of one OrderBook with real Raft sidecars that communicate over TLS, real order books, and
// in-memory Leases.

/** The address of each pod's Raft sidecar. */
const addresses = new Map<string, string>();

type Publish = Parameters<typeof startBook>[0]['publish'];

/** Returns the address at which the pod `from` reaches the peer port of `pod`. */
type PeerHostOf = (pod: string, from: string) => string;

export class Member {
  readonly ordinal: number;
  readonly directory: string;
  keys: MemberKeys;
  server!: LogServer;
  book!: BookService;
  agent!: MemberAgent;
  gate!: CommandGate;
  store: ReplicatedStore | undefined;
  /** Replaces options of the book at every start. */
  private readonly overrides: Partial<BookServiceOptions>;
  private readonly peerHostOf: PeerHostOf;
  private readonly stopping = new AbortController();

  constructor(
    ordinal: number,
    overrides: Partial<BookServiceOptions> = {},
    peerHostOf: PeerHostOf = hostOf,
    directory = mkdtempSync(join(tmpdir(), 'sluice-member-')),
  ) {
    this.directory = directory;
    this.peerHostOf = peerHostOf;
    this.overrides = overrides;
    this.ordinal = ordinal;
    this.keys = new MemberKeys(join(this.directory, 'keys'), this.name);
  }

  get name(): string {
    return `spot-${this.ordinal}`;
  }

  async startServer(options: Partial<LogServerOptions> = {}): Promise<void> {
    const file = (name: string): string => join(this.directory, 'keys', name);
    const flags = ['--cert', file('tls.crt'), '--key', file('tls.key'), '--pins', file('pins'), ...SLOW_BOOK_FLAGS];
    // The segment size that the operator sets.
    this.server = await startLog({ name: this.name, book: 'ns/spot', flags, segmentMiB: 16, ...options });
    addresses.set(this.name, this.server.address);
  }

  async startBook(leases: Leases, peerPort: number, publish?: Publish): Promise<void> {
    this.keys = new MemberKeys(join(this.directory, 'keys'), this.name);
    const log = createLogger(this.name, process.env.SLUICE_TEST_LOG ?? 'silent');
    const where = { client: leases.client, clock: systemClock, namespace: 'ns', book: 'spot', lease: 'spot-leader' };
    const addressOf = (pod: string): string => addresses.get(pod) ?? '';
    const registry = new MemberRegistry({ ...where, pod: this.name, addressOf });
    const gate = new CommandGate({ open: textsIn(this.directory), clock: systemClock, log });
    this.gate = gate;
    this.agent = new MemberAgent({
      clock: systemClock,
      log,
      registry,
      keys: this.keys,
      gate,
      version: '1.0.0',
      region: '',
    });
    this.book = await startTestBook({
      version: '1.0.0',
      log,
      store: { directory: join(this.directory, 'data') },
      member: {
        gate,
        logSocket: this.server.socket,
        onStart: (store) => {
          this.store = store;
          this.agent.start(store);
        },
        // As in a cluster, each member has its own address and all use the same port.
        peers: { keys: this.keys, port: peerPort, hostOf: (pod) => this.peerHostOf(pod, this.name) },
      },
      admit: async () => {
        // Like the data guard, admit a restarted container while the API server is unavailable.
        if (leases.isUnavailable && this.book !== undefined) return;
        while (!this.agent.hasOwnLog) await pause(systemClock, 10, this.stopping.signal);
      },
      host: hostOf(this.name),
      binary: { port: 0 },
      adminSocket: join(this.directory, 'admin'),
      publish,
      ...this.overrides,
    });
  }

  async stopBook(): Promise<void> {
    // A member that has never been admitted has no book.
    if (this.book === undefined) await this.store?.close();
    for (const { run } of this.book?.stopSteps ?? []) await run();
    await this.agent.stop();
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.stopBook();
    await this.server.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Returns a distinct loopback address for each pod. */
export const hostOf = (pod: string): string => `127.0.0.${Number(pod.slice(-1)) + 1}`;

export interface Pods {
  readonly leases: Leases;
  readonly members: readonly Member[];
  /** The peer port that every member listens on, each at its own address. */
  readonly peerPort: number;
}

/**
 * Starts `count` members and waits until all of them are voters and the leader accepts orders. `fill` can create the
 * data directory of the first member, as a restore does.
 */
export async function startPods(
  count: number,
  publish?: Publish,
  fill?: (directory: string) => Promise<unknown>,
  overrides?: Partial<BookServiceOptions>,
  peerHostOf: PeerHostOf = hostOf,
): Promise<Pods> {
  const leases = new Leases();
  leases.make('spot-leader', { [quorumKeys.wanted]: String(count) });
  const members = Array.from({ length: count }, (_, ordinal) => new Member(ordinal, overrides, peerHostOf));
  for (const { name } of members) leases.make(name);
  await fill?.(join(members[0]?.directory ?? '', 'data'));
  await Promise.all(members.map((member) => member.startServer()));
  const [peerPort = 0] = await freePorts(1);
  await Promise.all(members.map((member) => member.startBook(leases, peerPort, publish)));
  await untilAllVote(members.map(({ store }) => store?.log));
  await until('the leader has listed the symbol', () => leaderAmong(members).book.store.exchange.markets.size > 0);
  return { leases, members, peerPort };
}

export function leaderAmong(members: readonly Member[]): Member {
  const leader = members.find(({ book }) => book.store.member?.leads);
  if (leader === undefined) throw new Error('no member is the leader');
  return leader;
}

/** Pauses the Raft sidecar of a follower, which then lags but still forwards requests to the leader. */
export function pauseFollower(members: readonly Member[]): { readonly follower: Member; readonly resume: () => void } {
  const follower = members.find((member) => member !== leaderAmong(members));
  if (follower === undefined) throw new Error('the book has no follower');
  process.kill(follower.server.pid, 'SIGSTOP');
  return { follower, resume: () => void process.kill(follower.server.pid, 'SIGCONT') };
}

/** Places an order through a member. Resolves to the order ID, or to the error code if the order is rejected. */
export async function place({ book }: Pick<Member, 'book'>, clientOrderId: string): Promise<string | undefined> {
  const response = await fetch(`${book.address}/v1/orders`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.001', clientOrderId }),
    signal: AbortSignal.timeout(15_000),
  });
  const { id, code } = (await response.json()) as { id?: string; code?: string };
  return id ?? code;
}
