import { isDeepStrictEqual } from 'node:util';
import type { Successor } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive, FenceState } from '../archive.ts';
import { skippedSequence } from '../continue-history.ts';
import type { LeaseWatch } from '../ownership/lease.ts';
import { isClosed } from '../ownership/record.ts';
import { type Follower, successionOf } from '../ownership/succession.ts';
import { hasStopped, type Primary } from '../standby/primary.ts';

// How the ownership record shows that one order book has replaced another. Each function can be repeated after a crash.

/** Names `standby` as the successor of the fenced primary. Resolves to the IDs that it must skip, if any. */
export async function recordPromotion(standby: Follower, primary: Primary, lastArchived: number, nowMs: number) {
  const { source, open } = primary;
  const { floor, promotions = [] } = await source.fence.update((entry) => ({
    promotions: [...new Set(entry.promotions).add(standby.recoveryId)],
  }));
  const earlierPromotions = promotions.length - 1;
  const isGapless = hasStopped(primary, lastArchived) && earlierPromotions === 0 && floor <= lastArchived;
  const silentMs = open.at(-1)?.mayHaveContinued ? nowMs - (await source.lastBackupMs()) : 0;
  const unarchived = isGapless ? undefined : { floor, promotions: earlierPromotions, silentMs };
  const lastUsedId = unarchived === undefined ? lastArchived : skippedSequence(lastArchived, unarchived);
  const successor = { folder: standby.ownFolder, sequence: lastArchived };
  for (const { archive } of open) await archive.fence.nameSuccessor(successor, lastUsedId);
  await source.other(standby.ownFolder).fence.update(() => ({ predecessor: source.path }));
  return unarchived;
}

/** Records a promotion in the target of `own`, if the standby has read a replica of it or the record was lost since. */
export async function repeatPromotion({ archive: own, entry }: FenceState, { folder, sequence }: Successor) {
  const source = own.other(folder);
  if (entry.predecessor !== undefined || (await source.range()) === undefined) return;
  const closed = { fence: `${own.history}-promotion`, successor: { folder: own.path, sequence } };
  const { successor } = await source.fence.update((stored) => (isClosed(stored) ? {} : closed));
  if (successor?.folder === own.path) await own.fence.update(() => ({ predecessor: folder }));
}

/**
 * Makes `own` the successor of the history that it was restored from. Rejects while that may still accept commands, and
 * resolves to false if it may have run since then. A standalone order book has no `watch`: it yields to a later claim.
 */
export async function replaceOriginal(own: Archive, original: FenceState, watch?: LeaseWatch): Promise<boolean> {
  const { archive, holder } = original;
  if (watch !== undefined && original.mayHaveContinued) return false;
  if (watch !== undefined && archive.isShared && holder === undefined) {
    const lease = await watch.observe([original], archive);
    if ((await own.fence.update(() => (lease === 'renewed' ? { isLost: true } : {}))).isLost) return false;
    const successor = { folder: own.path, sequence: (await archive.contents()).end };
    const closed = { fence: `${own.history}-restore`, successor };
    const hasExpired = (entry: unknown): boolean => lease === 'expired' && isDeepStrictEqual(entry, original.entry);
    if ((await archive.fence.update((entry) => (hasExpired(entry) ? closed : {}))).fence !== closed.fence)
      throw new CodedError(errors.backupOwnership, `Waiting until the lease of ${archive.description} has expired.`);
  }
  await own.fence.update(() => ({ predecessor: archive.path }));
  return true;
}

/**
 * Takes the order book back for `own` from whatever has succeeded the `replaced` histories of its data. The successors
 * are fenced in case they return, and the floor of `own` covers their order IDs. Resolves to false while they may
 * still accept commands.
 */
export async function undoPromotions(own: Archive, replaced: FenceState[], watch: LeaseWatch): Promise<boolean> {
  for (const { archive, entry, successor } of replaced) {
    const links = (await successionOf(archive)).slice(1);
    const later = links.map((link) => link.archive).filter(({ path }) => path !== own.path);
    for (const { path } of later) await own.fence.update(({ undone }) => ({ undone: [...new Set(undone).add(path)] }));
    let lastUsedId = entry.floor;
    for (const { archive: history, entry, holder, endsWith } of links) {
      lastUsedId = Math.max(lastUsedId, entry.floor, (await history.contents()).end);
      if (history.path === own.path || holder !== undefined || endsWith === 'promotion') continue;
      await history.fence.nameSuccessor({ folder: own.path, sequence: successor?.sequence ?? 0 }, lastUsedId);
      await history.fence.acquire(`${own.history}-undo`);
    }
    const newest = later.at(-1);
    const states = await Promise.all(later.map(({ fence }) => fence.inspect()));
    if (newest !== undefined && (await watch.observe(states, newest)) !== 'expired') return false;
    for (const { fence } of [own, archive]) await fence.nameSuccessor(undefined, lastUsedId);
  }
  return true;
}
