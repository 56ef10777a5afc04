import type { Socket } from 'node:net';
import {
  type Access,
  type AccessLog,
  type AuthConfig,
  type CertificateFiles,
  type CodedError,
  checkPorts,
  closeService,
  createAdminServer,
  createHealth,
  createRateLimit,
  createShutdown,
  createTokenVerifier,
  type Health,
  openAdminSocket,
  openPeerPort,
  openServerCertificate,
  type ShutdownStep,
  type Tracing,
  withScheme,
} from '@sluice/kit';
import { type Clock, every } from '@sluice/runtime/clock';
import { createRegistry, type Logger } from '@sluice/runtime/telemetry';
import { Admission } from '../admission/admission.ts';
import { checkBinanceNames } from '../api/binance/symbols.ts';
import { type BinaryLimits, BinaryListener } from '../api/binary/listener.ts';
import type { HistoryAddress } from '../api/history-proxy.ts';
import type { TimelineOptions } from '../api/timeline.ts';
import { ArchivedSequence } from '../backup/archived-sequence.ts';
import type { BookStore } from '../log/book-store.ts';
import { takeDirectory } from '../log/data-directory.ts';
import { disk as realDisk } from '../log/journal/disk.ts';
import { ReplicatedStore } from '../log/replicated/replicated-store.ts';
import { Sequencer } from '../log/sequencer.ts';
import { SNAPSHOT_EVERY, Store, type StoreOptions } from '../log/store.ts';
import type { CommandGate } from '../members/command-gate.ts';
import type { LeaderRoute } from '../members/forwarding/leader-route.ts';
import { connectToLeader } from '../members/forwarding/tunnel.ts';
import { LogReader } from '../members/log-reader.ts';
import { receiveRenewal } from '../members/renewal.ts';
import type { BookMetrics } from '../metrics.ts';
import type { PageMode } from '../page/routes.ts';
import { Publication, type PublicationOptions, type PublicationReport } from '../publishing/publication.ts';
import { balanceCommands, checkBalances } from './balance-commands.ts';
import { createBookMetrics, observeBook } from './book-metrics.ts';
import { observeForAccessLog } from './command-access.ts';
import { traceCommand } from './command-trace.ts';
import { checkSymbols, configuration, delistingCommands } from './configuration.ts';
import { sweepExpired } from './expiry-sweep.ts';
import { readFormerJournal, removeFormerJournal, requireNoReplicatedLog } from './former-journal.ts';
import { createHttpApis } from './http-apis.ts';
import type { BookConfig } from './symbols.ts';
import { VolumeState } from './volume-state.ts';
import { observeVolume, type VolumeUsage } from './volume-usage.ts';

const UPGRADE_CHECK_MS = 1_000;

type Registry = ReturnType<typeof createRegistry>;

export interface BookServiceOptions extends Pick<TimelineOptions, 'leaseTimeline'> {
  readonly version: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** The access log. If absent, requests are not logged. */
  readonly accessLog?: AccessLog | undefined;
  readonly tracing?: Tracing | undefined;
  readonly config: Omit<BookConfig, 'auth'>;
  readonly store: Omit<StoreOptions, 'log'>;
  /** The replication options. If absent, the book is not replicated and keeps a journal in the directory of `store`. */
  readonly member?: MemberOptions | undefined;
  /** A startup check that is awaited after the store has loaded its data, and before anything is written or served. */
  readonly admit?: ((store: BookStore) => Promise<void>) | undefined;
  /** How far the backups of a standalone book reach. A member learns that from the backup pod. */
  readonly archived?: ArchivedSequence | undefined;
  readonly host: string;
  readonly port: number;
  /** The port of the metrics and health endpoints. If absent, they are not served. */
  readonly adminPort?: number | undefined;
  /**
   * The path of the admin Unix socket. If absent, admin routes are available only to tokens with the required scope.
   */
  readonly adminSocket?: string | undefined;
  /** The port and limits of the binary protocol. If absent, the binary port is not opened. */
  readonly binary?: { readonly port: number; readonly limits?: Partial<BinaryLimits> } | undefined;
  /** The options for publishing trades to a broker. If absent, trades are not published. */
  readonly publish?: Omit<PublicationOptions, 'clock' | 'log' | 'registry' | 'directory'> | undefined;
  /** The trade history whose routes this book serves too. */
  readonly history?: HistoryAddress | undefined;
  /** The maximum number of commands waiting to be written to disk. */
  readonly maxPending: number;
  /** The maximum number of open orders across all accounts and symbols. */
  readonly maxOpenOrders: number;
  readonly auth: AuthConfig | undefined;
  /** The file with the root secret of the API keys. If absent, or without `auth`, API keys are not accepted. */
  readonly apiKeySecret?: string | undefined;
  /** Whether market data is served without credentials although `auth` is set. */
  readonly publicMarketData?: boolean | undefined;
  /** Which requests get the web page. Default: `off`. */
  readonly page?: PageMode | undefined;
  readonly hosts?: Access['hosts'];
  /** The server's TLS certificate files. If absent, clients connect without TLS. */
  readonly tls?: CertificateFiles | undefined;
}

