import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ANY_HISTORY, backupDirectives, backupKeys, backupSecretFiles, type SnapshotRecord } from '@sluice/contract';
import { type Clock, systemClock, until } from '@sluice/runtime/clock';
import { S3_BUCKET, s3Keys, startS3 } from '../../../../../test-harness/servers/s3.ts';
import type { BrokerServer } from '../../../../../test-harness/servers/server.ts';
import type { Exchange } from '../../../exchange/exchange.ts';
import { disk } from '../../../log/journal/disk.ts';
import { replayDirectory } from '../../../log/replay.ts';
import { runRecover } from '../../cli/recover-command.ts';
import { type LocationFlags, targetOf } from '../../location.ts';
import type { Target } from '../../target.ts';
import { acceleratedClock, type BackupPod, startBackupPod } from '../backup-pod.ts';
import { type StoreProxy, startStoreProxy } from '../store-proxy.ts';
import type { OrderRecord, Request } from './ledger.ts';
import { LoadedBook } from './loaded-book.ts';

/** The time within which the backup pod must report a fault, or recover from one. */
const WAIT_LIMIT_MS = 60_000;

/** An order book under load, its backup pod, and a real S3 server, all on loopback. */
export class DrillEnvironment {
  readonly ledgers: OrderRecord[] = [];
  readonly proxy: StoreProxy;
  /** Direct access to the S3 bucket, bypassing the proxy that injects faults. */
  readonly bucket: Target;
  private readonly store: BrokerServer;
  private readonly root = mkdtempSync(join(tmpdir(), 'sluice-drill-'));
  private readonly flags: LocationFlags;
  private running: LoadedBook | undefined;
  private pod: BackupPod | undefined;

  private constructor(store: BrokerServer, proxy: StoreProxy) {
    this.store = store;
    this.proxy = proxy;
    const secrets = this.secrets('secrets');
    this.flags = {
      target: `s3://${S3_BUCKET}/drill`,
      endpoint: store.url,
      secrets,
      encrypted: true,
      namespace: 'ns',
      book: 'spot',
    };
    this.bucket = targetOf(this.flags);
  }

  static async create(): Promise<DrillEnvironment> {
    const store = await startS3();
    return new DrillEnvironment(store, await startStoreProxy(store.port));
  }

  get book(): LoadedBook {
    if (this.running === undefined) throw new Error('No book is running.');
    return this.running;
  }

  /** Deletes the order book with its volume, and creates an empty one with the same name and `new/always`. */
  async recreateBook(): Promise<void> {
    await this.stopBook();
    this.running = await LoadedBook.start(`uid-${this.ledgers.length + 1}`, acceleratedClock);
    this.running.pods.leases.annotate('spot-backup', backupDirectives.fields.ignoredHistory.key, ANY_HISTORY);
    this.ledgers.push(this.running.ledger);
    await this.replacePod();
  }

  async replacePod(): Promise<void> {
    await this.pod?.kill();
    // Shorten request timeouts only while the proxy simulates a hung S3 server, so that a busy machine causes no false
    // alarm.
    const clock: Clock = {
      ...systemClock,
      setTimer: (ms, fn) => systemClock.setTimer(this.proxy.mode === 'hang' ? ms / 20 : ms, fn),
    };
    this.pod = startBackupPod(
      this.book.pods,
      this.book.ledger.uid,
      targetOf({ ...this.flags, endpoint: this.proxy.url }, { clock }),
      this.flags,
    );
  }

  /** Changes a file of a Secret atomically, as the kubelet does. */
  setSecret(file: string, content: string, directory = 'secrets'): void {
    writeFileSync(join(this.root, 'next'), content);
    renameSync(join(this.root, 'next'), join(this.root, directory, file));
  }

  /** Creates a Secret with the credentials of the store, and returns its path. */
  secrets(directory: string): string {
    mkdirSync(join(this.root, directory), { recursive: true });
    this.setSecret(backupSecretFiles.accessKeyId, s3Keys.accessKeyId, directory);
    this.setSecret(backupSecretFiles.secretAccessKey, s3Keys.secretAccessKey, directory);
    return join(this.root, directory);
  }

  lease(key: keyof typeof backupKeys): string | undefined {
    return this.running?.pods.leases.annotation('spot-backup', backupKeys[key]);
  }

  get snapshots(): SnapshotRecord[] {
    return JSON.parse(this.lease('snapshots') ?? '[]');
  }

  /** Resolves to whether the condition came true in time. */
  waitFor(condition: () => boolean | Promise<boolean>): Promise<boolean> {
    return until(systemClock, { limitMs: WAIT_LIMIT_MS, everyMs: 50 }, async () => condition());
  }

  /** Runs `recover` on an empty volume, and loads the data directory that it creates. */
  async restore(request: Request, overrides: Partial<LocationFlags>): Promise<Exchange> {
    const volume = mkdtempSync(join(this.root, 'volume-'));
    const data = join(volume, 'data');
    try {
      await runRecover({
        ...this.flags,
        ...overrides,
        ...('toSequence' in request && request),
        ...('toTimeMs' in request && { toTime: new Date(request.toTimeMs).toISOString() }),
        pod: 'restored-0',
        data,
        recoveryId: 'drill',
      });
      await this.running?.settled();
      return (await replayDirectory({ disk, directory: data, warn: () => undefined })).exchange;
    } finally {
      rmSync(volume, { recursive: true });
    }
  }

  async stop(): Promise<void> {
    await this.stopBook();
    await this.proxy.stop();
    await this.store.stop();
    rmSync(this.root, { recursive: true });
  }

  private async stopBook(): Promise<void> {
    await this.pod?.kill();
    await this.running?.stop();
    this.running = undefined;
  }
}
