import { backupKeys } from '@sluice/contract';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { listing, place } from '../../../exchange/testing/command-flow.ts';
import { digest } from '../../../log/snapshot.ts';
import { Archive } from '../../archive.ts';
import { backupMetrics } from '../../metrics.ts';
import { restore } from '../../restore.ts';
import { BackupService } from '../../service/backup-service.ts';
import { FOLDER, HOUR_MS, keyring } from '../backup-rig.ts';
import { MemoryTarget } from '../memory-target.ts';
import { SimulatedBook } from '../simulated-book.ts';

export interface AgingOptions {
  readonly days: number;
  readonly retentionDays: number;
  /** Forces a garbage collection of the JavaScript heap. */
  readonly collect: () => void;
  readonly progress: (line: string) => void;
}

/** The measurements taken during one tenth of a backup aging run. */
interface Period {
  /** Size of the heap and buffers after garbage collection, excluding the objects in the simulated backup target. */
  readonly retainedMB: number;
  /**
   * The number of requests to the backup target, including those of log shipping, divided by the number of snapshots.
   */
  readonly requestsPerSnapshot: number;
}

export interface AgingResult extends Period {
  readonly days: number;
  /** The number of objects in the backup target at the end of the run. */
  readonly objects: number;
  /** The largest heap that was sampled, including garbage. */
  readonly peakMB: number;
  /** The longest time between the acknowledgement of a command and its arrival in the backup target. */
  readonly maxLagSeconds: number;
  /**
   * The figures of the first tenth of the run, which ends at day 3 of 30. The `Period` fields that `AgingResult`
   * inherits describe the last tenth.
   */
  readonly early: Period;
  /**
   * Whether the backup state in the Lease was always `ok`, and two restores matched the order book exactly: one to its
   * newest state, and one to the oldest sampled state in the recovery window.
   */
  readonly healthy: boolean;
}

const DAY_MS = 24 * HOUR_MS;
/**
 * The interval between batches of commands. Every log shipping interval gets a batch, which maximizes the number of
 * objects in the backup target.
 */
const BATCH_MS = 5_000;
const REQUEST_MS = 25;
const MAX_GROWTH = 1.5;
const MAX_LAG_SECONDS = 10;

const megabytes = (bytes: number): number => Math.round(bytes / 104_857.6) / 10;

/** Runs the backup service with encryption, verification and hourly snapshots on a virtual clock. */
export async function runAging({ days, retentionDays, collect, progress }: AgingOptions): Promise<AgingResult> {
  const clock = new VirtualClock();
  const target = new MemoryTarget();
  const book = new SimulatedBook(clock, 100);
  const keys = keyring('aging');
  const archive = new Archive({ target, folder: FOLDER, keys: async () => keys });
  const unarchived: { sequence: number; atMs: number }[] = [];
  const samples: { sequence: number; atMs: number; digest: string }[] = [];
  const counts = { requests: 0, snapshots: 0, peakBytes: 0, maxLagMs: 0, unhealthy: 0 };
  target.before = async (operation, name) => {
    if (++counts.requests % 500 === 0) counts.peakBytes = Math.max(counts.peakBytes, process.memoryUsage().heapUsed);
    await new Promise<void>((resolve) => clock.setTimer(REQUEST_MS, resolve));
    if (operation !== 'write') return;
    if (name.includes('/snapshot-')) counts.snapshots++;
    const last = name.includes('/log-') ? Number(name.slice(-16)) : 0;
    for (let oldest = unarchived[0]; oldest !== undefined && oldest.sequence <= last; oldest = unarchived[0]) {
      counts.maxLagMs = Math.max(counts.maxLagMs, clock.now() - oldest.atMs);
      unarchived.shift();
    }
  };
  book.append([...listing, { kind: 'limits', maxOrdersPerAccount: 1_000, closedOrdersKept: 100 }]);
  const service = BackupService.start({
    clock,
    log: createLogger('backup', 'silent'),
    archive,
    retentionMs: retentionDays * DAY_MS,
    verifies: true,
    leases: book.leases,
    connect: book.connect,
    openRenewal: () => Promise.reject(new Error('The order book has no standby.')),
    dueAfter: (timeMs) => timeMs - (timeMs % HOUR_MS) + HOUR_MS,
    metrics: createMetrics(backupMetrics, createRegistry()),
  });
  await clock.advance(2 * BATCH_MS);

  const periods: Period[] = [];
  for (let tenth = 1; tenth <= 10; tenth++) {
    Object.assign(counts, { requests: 0, snapshots: 0 });
    while (clock.monotonic() < (days * DAY_MS * tenth) / 10) {
      // Buys and sells alternate and match, so the book itself does not grow.
      book.append([place({ timeMs: clock.now(), side: book.exchange.sequence % 2 === 0 ? 0 : 1 })]);
      unarchived.push({ sequence: book.exchange.sequence, atMs: clock.now() });
      await clock.advance(BATCH_MS);
      if (book.annotations[backupKeys.state] !== 'ok') counts.unhealthy++;
    }
    samples.push({ sequence: book.exchange.sequence, atMs: clock.now(), digest: digest(book.exchange) });
    // Collect garbage twice: the second collection waits until the first has released its buffers.
    collect();
    collect();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    const stored = [...target.objects.values()].reduce((sum, { length }) => sum + length, 0);
    const requestsPerSnapshot = Math.round(counts.requests / Math.max(1, counts.snapshots));
    const period = { retainedMB: megabytes(heapUsed + arrayBuffers - stored), requestsPerSnapshot };
    periods.push(period);
    progress(`day ${((days * tenth) / 10).toFixed(2)}: ${target.objects.size} objects, ${JSON.stringify(period)}`);
  }
  await clock.advance(3 * BATCH_MS);
  target.heal();
  await clock.advance(BATCH_MS);
  await service.stopStep.run();

  const oldest = samples.find(({ atMs }) => atMs > clock.now() - retentionDays * DAY_MS);
  const isExact =
    digest((await restore(archive)).exchange) === digest(book.exchange) &&
    digest((await restore(archive, { toSequence: oldest?.sequence })).exchange) === oldest?.digest;
  const [early, late] = [periods[0], periods.at(-1)] as [Period, Period];
  return {
    days,
    objects: target.objects.size,
    peakMB: megabytes(counts.peakBytes),
    requestsPerSnapshot: late.requestsPerSnapshot,
    maxLagSeconds: Math.max(counts.maxLagMs, clock.now() - (unarchived[0]?.atMs ?? clock.now())) / 1_000,
    retainedMB: late.retainedMB,
    early,
    healthy: isExact && counts.unhealthy === 0,
  };
}

/** Returns a message for each limit that a run exceeded. */
export function violations({ healthy, maxLagSeconds, early, ...late }: AgingResult): string[] {
  const grown = (['retainedMB', 'requestsPerSnapshot'] as const).filter((key) => late[key] > MAX_GROWTH * early[key]);
  return [
    ...grown.map((key) => `${key} grew from ${early[key]} to ${late[key]}, more than ${MAX_GROWTH} times.`),
    ...(maxLagSeconds > MAX_LAG_SECONDS ? [`The lag reached ${maxLagSeconds} s, more than ${MAX_LAG_SECONDS} s.`] : []),
    ...(healthy ? [] : ['The Lease reported a failure, or a restore was not exact.']),
  ];
}