/** Options for one member of a replicated order book. */
export interface MemberOptions {
  /** The socket path of this member's Raft sidecar. */
  readonly logSocket: string;
  /** Called with the member's store at startup, before the member has caught up with the replicated log. */
  readonly onStart?: (store: ReplicatedStore) => void;
  /** Returns the reason why this member is not ready for clients, or undefined if it is ready. */
  readonly readiness?: () => string | undefined;
  /**
   * How to reach the other members. If absent, a follower rejects requests that only the leader can serve instead of
   * forwarding them.
   */
  readonly peers?: MemberPeers;
  /** Stops the order book from accepting commands, for example after a standby has been promoted. */
  readonly gate?: Pick<
    CommandGate,
    | 'attach'
    | 'rejection'
    | 'readRejection'
    | 'opened'
    | 'awaitRenewal'
    | 'hasBackups'
    | 'promotedThrough'
    | 'hasOnlyPeersOf'
  >;
}

interface MemberPeers extends Pick<LeaderRoute, 'keys' | 'hostOf'> {
  readonly port: number;
}

export interface BookService {
  /** The base URL of the service, such as `http://127.0.0.1:8080`. */
  readonly address: string;
  readonly adminPort: number | undefined;
  readonly binaryPort: number | undefined;
  readonly adminSocket: string | undefined;
  readonly store: BookStore;
  /** Returns the publishing status, or undefined if publishing is disabled or has not reported yet. */
  readonly publication: () => PublicationReport | undefined;
  /** Reports whether orders are rejected because the journal's volume is full. */
  readonly isVolumeFull: () => boolean;
  readonly volumeUsage: () => VolumeUsage | undefined;
  /** Returns the IDs of the members to which this one can forward commands without a handshake. */
  readonly connectedMembers: () => readonly string[];
  readonly health: Health;
  /** The steps of a graceful shutdown, in order. */
  readonly stopSteps: readonly ShutdownStep[];
}

/**
 * Starts an order book: first the health endpoints, then the data directory, then the protocols. If a port is in use,
 * it rejects before creating anything. On a coded error from the store, outbox or configuration, it stops everything
 * that it started and then rejects.
 */
export async function startBook(options: BookServiceOptions): Promise<BookService> {
  checkBinanceNames(options.config.symbols.map(({ name }) => name));
  await checkPorts(options.host, [options.port, options.adminPort, options.binary?.port]);
  const health = createHealth();
  const stopSteps: ShutdownStep[] = [];
  try {
    return await start(options, health, stopSteps);
  } catch (error) {
    await createShutdown({ log: options.log, health, steps: stopSteps }).stop('startup failed');
    throw error;
  }
}

/**
 * Starts the components and prepends each one's shutdown step to `stopSteps` right away, so that they stop in reverse
 * order.
 */
