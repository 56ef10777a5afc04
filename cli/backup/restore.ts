import { Backup, OrderBook } from '@sluice/api';
import { PersistentVolumeClaim } from '@sluice/runtime';
import { bookSelector } from '../book/live-book.ts';
import { UsageError } from '../plugin/errors.ts';
import { formatData } from '../plugin/output.ts';
import { currentCondition, readiness } from '../plugin/readiness.ts';
import { getNamed, nameOf } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';
import { type InPlaceFlags, restoreInPlace } from './restore-in-place.ts';
import { planRestore } from './restore-plan.ts';

export interface RestoreFlags extends InPlaceFlags {
  readonly toTime?: string;
  readonly toSequence?: string;
  readonly fromBackup?: string;
  readonly inPlace?: boolean;
}

function restoreProgress(book: OrderBook): Progress<OrderBook> {
  if (book.status?.recovery?.phase !== 'Failed') return readiness(book);
  const cause = currentCondition(book, 'Ready')?.message;
  throw new Error(
    `the restore failed: ${cause}\nCorrect spec.bootstrap of OrderBook ${book.metadata.name}, or delete it.`,
  );
}

/** Creates an order book that has `spec.bootstrap`, and resolves to it once it is restored. */
export async function createRestored(session: Session, book: OrderBook, timeoutSeconds: number): Promise<OrderBook> {
  const { name } = (await session.client.create(OrderBook, book)).metadata;
  return waitFor(session, `ob/${name} to be restored`, timeoutSeconds, async () =>
    restoreProgress(await getNamed(session, OrderBook, name)),
  );
}

export async function restore(
  session: Session,
  from: string,
  to: string | undefined,
  flags: RestoreFlags,
): Promise<void> {
  const { client, namespace } = session;
  const { toTime, toSequence, fromBackup } = flags;
  if ((to === undefined) !== (flags.inPlace === true)) throw new UsageError('specify either a new name or --in-place');
  if (flags.force && to !== undefined) throw new UsageError('--force applies only to --in-place');
  const source = await client.get(OrderBook, { namespace, name: nameOf(OrderBook, from) });
  if (source === undefined) {
    throw new Error(
      `OrderBook ${from} not found in namespace ${namespace}. To restore a deleted book, apply a manifest with spec.bootstrap.recovery.target`,
    );
  }
  const backup = fromBackup === undefined ? undefined : await getNamed(session, Backup, fromBackup);
  if (to === undefined) return restoreInPlace(session, source, { toTime, toSequence, backup }, flags);
  const name = nameOf(OrderBook, to);
  const { book, warnings } = planRestore(source, name, { toTime, toSequence, backup });
  await requireUnusedName(session, name);
  for (const warning of warnings) session.warn(warning);
  if (flags.dryRun) return session.writeDocument(`${formatData(book, 'yaml')}\n`);
  const { status } = await createRestored(session, book, flags.timeout);
  session.print(
    `OrderBook ${name} is ready, restored to sequence ${status?.recovery?.sequence} (${status?.recovery?.time}).`,
  );
  if ((toTime ?? toSequence ?? backup) === undefined || book.spec.balances === undefined) return;
  const report = `kubectl exec ${name}-0 -n ${namespace} -c order-book -- node -p "fs.readFileSync('/data/book.restore.txt', 'utf8')"`;
  session.warn(`Accounts whose withdrawal was undone are blocked. To list them, run: ${report}`);
}

/** Also rejects the retained volumes of an earlier restore, from which the new book would continue without restoring. */
async function requireUnusedName({ client, namespace }: Session, name: string): Promise<void> {
  if (await client.get(OrderBook, { namespace, name }))
    throw new Error(`OrderBook ${name} already exists. Choose another name`);
  const { items } = await client.list(PersistentVolumeClaim, { namespace, labelSelector: bookSelector(name) });
  if (items.length === 0) return;
  const claims = items.map(({ metadata }) => metadata.name).join(', ');
  throw new Error(`an earlier OrderBook ${name} left the PersistentVolumeClaims ${claims}. Choose another name`);
}
