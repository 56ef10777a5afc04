import { join } from 'node:path';
import { createService, type ServiceOptions } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import type { Admission } from '../admission/admission.ts';
import { createOrderGateway } from '../admission/order-gateway.ts';
import {
  addFreshReads,
  awaitPendingCommands,
  type FreshReadsOptions,
  isForLeader,
  reached,
  SEQUENCE_HEADER,
} from '../api/fresh-reads.ts';
import { type HistoryAddress, HistoryProxy } from '../api/history-proxy.ts';
import { HistoryTokens } from '../api/keys/history-tokens.ts';
import { KeyAuthentication } from '../api/keys/key-authentication.ts';
import { KeyVerifier } from '../api/keys/key-verifier.ts';
import { RootSecret } from '../api/keys/root-secret.ts';
import { addKeyRoutes } from '../api/keys/routes.ts';
import { monitorRootSecret } from '../api/keys/secret-monitor.ts';
import { openPeerChannel } from '../api/private/peers.ts';
import { isRepeatable } from '../api/repeatable.ts';
import { addRoutes } from '../api/rest/routes.ts';
import { addMarketData } from '../api/streams/market-data.ts';
import type { TimelineOptions } from '../api/timeline.ts';
import type { ArchivedSequence } from '../backup/archived-sequence.ts';
import type { BookStore } from '../log/book-store.ts';
import type { CommandGate } from '../members/command-gate.ts';
import { Forwarding } from '../members/forwarding/forwarding.ts';
import type { LeaderRoute } from '../members/forwarding/leader-route.ts';
import { LeaderSequence } from '../members/forwarding/leader-sequence.ts';
import { VolumeFile } from '../members/volume-file.ts';
import { addPageRoutes, type PageMode } from '../page/routes.ts';
import type { Publication } from '../publishing/publication.ts';
import type { BookConfig } from './symbols.ts';

interface HttpApis {
  readonly app: FastifyInstance;
  /** Undefined unless the book has a route to other members. */
  readonly forwarding: Forwarding | undefined;
  /** Takes a report of the backup pod, which reads from only one member, and passes it on to the others. */
  readonly onArchived: (sequence: number) => void;
}

interface HttpApisOptions extends Omit<ServiceOptions, 'name'>, Pick<TimelineOptions, 'leaseTimeline'> {
  readonly store: BookStore;
  readonly config: Pick<BookConfig, 'balances'>;
  readonly publication: Publication | undefined;
  readonly history?: HistoryAddress | undefined;
  readonly directory: string;
  readonly route: LeaderRoute | undefined;
  readonly apiKeySecret?: string | undefined;
  readonly publicMarketData?: boolean | undefined;
  readonly page?: PageMode | undefined;
  readonly gate?: Pick<CommandGate, 'readRejection'> | undefined;
  readonly hasBackups: () => boolean;
  readonly archived: ArchivedSequence | undefined;
}

/** Anonymous clients have their own WebSocket connections and waiting requests, which must fit beside the others. */
const PUBLIC_LIMITS = { connections: 3_500, connectionsPerAddress: 2_750 };