async function start(options: BookServiceOptions, health: Health, stopSteps: ShutdownStep[]): Promise<BookService> {
  const { version, clock, log, config, host, port } = options;
  const stopsWith = (name: string, run: ShutdownStep['run']): void => void stopSteps.unshift({ name, run });
  const registry = createRegistry();
  let isOpen = false;
  const certificate = options.tls && (await openServerCertificate({ ...options.tls, clock, log }));
  stopsWith('certificate', () => certificate?.close());
  const notReady =
    options.member === undefined ? 'the journal has not been replayed yet' : 'not caught up with the other members yet';
  health.addReadiness('journal', () => (isOpen ? undefined : notReady));
  if (options.member?.readiness !== undefined) health.addReadiness('member', options.member.readiness);
  const admin = createAdminServer({ registry, health, hosts: options.hosts });
  stopsWith('admin', () => admin.close());
  const adminPort = options.adminPort === undefined ? undefined : await admin.listen(options.adminPort, host);

  const publication = createPublication(options, registry);
  const store = await startStore(options, publication);
  stopsWith('store', async () => {
    await store.close();
    await publication?.close();
  });
  stopsWith('publisher', () => publication?.stop());
  const check = async (): Promise<void> => options.admit?.(store);
  await (store.admit?.(check) ?? check());
  // Fail now, and not when this member becomes the leader and can no longer apply the configuration.
  checkSymbols(store.exchange, config.symbols);
  checkBalances(store.exchange, config.balances);
  const metrics = createBookMetrics(registry, config.symbols);
  const volume = new VolumeState(options.store.directory);
  const sequencer = createSequencer(options, store, metrics, volume);
  options.member?.gate?.attach(sequencer, store.exchange);
  observeBook(metrics, store, sequencer);
  const volumeUsage = observeVolume(metrics.volumeUsed, options.store.directory);
  // Only a restart, which rereads the disk, recovers a journal or outbox that has failed permanently.
  health.addLiveness('journal', () => sequencer.failure?.message);
  health.addLiveness('outbox', () => publication?.failure?.message);

  const reservedSubject = config.balances?.reservedAccount;
  const auth = options.auth && createTokenVerifier({ config: options.auth.jwt, reservedSubject, registry });
  const admission = createAdmission(options, store, sequencer, publication, metrics);
  const route = leaderRoute(store, options.member?.peers, clock);
  const { gate } = options.member ?? {};
  const archived = gate === undefined ? options.archived : new ArchivedSequence(clock);
  // A member of release 1.0.0 would not pass on the reports of the backup pod.
  const hasBackups = (): boolean => gate === undefined || (gate.hasBackups && store.exchange.isUpgraded);
  const { directory } = options.store;
  const parts = { auth, registry, health, certificate, store, publication, route, directory, gate, archived };
  const { app, forwarding, onArchived } = createHttpApis({ ...options, ...parts, hasBackups }, admission);
  stopsWith('service', async () => {
    await closeService(app);
    auth?.close();
  });
  if (archived !== undefined)
    publication?.holdEvents(() => (hasBackups() ? Math.max(archived.sequence, gate?.promotedThrough ?? 0) : undefined));
  await publication?.start(sequencer, store.log);
  if (archived !== undefined) archived.onAdvance = () => publication?.releaseEvents();
  let binary: BinaryListener | undefined;
  const reserve = (): void => store.exchange.reserve(options.maxOpenOrders);
  // Preallocate memory for open orders now, because orders are already waiting by the time a member becomes the leader.
  reserve();
  const mayUpgrade = (): boolean => options.member?.gate?.hasOnlyPeersOf(version) ?? true;
  const configure = (): Promise<void> => sequencer.submitAll(configuration(store.exchange, config, mayUpgrade()));
  await store.open({
    lead: async () => {
      // A paused or fenced leader must publish what it has, although it cannot commit its configuration.
      if (options.member?.gate?.rejection() !== undefined) await publication?.lead(store.exchange);
      await options.member?.gate?.opened();
      if (store.member?.leads === false) return;
      await configure();
      await sequencer.submitAll(delistingCommands(store.exchange, config, clock.now()));
      await sequencer.submitAll(balanceCommands(store.exchange, config.balances, clock.now()));
      reserve();
      await publication?.lead(store.exchange);
    },
    follow: () => {
      binary?.follow();
      publication?.follow(store.exchange);
    },
    applied: () => sequencer.announce(),
  });
  const stopSweeps = sweepExpired(clock, store.exchange, sequencer);
  // The last member of a rolling update restarts after the leader has applied its configuration.
  const stopUpgrades = every(clock, UPGRADE_CHECK_MS, () => {
    const isDue = !store.exchange.isUpgraded && store.member?.leads === true && mayUpgrade();
    if (isDue) configure().catch((error) => log.debug({ err: error }, 'cannot upgrade the log yet; retrying'));
  });
  stopsWith('orders', () => {
    stopUpgrades();
    stopSweeps();
    return sequencer.stop();
  });
  const { adminSocket, member } = options;
  if (options.binary !== undefined) {
    const leader = route && {
      isHere: () => route.member().leads,
      connect: (address: string) => connectToLeader(route, address),
    };
    const shared = { admission, auth, registry, certificate, leader };
    binary = await BinaryListener.start({ ...options, ...options.binary, ...shared });
    stopsWith('binary port', () => binary?.stop());
  }
  if (adminSocket !== undefined) stopSteps.unshift(await openAdminSocket(app, adminSocket, registry));
  if (member?.peers !== undefined) {
    const onTunnel = binary?.takeTunnel;
    const reader = new LogReader(member.logSocket, onArchived);
    const onReader = (socket: Socket, after: number): void => reader.take(socket, after);
    const peerPort = await openPeerPort(app, {
      ...{ host, registry, onReader },
      ...member.peers,
      ...(gate && { onRenewal: (socket: Socket) => receiveRenewal(socket, gate.awaitRenewal()) }),
      ...(onTunnel && { onTunnel }),
      ...(forwarding && { onLink: forwarding.onLink }),
    });
    stopSteps.unshift(peerPort.stopStep);
    stopsWith('log reader', () => reader.close());
  }
  const address = withScheme(await app.listen({ host, port }), certificate);
  // Transfer leadership before stopping anything else, so that later requests are forwarded to the new leader.
  if (store.handOver !== undefined) stopsWith('hand over', () => store.handOver?.());
  isOpen = true;
  forwarding?.peers.connect();
  const connectedMembers = (): string[] => forwarding?.peers.connected ?? [];
  const report = (): PublicationReport | undefined => publication?.report();
  const reports = { publication: report, volumeUsage, connectedMembers, isVolumeFull: (): boolean => volume.isFull() };
  return { address, adminPort, binaryPort: binary?.port, adminSocket, store, ...reports, health, stopSteps };
}

