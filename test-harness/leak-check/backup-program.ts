/**
 * Runs an order book's backup service for the leak check, with in-memory Leases, a folder as the backup target, and an
 * accelerated clock.
 */
import { backupKeys, fenceKeys, PIN_KEY, quorumKeys } from '@sluice/contract';
import { createProcessKey, openLog } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { Archive } from '../../workloads/order-book/backup/archive.ts';
import { FolderTarget } from '../../workloads/order-book/backup/folder-target.ts';
import { backupMetrics } from '../../workloads/order-book/backup/metrics.ts';
import { encryptionKey } from '../../workloads/order-book/backup/seal.ts';
import { BackupService } from '../../workloads/order-book/backup/service/backup-service.ts';
import { BookLeases } from '../../workloads/order-book/backup/service/book-leases.ts';
import { Leases } from '../../workloads/order-book/members/testing/leases.ts';
import { respondTo } from './requests.ts';

export interface BackupProgramSettings {
  readonly target: string;
  readonly peerPort: number;
  /** The SHA-256 hash of the TLS public key of the order book's peer port. */
  readonly pin: string;
}

/** The progress that the backup service reports in its Lease. */
export interface BackupProgress {
  readonly state: string | undefined;
  readonly sequence: number;
  /** Whether a snapshot has been verified since the last `advance` request. */
  readonly isVerified: boolean;
}

const HOUR_MS = 3_600_000;
/** Timers run faster, so that a short run ships many log segments. */
const SPEED = 10;

const { target, peerPort, pin } = JSON.parse(process.argv[2] ?? '') as BackupProgramSettings;
let skippedMs = 0;
let advancedAtMs = 0;
const clock: Clock = {
  now: () => systemClock.now() + skippedMs,
  monotonic: () => systemClock.monotonic() * SPEED,
  setTimer: (ms, fn) => systemClock.setTimer(ms / SPEED, fn),
};
const backupKey = encryptionKey(Buffer.alloc(32, 7));
const archive = new Archive({
  target: new FolderTarget(target),
  folder: 'ns/spot/1/',
  keys: async () => ({ current: backupKey, all: [backupKey] }),
});
const leases = new Leases();
leases.make('spot-leader', { [quorumKeys.members]: 'spot-0' });
// The first snapshot waits until a member has recorded the backup history.
leases.make('spot-0', { [PIN_KEY]: pin, [fenceKeys.lineage]: archive.path });
leases.make('spot-backup', { 'sluice.dev/kept-snapshots': '[]' });
const key = createProcessKey('spot-backup-0');
BackupService.start({
  clock,
  log: createLogger('backup', 'error'),
  archive,
  retentionMs: 2 * HOUR_MS,
  verifies: true,
  leases: new BookLeases({
    client: leases.client,
    clock,
    namespace: 'ns',
    book: 'spot',
    pod: 'spot-backup-0',
    pin: key.pin,
  }),
  connect: (_pod, entry, pins) =>
    openLog({ ...key, isPeer: (peer) => pins.has(peer) }, { host: '127.0.0.1', port: peerPort }, entry),
  openRenewal: () => Promise.reject(new Error('The order book has no standby.')),
  dueAfter: (timeMs) => timeMs + HOUR_MS,
  metrics: createMetrics(backupMetrics, createRegistry()),
});

// Advances the clock by an hour, so that the next snapshot is due and old snapshots can expire.
respondTo('advance', () => {
  skippedMs += HOUR_MS;
  advancedAtMs = clock.now();
  return true;
});
respondTo('progress', (): BackupProgress => {
  const reported = (name: string): string | undefined => leases.annotation('spot-backup', name);
  const times = [backupKeys.backedUpAt, backupKeys.restoredAt].map((name) => Date.parse(reported(name) ?? ''));
  return {
    state: reported(backupKeys.state),
    sequence: Number(reported(backupKeys.sequence)),
    isVerified: times.every((timeMs) => timeMs >= advancedAtMs),
  };
});
process.send?.({ response: true });
