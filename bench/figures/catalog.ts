/** A row of docs/performance/targets.md. */
export interface Measurement {
  readonly title: string;
  /** What ran beside Sluice in each round. With a peer, the target applies to the ratio of the two. */
  readonly peer?: string;
  readonly atLeast?: number;
  readonly atMost?: number;
  /** Hides the two results, because another row has that figure from a different setup. */
  readonly ratioOnly?: true;
  /** The title in the README, for the rows that it repeats. */
  readonly headline?: string;
}

/** The measurements of each command. A command replaces all its results at once. */
export const catalog = {
  'bench-rollouts': {
    severed: {
      title: 'Streams severed by a rollout, %',
      peer: 'Argo Rollouts',
      atMost: 0,
      headline: 'Open streams severed by a rollout on kind, %',
    },
    severedBySleep: { title: 'The same', peer: 'Deployment with a `preStop` sleep' },
  },
  'headlines ONLY=etcd': {
    peak: { title: 'REST orders/s, three members on kind', peer: 'etcd over JSON', atLeast: 2 },
    peakToGrpc: {
      title: 'The same',
      peer: 'etcd over gRPC',
      headline: 'Durable REST orders per second, three members on kind',
    },
    forwarding: { title: 'The same', peer: 'leader Service', atLeast: 0.85 },
    secured: { title: 'The same with JWT, TLS and backups', peer: 'without', atLeast: 0.75 },
    cpu: { title: 'CPU per order at 200/s, µs', peer: 'etcd', atMost: 0.7 },
    latency: { title: 'p50 at 200/s, ms', peer: 'etcd', atMost: 0.8 },
    idle: { title: 'Idle CPU, millicores', peer: 'etcd', atMost: 0.7 },
    counter: { title: 'Numbers/s, three `Strict` replicas on kind', peer: 'etcd over JSON', atLeast: 3 },
  },
  'headlines ONLY=standalone': {
    transfer: { title: 'Interruption by a leadership transfer, ms' },
    kill: { title: "Interruption if the leader's Raft sidecar is killed, ms" },
    hang: { title: 'Interruption if that sidecar hangs, ms', atMost: 500 },
    snapshots: { title: 'p99 with snapshots, one member, ms', peer: 'without', atMost: 2 },
    snapshotsOfThree: { title: 'The same, three members', peer: 'without', atMost: 2 },
  },
  'headlines ONLY=drills': {
    update: { title: 'Longest interruption by a rolling update on kind, ms', atMost: 500 },
    importJournal: { title: 'Interruption by scaling up from a file journal, ms', peer: 'restart', atMost: 1 },
    scale: { title: 'Longest interruption by other scaling, ms' },
  },
  'bench-rest': {
    peak: { title: 'REST orders/s, one member', peer: 'empty fastify route', atLeast: 0.7 },
    cpu: { title: 'CPU per order, µs', peer: 'empty fastify route' },
  },
  'bench-rest TRACING=1': {
    sampled: { title: 'CPU per order if 1 in 100 is traced', peer: 'tracing off', atMost: 1.05, ratioOnly: true },
  },
  'bench-binary': {
    peak: { title: 'Binary commands/s, one member', atLeast: 500_000 },
    latency: { title: 'p99 at 250,000/s, ms', atMost: 50 },
  },
  'bench-members': {
    peak: {
      title: 'Binary commands/s, three members',
      peer: 'NATS JetStream storing the bytes',
      headline: 'Durable binary commands per second, three members as local processes',
    },
    toOne: { title: 'The same', peer: 'one member', atLeast: 0.4, ratioOnly: true },
    toNoEngine: { title: 'The same', peer: 'no matching', atLeast: 0.75 },
    latency: { title: 'p50 at 10,000/s, ms', atMost: 3 },
  },
  'bench-engine': {
    handedOver: { title: 'Messages/s, reports read by a second thread', atLeast: 10_000_000 },
    toNpm: { title: 'The same', peer: 'orderbook-match-engine', atLeast: 10 },
    toCpp: { title: 'Messages/s, one thread', peer: 'C++ `std::map`', atLeast: 1.2 },
    toStripped: { title: 'The same', peer: 'only limit orders', atLeast: 0.85 },
  },
  'bench-journal': {
    peak: { title: 'Journaled commands/s, no network', atLeast: 2_000_000 },
    latency: { title: 'p99 at half of that rate, ms', atMost: 2 },
    startup: { title: 'Startup with 1,000,000 orders and 10,000,000 commands, s', atMost: 5 },
  },
  'bench-accounts': {
    toExchangeCore: {
      title: 'Commands/s with balances and fees, in memory',
      peer: 'exchange-core',
      atLeast: 1,
      headline: 'Commands per second with balances and fees, in memory',
    },
    toPlain: { title: 'The same', peer: 'no balances', atLeast: 0.7 },
    toRelease: { title: 'The same', peer: '1.0.0-alpha.4', atLeast: 0.85 },
  },
  'bench-history': {
    latency: { title: 'p99 until a fill is readable at 1,000 orders/s, ms', atMost: 250 },
    ingest: { title: 'Commands/s stored by `ingest`', peer: 'bare `COPY`', atLeast: 0.5 },
    rest: { title: 'REST rate with account events', peer: 'only trades', atLeast: 0.8, ratioOnly: true },
    binary: { title: 'Binary rate with account events', peer: 'only trades', atLeast: 0.8, ratioOnly: true },
  },
  'bench-counter': {
    toRedis: {
      title: 'Numbers/s over HTTP with a JWT',
      peer: 'Redis `INCR` over HTTP',
      atLeast: 1.2,
      headline: 'Unique numbers per second, one per HTTP request',
    },
    toNextval: { title: 'The same', peer: 'PostgreSQL `nextval` over HTTP' },
    client: { title: 'Numbers/s with the TypeScript client', atLeast: 2_000_000 },
    gapless: { title: '`Gapless` numbers/s over HTTP', peer: '`UPDATE` over HTTP', atLeast: 10 },
    gaplessClient: { title: '`Gapless` numbers/s with the client', peer: '`UPDATE` by pgbench', atLeast: 10 },
  },
  'bench-runtime': {
    ready: {
      title: 'Time until 1,000 resources are Ready, s',
      peer: 'controller-runtime',
      atMost: 1,
      headline: 'Seconds for an operator to reconcile 1,000 resources',
    },
    readyToJava: { title: 'The same', peer: 'java-operator-sdk', atMost: 1 },
    readyToKopf: { title: 'The same', peer: 'kopf', atMost: 1 },
    memory: { title: 'Peak memory, MB', peer: 'controller-runtime' },
    memoryToJava: { title: 'The same', peer: 'java-operator-sdk', atMost: 1 },
    memoryToKopf: { title: 'The same', peer: 'kopf', atMost: 1 },
    idleMemory: { title: 'Idle memory, MB', atMost: 90 },
    idleWrites: { title: 'Writes while idle', atMost: 0 },
  },
  'bench-micro': {
    queue: { title: 'Queue keys/s with metrics, at the worst depth', atLeast: 1_000_000 },
    events: { title: 'Watch events of 2.5 kB per CPU second', atLeast: 100_000 },
    syncCpu: { title: 'CPU to cache 10,000 pods, s', atMost: 1 },
    cache: { title: 'Size of that cache, MB', atMost: 40 },
    metadataCache: { title: 'The same, only metadata', atMost: 5 },
    requests: { title: 'API requests/s', atLeast: 3_000 },
  },
  'bench-apps': {
    memory: { title: 'Operator memory after creating 500 apps with 2,000 pods, MB', atMost: 170 },
  },
} as const satisfies Record<string, Record<string, Measurement>>;

export type Command = keyof typeof catalog;

/** One value for each round. */
export interface Samples {
  readonly ours: readonly number[];
  readonly peer?: readonly number[];
}

export type SamplesOf<Name extends Command> = Readonly<Record<keyof (typeof catalog)[Name], Samples>>;

export interface Run {
  readonly commit: string;
  readonly machine: string;
  readonly samples: Readonly<Record<string, Samples>>;
}

/** The latest run of each command. */
export type Results = Readonly<Partial<Record<Command, Run>>>;