/** Creates the HTTP server with the routes of all APIs, without starting to listen. */
export function createHttpApis(options: HttpApisOptions, admission: Admission): HttpApis {
  const { version, log, accessLog, auth, registry, store, publication, route, directory, leaseTimeline } = options;
  const { clock, exchange, sequencer, listed } = admission.options;
  const reads = { clock, exchange, sequencer, barrier: async () => store.log.barrier?.() };
  const { keys, secret, leaderSequence } = createKeys(options, reads);
  const authentication = new KeyAuthentication({ clock, keys, publicMarketData: options.publicMarketData === true });
  const limits = { ...(options.publicMarketData === true && PUBLIC_LIMITS), ...options.limits };
  const secured = auth !== undefined;
  const app = createService({
    ...options,
    limits,
    name: 'Sluice order book',
    admitsWithoutToken: authentication.admits,
  });
  if (options.gate !== undefined) withholdUnstarted(app, options.gate, store);
  const forwarding =
    route &&
    new Forwarding(app, {
      ...route,
      onSend: (reply) => void reply.header(SEQUENCE_HEADER, String(exchange.sequence)),
      accessLog,
      tracing: options.tracing,
      apiKeys: keys,
      isSecured: secured,
      isForLeader,
      isRepeatable,
      hasUnknownKey: authentication.hasUnknownKey,
    });
  authentication.attach(app);
  addPageRoutes(app, options.page ?? 'off');
  leaderSequence?.serve(app);
  const stopMonitor = secret && monitorRootSecret({ clock, log, secret, exchange });
  app.addHook('onClose', async () => stopMonitor?.());
  const tokens = keys && new HistoryTokens(keys, clock);
  tokens?.servePublicKey(app);
  const history = options.history && new HistoryProxy(options.history, exchange, tokens);

  awaitPendingCommands(app, sequencer);
  // A client of an unreplicated book needs sequence numbers only to wait for the trade history.
  if (store.log.barrier !== undefined || publication?.hasEvents || history !== undefined)
    addFreshReads(app, reads, secured);
  const gateway = createOrderGateway(admission);
  const { archived, hasBackups } = options;
  const untilArchived = () => (hasBackups() ? archived?.reach(exchange.irreversibleThrough) : undefined);
  const shared = { clock, log, exchange, sequencer, listed, history, keys, gateway, leaseTimeline, untilArchived };
  addRoutes(app, {
    ...shared,
    store,
    version,
    secured,
    publication: () => publication?.status(),
  });
  addKeyRoutes(app, { ...shared, secured });
  const firstSequence = firstMessage(store, clock);
  const armedFile = new VolumeFile(join(directory, 'cancel-on-disconnect.json'));
  addMarketData(app, { ...shared, registry, auth, accessLog, armedFile, peers: route, firstSequence });
  const advance = ({ sequence }: { readonly sequence: number }): void => archived?.advance(sequence);
  const broadcast = openPeerChannel(app, { clock, peers: route }, '/peers/archived', advance);
  const onArchived = (sequence: number): void => {
    advance({ sequence });
    void broadcast({ sequence });
  };
  return { app, forwarding, onArchived };
}

/** An empty or outdated book would tell clients that their orders are gone. A follower may learn of the start late. */
function withholdUnstarted(app: FastifyInstance, gate: NonNullable<HttpApisOptions['gate']>, store: BookStore): void {
  app.addHook('onRequest', (request, _reply, done) => {
    const mayBeUnstarted = store.member?.leads === true || store.exchange.sequence === 0;
    const rejection = mayBeUnstarted ? gate.readRejection() : undefined;
    done(rejection === undefined || request.routeOptions.url === '/v1/status' ? undefined : rejection);
  });
}

function createKeys({ auth, apiKeySecret, route, config }: HttpApisOptions, reads: FreshReadsOptions) {
  if (auth === undefined || apiKeySecret === undefined) return {};
  const { clock, exchange, barrier } = reads;
  const leaderSequence = route && new LeaderSequence(route, () => barrier().then(() => exchange.sequence));
  const catchUp = leaderSequence && (async (waits: boolean) => reached(await leaderSequence.read(waits), reads));
  const secret = new RootSecret(apiKeySecret, clock);
  const keys = new KeyVerifier({ clock, exchange, secret, catchUp, reservedAccount: config.balances?.reservedAccount });
  return { keys, secret, leaderSequence };
}

/**
 * Returns the first sequence number for market data messages, which must increase across restarts. Without replication,
 * each epoch gets 2^32 numbers. A member's epochs are log indexes, which are far apart and shared by all members, so a
 * member uses the time instead. That allows 4,096 numbers per millisecond between starts.
 */
function firstMessage({ log, member }: BookStore, clock: Clock): number {
  return member === undefined ? log.epoch * 2 ** 32 : clock.now() * 2 ** 12;
}
