import { bookRequests } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import type { FenceState } from '../fencing/fence.ts';
import { isConfirmed, LATER_TIMELINE, type StandbyEntry } from '../ownership/record.ts';
import { type Follower, type Link, successionOf } from '../ownership/succession.ts';
import type { StandbyDirectives } from './standby-lease.ts';

export interface Enrollment extends Follower {
  /** Identifies the standby and its target in the ownership record. A replica of the target has another ID. */
  readonly id: string;
}

type Request = Pick<StandbyDirectives, 'isPromotionRequested' | 'removedFence'>;

/** The current primary of an order book, as its standby finds it in the backup target. */
export interface Primary {
  /** The history with the newest backups. */
  readonly source: Archive;
  /** The histories whose fences a promotion needs, oldest first, and those that the standby does not hold yet. */
  readonly open: readonly Archive[];
  readonly unfenced: readonly Archive[];
  /** The state of each history in `open`. */
  readonly states: readonly FenceState[];
  readonly isEnrolled: boolean;
  /** False unless the primary accepts commands only while it holds the lease in this target. */
  readonly isConfirmed: boolean;
}

/** Rejects with SLUICE_BACKUP_FENCED or SLUICE_BACKUP_SUPERSEDED if there is no history to follow. */
export async function findPrimary(start: Archive, self: Enrollment, request: Request): Promise<Primary> {
  let succession = await successionOf(start, self);
  const removed = succession.find(({ fence }) => fence.id === request.removedFence);
  if (removed !== undefined) {
    await removed.archive.fence.remove(removed.fence);
    succession = await successionOf(start, self);
  }
  const links = await followPromotions(succession, self, request.isPromotionRequested);
  const last = links.at(-1) as Link;
  if (last.fence.holder === LATER_TIMELINE) {
    const message = `The primary has closed ${last.archive.description} to restore in place or after a data loss, and its new timeline has no backups yet. If the primary is lost, restore a new order book from the closed history.`;
    throw new CodedError(errors.backupSuperseded, message);
  }
  const previous = links.at(-2);
  const lacksBackups = previous?.endsWith === 'recreation' && (await last.archive.range()) === undefined;
  const source = lacksBackups ? previous : last;
  // A cluster restore can bring back the volumes of a recreated order book, which know only the earlier history.
  const open = links.filter(
    (one) => one === last || (one.endsWith === 'recreation' && one.fence.holder !== LATER_TIMELINE),
  );
  // The writer of a later history may have new volumes, and then does not know of the standby until it acknowledges it.
  const isAcknowledged = isConfirmed(enrollmentIn(last, self));
  const enrollment = enrollmentIn(source, self);
  return {
    source: source.archive,
    open: open.map(({ archive }) => archive),
    unfenced: open.filter(({ fence }) => fence.holder !== self.recoveryId).map(({ archive }) => archive),
    states: open.map(({ fence }) => fence),
    // A primary of release 1.0 removes the time of the enrollment.
    isEnrolled: enrollment !== undefined && (enrollment.enrolledMs !== undefined || source.entry.lease === undefined),
    isConfirmed: last.endsWith !== 'promotion' && isAcknowledged,
  };
}

/** Returns the links after the last promotion of another standby. */
async function followPromotions(
  links: readonly Link[],
  self: Enrollment,
  isRequested: boolean,
): Promise<readonly Link[]> {
  let first = 0;
  for (const [index, link] of links.entries()) {
    if (link.endsWith !== 'promotion') continue;
    const later = links.slice(index + 1);
    const isKnown = later.some((one) => enrollmentIn(one, self) !== undefined || one.fence.holder === self.recoveryId);
    if (!isKnown && !(await hasBackups(later))) {
      // The user has removed the fence.
      if (link.fence.holder === undefined) return links.slice(first, index + 1);
      throw promotedWithoutBackups(link);
    }
    // Of two standbys that are promoted at once, the second must not go on to replace the first.
    if (isRequested && !isKnown) throw promotedMeanwhile(link);
    first = index + 1;
  }
  return links.slice(first);
}

function enrollmentIn({ entry }: Link, { id }: Enrollment): StandbyEntry | undefined {
  return entry.standbys.find((standby) => standby.id === id);
}

async function hasBackups(links: readonly Link[]): Promise<boolean> {
  for (const { archive } of links) if ((await archive.range()) !== undefined) return true;
  return false;
}

function promotedWithoutBackups({ archive: { description }, successor, fence }: Link): CodedError {
  const promoted = successor === undefined ? 'has not finished' : `has no backups in ${successor.folder} yet`;
  const message = `Another standby was promoted from ${description}, and ${promoted}. This standby follows it as soon as it has backups in this target. If it backs up elsewhere, delete this order book, and recreate it as a standby of the current primary. If the promoted order book no longer exists, set the annotation ${bookRequests.keyOf('removeFence')}=${fence.id}, after which this standby continues.`;
  return new CodedError(errors.backupFenced, message);
}

function promotedMeanwhile({ archive, successor }: Link): CodedError {
  const message = `Another standby was promoted from ${archive.description}, and backs up to ${successor?.folder}. To follow that order book, remove the annotation that requests the promotion of this one.`;
  return new CodedError(errors.backupFenced, message);
}