/**
 * Returns the route from this member to the leader, or undefined if the book is not replicated or has no peers
 * configured.
 */
function leaderRoute(store: BookStore, peers: MemberPeers | undefined, clock: Clock): LeaderRoute | undefined {
  const { member } = store;
  if (peers === undefined || member === undefined) return undefined;
  return { ...peers, clock, member: () => store.member ?? member };
}

/** Starts a local journal store, or a replicated store if this process is a member. */
async function startStore(
  { clock, log, store, member, publish }: BookServiceOptions,
  publication: Publication | undefined,
): Promise<BookStore> {
  if (member === undefined) {
    await requireNoReplicatedLog({ ...store, log });
    return Store.start({ ...store, ...publication?.hooks, log });
  }
  const { listeners = () => [], beforeSnapshot = async () => undefined } = publication?.hooks ?? {};
  const { directory, snapshotEvery = SNAPSHOT_EVERY, disk = realDisk } = store;
  const former = await readFormerJournal({ ...store, log }, publish && { clock, directory, ...publish });
  const taken = await takeDirectory(directory, disk);
  const { logSocket: socket, onStart = () => undefined } = member;
  const started = await ReplicatedStore.start({
    clock,
    log,
    socket,
    directory: taken,
    snapshotEvery,
    memory: store.memory,
    former,
    listeners,
    beforeSnapshot,
    onStart,
  });
  if (former !== undefined) await removeFormerJournal(directory);
  return started;
}

function createPublication({ clock, log, store, publish }: BookServiceOptions, registry: Registry) {
  if (publish === undefined) return undefined;
  return new Publication({ clock, log, registry, directory: store.directory, ...publish });
}

function createSequencer(
  { maxPending, accessLog, tracing, member }: BookServiceOptions,
  store: BookStore,
  metrics: BookMetrics,
  volume: VolumeState,
): Sequencer {
  return new Sequencer({
    exchange: store.exchange,
    log: store.log,
    maxPending,
    fence: member?.gate,
    onCommit: (commands, bytes) => {
      metrics.commitCommands.observe(commands);
      metrics.journalBytes.inc(bytes);
      volume.committed(bytes);
    },
    onRejected: (error) => volume.rejected(error),
    onQuiet: () => store.snapshotIfDue(),
    observe: accessLog && (() => observeForAccessLog(accessLog)),
    trace: tracing && (() => traceCommand(tracing)),
  });
}

/** Creates the admission checks that an order passes before it reaches the sequencer. All protocols share them. */
function createAdmission(
  { clock, config, maxOpenOrders }: BookServiceOptions,
  { exchange }: BookStore,
  sequencer: Sequencer,
  publication: Publication | undefined,
  metrics: BookMetrics,
): Admission {
  const { limits, symbols, accounts = new Map() } = config;
  const listed = new Set(symbols.map(({ name }) => name));
  const ownRates = Array.from(accounts, ([account, own]) => [account, own.ordersPerSecond] as const);
  const rateLimit = createRateLimit(clock, limits.ordersPerSecondPerAccount, new Map(ownRates));
  const rejection = (): CodedError | undefined => publication?.rejection();
  return new Admission({
    clock,
    exchange,
    sequencer,
    listed,
    rateLimit,
    maxOpenOrders,
    rejection,
    metrics,
    reservedAccount: config.balances?.reservedAccount,
  });
}
