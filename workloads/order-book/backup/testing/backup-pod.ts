import { quorumKeys } from '@sluice/contract';
import { createProcessKey, openLog, openRenewal } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { sendRenewal } from '../../members/renewal.ts';
import { hostOf, type Pods } from '../../members/testing/pods.ts';
import { LeaderLease } from '../../service/leader-lease.ts';
import { archiveOf, type LocationFlags } from '../location.ts';
import { backupMetrics } from '../metrics.ts';
import { BackupService } from '../service/backup-service.ts';
import { BookLeases } from '../service/book-leases.ts';
import type { Target } from '../target.ts';

/**
 * A clock that shortens the timers of the backup service: log shipping to 250 ms, and housekeeping to 1.5 s. The health
 * thresholds stay in real time.
 */
export const acceleratedClock: Clock = {
  ...systemClock,
  setTimer: (ms, fn) => systemClock.setTimer(Math.min(ms / 20, 1_500), fn),
};

export interface BackupPod {
  /** Stops the backup service as SIGKILL would: requests in flight may complete, but no new request is sent. */
  kill(): Promise<void>;
}

/** Creates the Lease of the backup pod, and lets the leader report its position. `clock` paces the reports. */
export function prepareBackups({ leases, members }: Pods, clock: Clock): LeaderLease[] {
  leases.make('spot-backup');
  leases.annotate('spot-leader', quorumKeys.backup, 'spot-backup');
  return members.map(({ name, book: { store } }) => {
    const lease = new LeaderLease({
      clock,
      client: leases.client,
      log: createLogger('leader', 'silent'),
      namespace: 'ns',
      lease: 'spot-leader',
      identity: name,
      version: 'drill',
      leads: () => store.member?.leads === true,
      state: () => ({ sequence: store.exchange.sequence, epoch: store.log.epoch, publication: undefined }),
    });
    lease.start();
    return lease;
  });
}

/** Starts the backup service of an order book in this process. */
export function startBackupPod(pods: Pods, uid: string, target: Target, flags: LocationFlags): BackupPod {
  let isKilled = false;
  const fenced = <T extends object>(inner: T): T =>
    new Proxy(inner, {
      get: (object, property) => {
        const value: unknown = Reflect.get(object, property);
        if (typeof value !== 'function') return value;
        if (isKilled) throw new Error('The pod was killed.');
        return value.bind(object);
      },
    });
  const pod = 'spot-backup-0';
  const key = createProcessKey(pod);
  const client = fenced(pods.leases.client);
  const service = BackupService.start({
    clock: acceleratedClock,
    log: createLogger('backup', process.env.SLUICE_TEST_LOG ?? 'silent'),
    archive: archiveOf(fenced(target), flags, uid),
    retentionMs: 86_400_000,
    verifies: true,
    leases: new BookLeases({ client, clock: systemClock, namespace: 'ns', book: 'spot', pod, pin: key.pin }),
    connect: (member, entry, pins) =>
      openLog({ ...key, isPeer: (pin) => pins.has(pin) }, { host: hostOf(member), port: pods.peerPort }, entry),
    openRenewal: (member, pins) =>
      openRenewal({ ...key, isPeer: (pin) => pins.has(pin) }, { host: hostOf(member), port: pods.peerPort }).then(
        sendRenewal,
      ),
    dueAfter: () => Number.POSITIVE_INFINITY,
    metrics: createMetrics(backupMetrics, createRegistry()),
  });
  return {
    kill: async () => {
      isKilled = true;
      await Promise.resolve(service.stopStep.run()).catch(() => undefined);
      await service.ended();
    },
  };
}
