import { backupVariables, type RecoveryResult } from '@sluice/contract';
import { createMetrics } from '@sluice/runtime/telemetry';
import { Registry } from 'prom-client';
import type { Archive } from '../../../../../workloads/order-book/backup/archive.ts';
import { backupMetrics } from '../../../../../workloads/order-book/backup/metrics.ts';
import { requireNewest } from '../../../../../workloads/order-book/backup/ownership/first-start.ts';
import { protectedRestore } from '../../../../../workloads/order-book/backup/protected-restore.ts';
import { requireStop, resultOf, volumeInUse } from '../../../../../workloads/order-book/backup/recover.ts';
import type { Restored } from '../../../../../workloads/order-book/backup/restore.ts';
import { BackupService } from '../../../../../workloads/order-book/backup/service/backup-service.ts';
import { BookLeases } from '../../../../../workloads/order-book/backup/service/book-leases.ts';
import { Standby } from '../../../../../workloads/order-book/backup/standby/standby.ts';
import { reportToLease } from '../../../../../workloads/order-book/backup/standby/standby-lease.ts';
import { BOOTSTRAP_MARKER } from '../../../../../workloads/order-book/log/bootstrap-marker.ts';
import { encodeExchange } from '../../../../../workloads/order-book/log/snapshot.ts';
import { BOOK } from './host.ts';
import { silentLog as log, type Process, type Program } from './process.ts';
import type { Volume } from './raft.ts';

// The commands of the backup program, composed as in `backup-program.ts`, with volumes and a backup target in memory.

const HOUR_MS = 3_600_000;
const metrics = createMetrics(backupMetrics, new Registry());

export function backupProgram(process: Process): Program {
  const { site, client, pod } = process;
  const archive = process.archive();
  const service = BackupService.start({
    clock: process,
    log,
    archive,
    metrics,
    retentionMs: 24 * HOUR_MS,
    verifies: false,
    dueAfter: (timeMs) => timeMs + HOUR_MS,
    leases: new BookLeases({ client, clock: process, namespace: site.key.namespace, book: BOOK, pod, pin: 'backup' }),
    async connect(name, entry) {
      const member = site.kubelet.member(name);
      const replicated = member?.volume.log;
      if (replicated === undefined || member?.isReady() !== true) throw new Error('connection refused');
      site.world.record.backsUp(replicated, archive.path);
      const isOpen = (): boolean => process.isAlive && site.kubelet.member(name) === member;
      const write = (line: string): void => {
        if (isOpen()) site.world.record.archived(replicated, Number(line.split(' ')[1]), process.store);
      };
      return { ...replicated.read(entry, isOpen), write };
    },
    async openRenewal(name) {
      const member = site.kubelet.member(name);
      if (member?.isReady() !== true) throw new Error('connection refused');
      const extend = member.awaitRenewal();
      return { end: (seconds) => seconds !== undefined && process.isAlive && extend(seconds) };
    },
  });
  return {
    isReady: () => service.readinessProblem === undefined,
    async stop() {
      const isConnected = (): boolean => !site.isDown('target') && !site.isDown('api');
      const wasConnected = isConnected();
      await service.stopStep.run();
      if (wasConnected && isConnected()) site.world.record.left(site, process.store);
    },
    release: () => undefined,
  };
}

/** The init container of a restore or a standby. */
export async function recoverProgram(process: Process, volume: Volume, isStandby: boolean): Promise<RecoveryResult> {
  const recoveryId = process.variable(backupVariables.recoveryId) ?? '';
  if (volume.restored?.recoveryId === recoveryId) return volume.restored.result;
  const isInPlace = process.variable(backupVariables.replaces) !== undefined;
  if (!isInPlace && (volume.restored !== undefined || volume.log !== undefined)) throw volumeInUse('/data/book');
  const archive = process.archive();
  const restored = await (isStandby ? promote(process, archive, recoveryId) : restoreFrom(process, archive));
  const result = resultOf(archive, restored);
  if (isInPlace) {
    Object.assign(volume, {
      memberId: `${process.pod}.${process.site.world.nextId()}`,
      log: undefined,
      logId: undefined,
      length: 0,
    });
    volume.texts.clear();
  }
  volume.restored = { recoveryId, result, snapshot: encodeExchange(restored.exchange) };
  if (!isStandby && !isInPlace) volume.texts.set(BOOTSTRAP_MARKER, 'true');
  const { site, store } = process;
  const source = { store, namespace: process.variable(backupVariables.namespace), history: result.uid };
  site.world.record.restored(site, { ...source, sequence: result.sequence, isPromotion: isStandby });
  return result;
}

function promote(process: Process, archive: Archive, recoveryId: string): Promise<Restored> {
  const { site, client } = process;
  const ownFolder = `${site.key.namespace}/${BOOK}/${recoveryId.replace(/-[^-]*$/, '')}`;
  const report = reportToLease(client, { ...site.key, name: `${BOOK}-leader` });
  return new Standby({ clock: process, log, archive, recoveryId, ownFolder, report }).untilPromoted();
}

async function restoreFrom(process: Process, archive: Archive): Promise<Restored> {
  const toSequence = process.variable(backupVariables.toSequence);
  const limit = { toSequence: toSequence === undefined ? undefined : Number(toSequence) };
  const ignoredHistory = process.variable(backupVariables.ignoredHistory);
  if (ignoredHistory !== undefined) await requireNewest(archive, ignoredHistory);
  if (process.variable(backupVariables.requiresStop) !== undefined) await requireStop(archive, process);
  const replaces = process.variable(backupVariables.replaces);
  const replaced = replaces === undefined ? undefined : process.archive(replaces);
  return protectedRestore(archive, { ...limit, replaced, nowMs: process.now() });
}
