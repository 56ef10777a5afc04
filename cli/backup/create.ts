import { Backup, OrderBook } from '@sluice/api';
import { isConflict, keyOf, rfc3339 } from '@sluice/runtime';
import { rejectHibernated } from '../book/live-book.ts';
import { currentCondition, isCurrentlyHibernated, waitingOn } from '../plugin/readiness.ts';
import { getNamed, nameOf } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';

export interface CreateFlags {
  readonly name?: string;
  readonly timeout: number;
}

/** Returns the Backup to create. Throws if the order book cannot take a snapshot. */
export function planBackup(book: OrderBook, requestedName: string | undefined, nowMs: number): Backup {
  const { name: orderBookName, namespace = '' } = book.metadata;
  if (book.spec.backup === undefined)
    throw new Error(`OrderBook ${orderBookName} has no backup target. Set spec.backup`);
  rejectHibernated(book);
  const stamp = rfc3339(nowMs).replace(/[-:Z]/g, '').replace('T', '-');
  const name = nameOf(Backup, requestedName ?? `${orderBookName}-manual-${stamp}`);
  return { apiVersion: book.apiVersion, kind: Backup.kind, metadata: { namespace, name }, spec: { orderBookName } };
}

/** The operator derives these reasons from its cached OrderBook, which can be older than the one that the command reads. */
const REASONS_ABOUT_BOOK = ['OrderBookNotFound', 'BackupNotConfigured', 'OrderBookHibernated'];

/** Keeps waiting while the backup target fails, because the backup pod retries and the request stays valid. */
export function backupProgress(backup: Backup, book: OrderBook | undefined): Progress<Backup> {
  const ready = currentCondition(backup, 'Ready');
  if (ready?.status === 'True') return { done: backup };
  if (ready === undefined || ['InProgress', 'BackupFails'].includes(ready.reason)) return waitingOn(ready);
  const canTakeSnapshot = book?.spec.backup !== undefined && !isCurrentlyHibernated(book);
  if (canTakeSnapshot && REASONS_ABOUT_BOOK.includes(ready.reason)) return waitingOn(undefined);
  throw new Error(`Backup ${backup.metadata.name} did not complete (${ready.reason}): ${ready.message}`);
}

export async function createBackup(session: Session, book: string, flags: CreateFlags): Promise<void> {
  const source = await getNamed(session, OrderBook, book);
  const request = planBackup(source, flags.name, session.clock.now());
  const { name } = request.metadata;
  await session.client.create(Backup, request).catch((error: unknown) => {
    throw isConflict(error) ? new Error(`Backup ${name} already exists. Choose another --name`) : error;
  });
  const backup = await waitFor(session, `obb/${name}`, flags.timeout, async () =>
    backupProgress(await getNamed(session, Backup, name), await session.client.get(OrderBook, keyOf(source))),
  );
  session.print(`Backup ${name} completed. ${currentCondition(backup, 'Ready')?.message}`);
}
