import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import {
  type CertificateFiles,
  CodedError,
  checkPorts,
  hostAndPort,
  installShutdown,
  openServerCertificate,
  resolveAccess,
  startTracing,
  TokenMarker,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, type Logger } from '@sluice/runtime/telemetry';
import type { CounterConfig } from './core/record.ts';
import type { LedgerSnapshot } from './core/regression-check.ts';
import { createCounterService } from './counter-service.ts';
import { rejections } from './errors.ts';
import type { Flags } from './flags.ts';
import { hasFileLedger, openFileLedger } from './ledger/file-ledger.ts';
import { type LedgerStore, readExisting } from './ledger/ledger.ts';
import { openPostgresLedger, unusableDatabase } from './ledger/postgres-ledger.ts';
import type { NumberSource, SourceTelemetry } from './number-source.ts';
import { parseCounters } from './standalone/counter-names.ts';
import { DataFolder } from './standalone/data-folder.ts';
import { DatabaseLocation } from './standalone/database-location.ts';
import { recordDefinitions } from './standalone/definitions.ts';
import { withAdvanceHint } from './standalone/guarded-allocator.ts';
import { GuardedLedger } from './standalone/guarded-ledger.ts';
import { checkManifest, type Manifest } from './standalone/manifest.ts';
import { blockSource, gaplessSource } from './standalone/sources.ts';
import { openStateDirectory, type StateDirectory } from './standalone/state-directory.ts';

/** How often a process checks that its ledger file is still in place. */
const FILE_POLL_MS = 1_000;

interface FolderStore {
  readonly folder: string;
  /** Whether to disregard the ledger that the state directory has recorded for the folder. */
  readonly isNew: boolean;
}

/** The location of the ledger: a folder that only this process uses, or a database shared with other processes. */
export type EmbeddedStore = FolderStore | { readonly url: string; readonly name: string; readonly isNew: boolean };

export interface EmbeddedOptions extends Omit<Flags, 'manifest'> {
  readonly version: string;
  readonly store: EmbeddedStore;
  /** Replaces `counter`. The other options take precedence over it. */
  readonly manifest?: Manifest | undefined;
  readonly tls: CertificateFiles | undefined;
}

/**
 * Starts a standalone counter, without Kubernetes. Only one process at a time can open a file ledger, so blocks and
 * numbers increase across restarts. This gives `Strict` ordering without a lease. Processes that share a ledger in a
 * database guarantee only uniqueness, unless the ordering is `Gapless`.
 */
