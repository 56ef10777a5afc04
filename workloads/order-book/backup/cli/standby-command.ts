import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { UsageError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { connectInCluster } from '@sluice/runtime/kube';
import { createLogger } from '@sluice/runtime/telemetry';
import { archiveOf, type LocationFlags, targetOf } from '../location.ts';
import { earlierRecovery, recoverWith } from '../recover.ts';
import type { Restored } from '../restore.ts';
import { recordHandover } from '../standby/record-handover.ts';
import { Standby } from '../standby/standby.ts';
import { reportToLease } from '../standby/standby-lease.ts';

export interface StandbyFlags extends LocationFlags {
  data: string;
  podNamespace: string;
  lease: string;
  recoveryId: string;
  result?: string;
  logLevel: string;
}

const EXIT_TERMINATED = 143;

/** The `standby` command. Resolves when the standby has been promoted and its data directory exists. */
export async function runStandby(flags: StandbyFlags, userAgent: string): Promise<void> {
  const { uid, recoveryId, podNamespace, lease } = flags;
  if (!uid) throw new UsageError('--uid is required for a standby');
  // PID 1 ignores SIGTERM by default. Exit code 0 would let the order book start without data.
  process.once('SIGTERM', () => process.exit(EXIT_TERMINATED));
  const log = createLogger('order-book-backup', flags.logLevel);
  const data = resolve(flags.data);
  const archive = archiveOf(targetOf(flags), flags, uid);
  const { client, close } = connectInCluster({ userAgent });
  const report = reportToLease(client, { namespace: podNamespace, name: lease });
  // The recovery ID is the UID of this order book's own history, followed by a digest.
  const ownFolder = `${podNamespace}/${lease.replace(/-leader$/, '')}/${recoveryId.replace(/-[^-]*$/, '')}`;
  const standby = new Standby({ clock: systemClock, log, archive, recoveryId, ownFolder, report });
  const promote = (): Promise<Restored> =>
    recordHandover(archive.other(ownFolder), data, log, () => standby.untilPromoted());
  const result = (await earlierRecovery(data, recoveryId)) ?? (await recoverWith(promote, archive, data, recoveryId));
  close();
  if (flags.result) await writeFile(flags.result, JSON.stringify(result));
  log.info({ sequence: result.sequence }, 'promoted');
}
