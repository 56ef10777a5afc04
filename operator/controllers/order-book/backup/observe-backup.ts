import { Backup, OrderBook } from '@sluice/api';
import { backupName, memberName } from '@sluice/contract';
import {
  isOwn,
  type KubeObject,
  keyText,
  Lease,
  NetworkPolicy,
  PersistentVolumeClaim,
  Pod,
  type ReconcileContext,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { podRejection } from '../../children/rejected-pods.ts';
import type { ObservedBackup } from '../observed.ts';
import { recoveryTarget } from './recovery.ts';

/** Index of Backup resources by `<namespace>/<book>`. */
export const BY_ORDER_BOOK = 'orderBook';

export async function observeBackup(ctx: ReconcileContext, book: OrderBook): Promise<ObservedBackup> {
  const { namespace = '', name } = book.metadata;
  const own = <T extends KubeObject>(resource: Resource<T>): T | undefined => {
    const found = ctx.cache.get(resource, { namespace, name: backupName(name) });
    return found !== undefined && isOwn(book, found) ? found : undefined;
  };
  const statefulSet = own(StatefulSet);
  const { replicas = 0, readyReplicas = 0 } = statefulSet?.status ?? {};
  const podKey = { namespace, name: memberName(backupName(name), 0) };
  const mayBeStuck = replicas > 0 && readyReplicas === 0;
  const backedUp = book.status?.conditions?.find(({ type }) => type === 'BackedUp');
  return {
    statefulSet,
    lease: own(Lease),
    networkPolicy: own(NetworkPolicy),
    pod: mayBeStuck ? await ctx.client.get(Pod, podKey, { signal: ctx.signal }) : undefined,
    podRejection: await podRejection(ctx, statefulSet, backedUp),
    resources: ctx.cache.byIndex(Backup, BY_ORDER_BOOK, keyText({ namespace, name })),
  };
}

/**
 * If `book` is being restored from a ReadWriteOnce volume, returns the name of the OrderBook whose backup pod has that
 * volume attached. The restore can then run only on that pod's node.
 */
export async function findClaimHolder(
  { cache, client, signal }: ReconcileContext,
  book: OrderBook,
  source: OrderBook | undefined,
): Promise<string | undefined> {
  if (book.spec.bootstrap === undefined || book.status?.sequence !== undefined) return undefined;
  const name = recoveryTarget(book, source)?.target.volume?.claimName;
  if (name === undefined) return undefined;
  const { namespace = '' } = book.metadata;
  const holder = cache.list(OrderBook, namespace).find(({ metadata, spec }) => {
    // An object that exceeds the size limit is cached without its spec.
    if (metadata.uid === book.metadata.uid || spec?.backup?.target.volume?.claimName !== name) return false;
    return cache.get(StatefulSet, { namespace, name: backupName(metadata.name) })?.spec?.replicas === 1;
  });
  if (holder === undefined) return undefined;
  const claim = await client.get(PersistentVolumeClaim, { namespace, name }, { signal });
  return claim?.spec?.accessModes?.includes('ReadWriteMany') === true ? undefined : holder.metadata.name;
}