export async function startEmbedded(options: EmbeddedOptions): Promise<void> {
  const { version, store, host, port, adminPort, manifest, tls } = options;
  const { accessLog = manifest?.accessLog } = options;
  const log = createLogger('sequence-counter', options.logLevel ?? 'warn');
  const counters = manifest?.counters ?? parseCounters(options.counter);
  await checkPorts(host, [port, adminPort]);
  const state = openStateDirectory(options.stateDir, process.env);
  const marker = 'folder' in store ? new TokenMarker(join(store.folder, 'tokens-required')) : undefined;
  const file = { flag: '--manifest', auth: manifest?.auth };
  const access = resolveAccess(options, { file, whyExplicit: marker?.whyExplicit });
  const { auth } = access;
  if (manifest !== undefined)
    checkManifest(manifest, { fileLedger: 'folder' in store, auth: auth !== undefined, tls: tls !== undefined });
  const certificate = tls && (await openServerCertificate({ ...tls, clock: systemClock, log }));
  const ledger = await openLedger(store, counters, state, log);
  marker?.record(access);
  // A ledger in a database keeps the record itself, because it is reached under many URLs and from many machines.
  if ('url' in store && (await firstRead(ledger)).record.hasRequiredTokens)
    resolveAccess(options, { file, whyExplicit: `the ledger ${store.name} has required tokens` });
  const isGapless = manifest && manifest.ordering === 'Gapless';
  const usage = 'url' in store ? { requiresTokens: auth !== undefined, isGapless } : {};
  const defaultCounter = await recordDefinitions(ledger, counters, randomUUID, usage).catch(rethrowCoded);
  const location =
    'folder' in store ? `${store.folder}/ledger.sqlite` : `${store.name} in ${withoutPassword(store.url)}`;
  const source = (telemetry: SourceTelemetry): NumberSource =>
    isGapless && 'url' in store
      ? gaplessSource({ log, counters, ledger }, store, telemetry)
      : blockSource({ log, counters, ledger }, telemetry);
  const { numbersPerSecondPerSubject, unused = [] } = manifest ?? {};
  const service = createCounterService({
    version,
    log,
    accessLog,
    tracing: await startTracing('sequence-counter', version, log, systemClock),
    counters,
    defaultCounter,
    source,
    ...access,
    certificate,
    numbersPerSecondPerSubject,
  });
  if (unused.length > 0) log.warn({ fields: unused }, 'These fields of the manifest have no effect outside a cluster.');
  const address = await service.listen(port, host);
  const admin = adminPort === undefined ? undefined : await service.listenAdmin(adminPort, host);
  installShutdown({ log, health: service.health, steps: service.stopSteps(0) });
  const tokens =
    auth === undefined
      ? 'not required: any client that can reach this address can request numbers (set --auth-issuer to require tokens)'
      : `required, with issuer ${auth.jwt.issuer} and audience ${auth.jwt.audience}`;
  process.stdout.write(`sluice-counter ${version}
  numbers   curl -X POST ${address}/v1/next${isGapless ? " -H 'Idempotency-Key: example-1'" : ''}
  API       ${address}/openapi.json
  ledger    ${location}; counters: ${counters.map(({ name }) => name).join(', ')}
  tokens    ${tokens}
${admin === undefined ? '' : `  metrics   http://${hostAndPort(host, admin)}/metrics\n`}`);
}

/** Opens the ledger and compares it with the state directory before any request is accepted. */
async function openLedger(
  store: EmbeddedStore,
  counters: readonly CounterConfig[],
  copy: StateDirectory,
  log: Logger,
): Promise<GuardedLedger> {
  if ('folder' in store) return openInFolder(store, counters, copy, log);
  const database = new DatabaseLocation(store, copy);
  const opened = await openPostgresLedger({ ...store, counters, beforeCreate: () => database.rejectIfUsed() });
  const ledger = new GuardedLedger({ store: opened, copy, log, newNonce: randomUUID });
  const { id } = await firstRead(ledger);
  database.remember(id);
  return ledger;
}

async function openInFolder(
  { folder, isNew }: FolderStore,
  counters: readonly CounterConfig[],
  copy: StateDirectory,
  log: Logger,
): Promise<GuardedLedger> {
  const dataFolder = new DataFolder(folder, copy);
  if (!isNew) dataFolder.saveLeftoverFlag(false);
  const isFlagLeftover = isNew && hasFileLedger(folder);
  if (isFlagLeftover) log.warn(`${folder} already has a ledger, which is used. Omit --new-ledger.`);
  const mayStartOver = isNew && !dataFolder.hasLeftoverFlag();
  if (!mayStartOver) dataFolder.rejectIfMissing();
  const store = openFileLedger(folder, counters);
  if (!mayStartOver) dataFolder.rejectIfReplaced(await firstRead(store));
  if (isFlagLeftover) dataFolder.saveLeftoverFlag(true);
  const ledger = new GuardedLedger({ store, copy, log, newNonce: randomUUID, pollMs: FILE_POLL_MS });
  const { id } = await firstRead(ledger);
  dataFolder.remember(id);
  // Refuse to start if the ledger was stopped after a rollback. A running process would lock the file, and
  // `sluice-counter advance` could then not repair the ledger.
  if (ledger.stopReason !== undefined) throw rejections.regressed(withAdvanceHint(ledger.stopReason));
  return ledger;
}

function firstRead(ledger: LedgerStore): Promise<LedgerSnapshot> {
  return readExisting(ledger).catch(rethrowCoded);
}

function rethrowCoded(error: Error): never {
  throw error instanceof CodedError ? error : unusableDatabase(error);
}

function withoutPassword(url: string): string {
  return URL.parse(url)?.host ?? 'the database';
}
