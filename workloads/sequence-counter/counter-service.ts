import { REVISION_MARK } from '@sluice/contract';
import {
  type Access,
  AccessLog,
  type AuthConfig,
  awaitEndpointRemoval,
  closeService,
  createAdminServer,
  createHealth,
  createService,
  createTokenVerifier,
  type Health,
  type ServerCertificate,
  type ShutdownStep,
  type Tracing,
  withScheme,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { countWith, createMetrics, createRegistry, type Logger, type Metrics } from '@sluice/runtime/telemetry';
import type { Counters } from './gateway/access.ts';
import { createAdmission } from './gateway/admission.ts';
import { addNumberRoutes } from './gateway/number-routes.ts';
import { addCounterRoutes } from './gateway/routes.ts';
import { addSeriesRoutes } from './gateway/series-routes.ts';
import { counterMetrics } from './metrics.ts';
import type { NumberSource, SourceTelemetry } from './number-source.ts';

export interface CounterServiceOptions extends Counters {
  readonly version: string;
  readonly log: Logger;
  /** Whether to log every request. */
  readonly accessLog?: boolean | undefined;
  readonly tracing?: Tracing | undefined;
  readonly source: (telemetry: SourceTelemetry) => NumberSource;
  readonly auth?: AuthConfig | undefined;
  readonly hosts?: Access['hosts'];
  /** The rate limit for each subject. If absent, there is no limit. */
  readonly numbersPerSecondPerSubject?: number | undefined;
  /** The server's TLS certificate. If absent, the service uses plain HTTP. */
  readonly certificate?: ServerCertificate | undefined;
  /**
   * Reports whether this replica has published the key that other replicas authenticate it by. Absent if it has no
   * peers.
   */
  readonly isKeyPublished?: (() => boolean) | undefined;
}

export interface CounterService {
  readonly health: Health;
  readonly source: NumberSource;
  readonly metrics: Metrics<typeof counterMetrics>;
  /** Starts the service and resolves to the address that it listens on. */
  listen(port: number, host: string): Promise<string>;
  listenAdmin(port: number, host: string): Promise<number>;
  /**
   * Returns the steps of a graceful shutdown, in order. `lameDuckMs` is how long new requests are still accepted and
   * forwarded.
   */
  stopSteps(lameDuckMs: number): ShutdownStep[];
}

/**
 * Returns a function that waits until the event loop has read all requests of the current turn, and then resumes them
 * together. Responses that are sent together wake their client only once. With 64 connections from one client, this
 * nearly doubles the throughput and halves the median latency.
 */
function createResponseBatcher(): () => Promise<void> {
  let turn: Promise<void> | undefined;
  return () => {
    turn ??= new Promise((resolve) => {
      setImmediate(() => {
        turn = undefined;
        resolve();
      });
    });
    return turn;
  };
}

/** Assembles one replica. Nothing runs until `listen` is called. */
export function createCounterService(options: CounterServiceOptions): CounterService {
  const { log, counters, certificate, tracing, hosts } = options;
  const registry = createRegistry();
  const health = createHealth();
  const metrics = createMetrics(counterMetrics, registry);
  // Initialize each series to 0. A series that starts above 0 has no rate until its second change.
  const issuedCounts = new Map(counters.map(({ name }) => [name, countWith(metrics.numbers, { counter: name })]));
  for (const count of issuedCounts.values()) count(0);
  const source = options.source({ registry, metrics });
  const endOfTurn = createResponseBatcher();
  const admit = createAdmission(systemClock, options.numbersPerSecondPerSubject);
  const claims = counters.flatMap(({ series }) => series?.parts.flatMap(({ claim }) => claim ?? []) ?? []);
  const auth = options.auth && createTokenVerifier({ config: options.auth.jwt, registry, claims });
  const accessLog = options.accessLog === true ? new AccessLog(log, systemClock) : undefined;
  const app = createService({ ...options, name: 'Sluice sequence counter', accessLog, registry, health, auth });
  addCounterRoutes(app, {
    counters,
    defaultCounter: options.defaultCounter,
    next: async (request) => {
      admit(request);
      await endOfTurn();
      const allocation = source.next(request);
      tracing?.observe('allocate', allocation);
      const grant = await allocation;
      issuedCounts.get(request.counter)?.(request.count);
      const fields = accessLog?.current;
      if (fields !== undefined) {
        Object.assign(fields, {
          counter: request.counter,
          series: request.series,
          count: request.count,
          first: grant.ranges[0]?.first.toString(),
        });
      }
      return grant;
    },
    record: () => source.view().record,
  });
  if (source.book !== undefined) {
    addNumberRoutes(app, options, source.book);
    addSeriesRoutes(app, options, source.book);
  }
  const admin = createAdminServer({ registry, health, hosts });
  addChecks(health, source, options.isKeyPublished);
  exposeState(metrics, source);

  return {
    health,
    source,
    metrics,
    listen: async (port, host) => {
      source.start();
      return withScheme(await app.listen({ port, host }), certificate);
    },
    listenAdmin: (port, host) => admin.listen(port, host),
    stopSteps: (lameDuckMs) => [
      ...source.stopSteps({ name: 'service', run: () => closeService(app) }, (isAlone) =>
        awaitEndpointRemoval(systemClock, health, lameDuckMs, isAlone),
      ),
      {
        name: 'listeners',
        run: async () => {
          auth?.close();
          certificate?.close();
          await admin.close();
        },
      },
      ...(tracing === undefined ? [] : [tracing.stopStep]),
    ],
  };
}

/**
 * Adds the readiness checks. A replica becomes ready after its first read of the ledger, whatever the result, and after
 * it has connected to the holder that the ledger names. It then stays ready: requests wait while there is no holder, and
 * get an error with the reason while there is no ledger. Removing all replicas from the Service at once would give
 * clients no explanation.
 */
function addChecks(health: Health, source: NumberSource, isKeyPublished: (() => boolean) | undefined): void {
  let hasStarted = false;
  health.addReadiness('ledger', () => {
    hasStarted ||= source.hasReadLedger && source.isConnecting !== true;
    if (hasStarted) return undefined;
    return source.hasReadLedger
      ? 'this replica has not connected to the holder yet'
      : 'the ledger has not been read yet';
  });
  if (isKeyPublished !== undefined)
    health.addReadiness('key', () =>
      isKeyPublished() ? undefined : 'this replica has not published its peer TLS key in its Lease yet',
    );
}

/** Sets the gauges at scrape time, so that no other code has to keep them up to date. */
function exposeState(metrics: Metrics<typeof counterMetrics>, source: NumberSource): void {
  const collect = (): void => {
    const view = source.view();
    for (const [counter, count] of view.reservedNumbers) metrics.reservedNumbers.set({ counter }, count);
    for (const [counter, { high }] of view.record?.marks ?? [])
      if (counter !== REVISION_MARK) metrics.highWater.set({ counter }, Number(high));
    metrics.holds.set(view.holds ? 1 : 0);
    metrics.epoch.set(Number(view.record?.epoch ?? 0n));
    metrics.leaseSeconds.set(view.holds ? Math.max(view.deadlineInMs ?? 0, 0) / 1000 : 0);
    metrics.waiting.set(source.waiting);
    metrics.regressed.set(view.refusalReason === undefined ? 0 : 1);
  };
  // On each scrape, prom-client calls a metric's `collect` before it reads the metrics registered after that one.
  Object.assign(metrics.reservedNumbers, { collect });
}
