import { bookRequests } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { requireLatest } from '../histories.ts';
import { isClaimed, isConfirmed, LATER_TIMELINE, type StandbyEntry } from '../ownership/record.ts';
import { type Follower, type Link, successionOf } from '../ownership/succession.ts';
import type { StandbyDirectives } from './standby-lease.ts';

/** The current primary of an order book, as its standby finds it in the backup target. */
export interface Primary {
  /** The history with the newest backups. */
  readonly source: Archive;
  /** The histories whose fences a promotion needs, oldest first, and those that the standby does not hold yet. */
  readonly open: readonly Link[];
  readonly unfenced: readonly Link[];
  readonly isEnrolled: boolean;
  /** False unless the primary accepts commands only while it holds the lease in this target. */
  readonly isConfirmed: boolean;
}

/** Rejects with SLUICE_BACKUP_FENCED or SLUICE_BACKUP_SUPERSEDED if there is no history to follow. */
export async function findPrimary(start: Archive, self: Follower, request: StandbyDirectives): Promise<Primary> {
  const succession = await successionOf(start, { ...self, removedFence: request.removedFence });
  const links = await followPromotions(succession, self, request.isPromotionRequested);
  const last = links.at(-1) as Link;
  if (last.holder === LATER_TIMELINE) {
    const message = `The primary has closed ${last.archive.description} to restore in place or after a data loss, and its new timeline has no backups yet. If the primary is lost, restore a new order book from the closed history.`;
    throw new CodedError(errors.backupSuperseded, message);
  }
  const previous = links.at(-2);
  const lacksBackups = previous?.endsWith === 'recreation' && (await last.archive.range()) === undefined;
  const source = lacksBackups ? previous : last;
  if (!isClaimed(last.entry)) await requireLatest(source.archive, start.other(self.ownFolder));
  // A cluster restore can bring back the volumes of a recreated order book, which know only the earlier history.
  const open = links
    .slice(links.findLastIndex((one) => one !== last && one.endsWith === 'promotion') + 1)
    .filter((one) => one === last || (one.endsWith === 'recreation' && one.holder !== LATER_TIMELINE));
  // The writer of a later history may have new volumes, and then does not know of the standby until it acknowledges it.
  const isAcknowledged = isConfirmed(enrollmentIn(last, self));
  const enrollment = enrollmentIn(source, self);
  return {
    source: source.archive,
    open,
    unfenced: open.filter(({ holder }) => holder !== self.recoveryId),
    // A primary of release 1.0 removes the time of the enrollment.
    isEnrolled: enrollment !== undefined && (enrollment.enrolledMs !== undefined || source.entry.lease === undefined),
    isConfirmed: last.endsWith !== 'promotion' && isAcknowledged,
  };
}

/** Whether all members of the primary are paused after command `sequence`. */
export function hasStopped({ open }: Primary, sequence: number | undefined): boolean {
  return sequence !== undefined && open.at(-1)?.stoppedAt === sequence;
}

/** Returns the links up to the history to follow. Rejects if another standby's promotion leaves none. */
async function followPromotions(links: Link[], self: Follower, isRequested: boolean): Promise<Link[]> {
  for (const [index, { archive, endsWith, holder, successor, id }] of links.entries()) {
    const later = links.slice(index + 1);
    const isKnown = later.some((one) => enrollmentIn(one, self) !== undefined || one.holder === self.recoveryId);
    if (endsWith !== 'promotion' || isKnown) continue;
    const hasBackups = (await Promise.all(later.map((one) => one.archive.range()))).some(Boolean);
    // The user has removed the fence.
    if (!hasBackups && holder === undefined) return links.slice(0, index + 1);
    // Of two standbys that are promoted at once, the second must not go on to replace the first.
    if (hasBackups && !isRequested) continue;
    const progress = successor === undefined ? 'has not finished' : `has no backups in ${successor.folder} yet`;
    const advice = hasBackups
      ? `backs up to ${successor?.folder}. To follow that order book, remove the annotation that requests the promotion of this one.`
      : `${progress}. This standby follows it as soon as it has backups in this target, unless its own promotion is requested. If it backs up elsewhere, delete this order book, and recreate it as a standby of the current primary. If the promoted order book no longer exists, set the annotation ${bookRequests.keyOf('removeFence')}=${id}, after which this standby continues.`;
    const message = `Another standby was promoted from ${archive.description}, and ${advice}`;
    throw new CodedError(errors.backupFenced, message);
  }
  return links;
}

function enrollmentIn({ entry }: Link, { enrollmentId }: Follower): StandbyEntry | undefined {
  return entry.standbys.find((standby) => standby.id === enrollmentId);
}
