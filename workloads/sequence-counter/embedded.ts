import { randomBytes, randomUUID } from 'node:crypto';
import {
  type AuthConfig,
  type CertificateFiles,
  checkPorts,
  hostAndPort,
  installShutdown,
  openServerCertificate,
  UsageError,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { Allocator } from './core/allocator.ts';
import type { CounterConfig } from './core/record.ts';
import { createCounterService } from './counter-service.ts';
import { openFileLedger } from './ledger/file-ledger.ts';
import { openPostgresLedger } from './ledger/postgres-ledger.ts';
import type { SourceTelemetry } from './number-source.ts';
import { createSharedSource } from './shared-source.ts';

/** Where the ledger is: in a folder of this process alone, or in a database that others use too. */
export type EmbeddedStore =
  | { readonly folder: string }
  | { readonly url: string; readonly name: string; readonly isNew: boolean };

export interface EmbeddedOptions {
  readonly version: string;
  readonly store: EmbeddedStore;
  /** Names of the counters. */
  readonly counter: readonly string[];
  readonly host: string;
  readonly port: number;
  readonly adminPort?: number;
  readonly auth: AuthConfig | undefined;
  readonly tls: CertificateFiles | undefined;
  readonly logLevel?: string;
}

/** Reservations of the file ledger cost an fsync each: some tens per second at most. */
const pool = { horizonSeconds: 10, smallestBlock: 100, largestBlock: 100_000 };

/**
 * A process without a cluster. Only one process can have a ledger in a file, so the blocks of all processes that ever ran ascend, and with
 * them the numbers: this is as strict as `Strict`, without a lease. Those that share a ledger in a database give each number once.
 */
export async function startEmbedded(options: EmbeddedOptions): Promise<void> {
  const { version, store, host, port, adminPort, auth, tls } = options;
  const log = createLogger('sequence-counter', options.logLevel ?? 'warn');
  const counters = parseCounters(options.counter);
  await checkPorts(host, [port, adminPort]);
  const certificate = tls && (await openServerCertificate({ ...tls, clock: systemClock, log }));
  const allocator = new Allocator({
    ordering: 'Unique',
    identity: { pod: 'embedded', podUid: randomUUID(), processNonce: randomBytes(4).toString('hex') },
    counters,
    leaseMs: 0,
    pool,
    newNonce: randomUUID,
  });
  const ledger =
    'folder' in store ? openFileLedger(store.folder, counters) : await openPostgresLedger({ ...store, counters });
  const place = 'folder' in store ? `${store.folder}/ledger.sqlite` : `${store.name} in ${withoutPassword(store.url)}`;
  const shared = { clock: systemClock, log, allocator, ledger, storeTimeoutMs: 5_000 };
  const source = (telemetry: SourceTelemetry) => createSharedSource(shared, telemetry);
  const service = createCounterService({ version, log, counters, source, auth, certificate });
  const address = await service.listen(port, host);
  const admin = adminPort === undefined ? undefined : await service.listenAdmin(adminPort, host);
  installShutdown({ log, health: service.health, steps: service.stopSteps(0) });
  const tokens =
    auth === undefined
      ? 'none is asked: whoever reaches this address may take numbers (--auth-issuer asks for them)'
      : `of ${auth.jwt.issuer} for ${auth.jwt.audience}`;
  process.stdout.write(`sluice-counter ${version}
  numbers   curl -X POST ${address}/v1/next
  API       ${address}/openapi.json
  ledger    ${place}; counters: ${counters.map(({ name }) => name).join(', ')}
  tokens    ${tokens}
${admin === undefined ? '' : `  metrics   http://${hostAndPort(host, admin)}/metrics\n`}`);
}

function withoutPassword(url: string): string {
  return URL.parse(url)?.host ?? 'the database';
}

function parseCounters(names: readonly string[]): CounterConfig[] {
  return [...new Set(names)].map(parseCounter);
}

function parseCounter(name: string): CounterConfig {
  if (!/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name)) {
    throw new UsageError(
      `--counter ${name} must be 1 to 63 lower-case letters, digits and "-", starting and ending with a letter or digit`,
    );
  }
  return { name, start: 1n, step: 1n };
}
