import { backupDirectives, backupKeys, type RestorableRange, type SnapshotRecord } from '@sluice/contract';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { listing, place } from '../../exchange/testing/command-flow.ts';
import { digest } from '../../log/snapshot.ts';
import { Archive } from '../archive.ts';
import { backupMetrics } from '../metrics.ts';
import { type RestoreOptions, restore } from '../restore.ts';
import type { Keyring } from '../seal.ts';
import { keyFromPassphrase } from '../secrets.ts';
import { BackupService } from '../service/backup-service.ts';
import { MemoryTarget } from './memory-target.ts';
import { SimulatedBook } from './simulated-book.ts';

export const HOUR_MS = 3_600_000;
export const FOLDER = 'ns/spot/uid-1/';

/** The keyring of a Secret with these passphrases. */
export function keyring(current: string | undefined, ...previous: string[]): Keyring {
  const all = [...(current === undefined ? [] : [current]), ...previous].map(keyFromPassphrase);
  return { current: current === undefined ? undefined : all[0], all };
}

/**
 * A test fixture that runs a backup service with hourly snapshots on a virtual clock, and records the order book's
 * state after each order in `ledger`.
 */
export class BackupRig {
  readonly clock = new VirtualClock();
  readonly target = new MemoryTarget();
  readonly ledger = new Map<number, string>();
  book = new SimulatedBook(this.clock);
  keys = keyring(undefined);
  retentionMs = 24 * HOUR_MS;
  private service: BackupService | undefined;
  private registry = createRegistry();

  constructor() {
    this.book.append(listing);
  }

  archive(keys?: Keyring): Archive {
    return new Archive({ target: this.target, folder: FOLDER, keys: async () => keys ?? this.keys });
  }

  /** Starts the backup service, after stopping the previous one if it is running. */
  async start(archive = this.archive()): Promise<void> {
    await this.stop();
    this.registry = createRegistry();
    this.service = BackupService.start({
      clock: this.clock,
      log: createLogger('backup', process.env.SLUICE_TEST_LOG ?? 'silent'),
      archive,
      retentionMs: this.retentionMs,
      verifies: true,
      leases: { members: () => this.book.leases.members(), report: (changes) => this.book.leases.report(changes) },
      connect: (...args) => this.book.connect(...args),
      openRenewal: (...args) => this.book.openRenewal(...args),
      dueAfter: (timeMs) => timeMs - (timeMs % HOUR_MS) + HOUR_MS,
      metrics: createMetrics(backupMetrics, this.registry),
    });
    await this.clock.advance(15_000);
  }

  async stop(): Promise<void> {
    await Promise.resolve(this.service?.stopStep.run()).catch(() => undefined);
    this.service = undefined;
  }

  /** Places orders 5 seconds apart, so that each gets its own segment. Resolves to the last sequence number. */
  async order(count = 1, price = 100): Promise<number> {
    const { exchange } = this.book;
    for (let index = 0; index < count; index++) {
      this.book.append([place({ timeMs: this.clock.now(), price })]);
      this.ledger.set(exchange.sequence, digest(exchange));
      await this.clock.advance(5_000);
    }
    return exchange.sequence;
  }

  /** Requests a snapshot, as the operator does for a Backup resource. */
  async snapshot(uid = `request-${this.clock.now()}`): Promise<void> {
    this.book.annotations[backupKeys.requests] = uid;
    await this.clock.advance(25_000);
  }

  /** Names the snapshots of on-demand Backups, as the operator does. */
  keep(keptSnapshots: readonly string[]): void {
    Object.assign(this.book.annotations, backupDirectives.write({ keptSnapshots }));
  }

  /** Restores the order book from the backups, and resolves to the digest of the restored state. */
  async restored(options: RestoreOptions = {}, keys?: Keyring): Promise<string> {
    return digest((await restore(this.archive(keys), options)).exchange);
  }

  get newest(): string {
    return digest(this.book.exchange);
  }

  lease(key: keyof typeof backupKeys): string | undefined {
    return this.book.annotations[backupKeys[key]];
  }

  get range(): RestorableRange {
    return JSON.parse(this.lease('range') ?? 'null');
  }

  get records(): SnapshotRecord[] {
    return JSON.parse(this.lease('snapshots') ?? '[]');
  }

  /** Returns the value of a Prometheus metric. `name` omits the prefix `sluice_orderbook_backup_`. */
  async metric(name: string): Promise<number> {
    const lines = (await this.registry.metrics()).split('\n');
    return Number(lines.find((line) => line.startsWith(`sluice_orderbook_backup_${name} `))?.split(' ')[1]);
  }

  /** Returns the name of the log segment that ends with command `sequence`. */
  segmentOf(sequence: number): string {
    const name = this.target.names('/log-').find((candidate) => Number(candidate.slice(-16)) === sequence);
    if (name === undefined) throw new Error(`No segment ends with command ${sequence}.`);
    return name;
  }

  damage(name: string): void {
    const bytes = this.target.objects.get(name) ?? new Uint8Array(0);
    this.target.objects.set(name, bytes.with(-1, (bytes.at(-1) ?? 0) ^ 1));
  }
}
