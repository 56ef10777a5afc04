import { isDeepStrictEqual } from 'node:util';
import { backupReport, bookRequests, leaderReport, type WriterCheck } from '@sluice/contract';
import { howToRemoveFence } from '../backup/standby.ts';
import type { Observed } from '../observed.ts';
import { type Awaited, finalSequence, isArchived, trialOf } from './reports.ts';
import type { PreparingDemotion, Transition } from './state.ts';
import { at, type Circumstances, type Step } from './step.ts';

const RECREATE = 'delete this order book and its PersistentVolumeClaims, and recreate it as a standby';

/** Takes a demotion from its pause to the deletion of the volumes. Only the user ends the pause. */
export function advanceDemotion(observed: Observed, current: PreparingDemotion, facts: Circumstances): Step {
  const { lostAfter } = facts;
  const last: Awaited<bigint> = lostAfter === undefined ? finalSequence(observed, current) : { done: lostAfter };
  const following = (next: Transition, message: string): Step => ({ ...at(next, message), isFollowing: true });
  if ('waiting' in last) return following(current, last.waiting);
  const { fenceCheck: check, isFenced, range, conflict } = backupReport.read(observed.backup.lease);
  const { successor, writer } = check ?? {};
  const undo = howToUndo(observed);
  if (writer?.isSuperseded === true && successor === undefined)
    return promotedEarly(current, 'A restore in place has closed the backups of this order book.', undo);
  const { id, replaces, timeline } = current;
  const unfollowed = { id, replaces, timeline, type: 'Demotion', step: 'Demoted' } as const;
  if (successor === undefined) {
    if (isFenced === true) return following(current, `Waiting for the standby to complete its promotion. ${undo}`);
    if (conflict?.type === 'HistoryLost') {
      const step = `Remove the annotation ${bookRequests.keyOf('demote')}, and the Ready condition then shows how to continue.`;
      return following(current, `The backup target has lost the ownership record. ${step}`);
    }
    // A replaced order book starts no history, so it would wait for its first snapshot forever.
    if (isFenced === false && range === undefined && leaderReport.read(observed.lease).fencedLocation !== undefined) {
      const cause = 'This order book was fenced, and the backup target has neither its backups nor its successor.';
      return following(current, `${cause} To follow the promoted order book, ${RECREATE}. ${undo}`);
    }
    if (!isArchived(observed, current, last.done) || (lostAfter === undefined && !isStopRecorded(writer, last.done)))
      return following(current, `Waiting for the backups to reach command ${last.done}.`);
    const next =
      writer?.isFollowed === false
        ? `No standby follows the history ${current.replaces}. Create one`
        : 'Promote the standby now';
    const message = `The backups hold the last command, ${last.done}. ${next}, or remove the annotation ${bookRequests.keyOf('demote')} to resume here.`;
    return following(unfollowed, message);
  }
  // The sequence numbers of an earlier history can name other commands.
  const isSameHistory = writer?.fencedFolder?.endsWith(`/${current.replaces}`) ?? true;
  const taken = BigInt(successor.sequence);
  if (taken < last.done || (!isSameHistory && taken > last.done && last.done > 0n)) {
    const message = `The standby was promoted at command ${taken}, but this order book reached command ${last.done}.`;
    return promotedEarly(current, message, undo);
  }
  const demoted = { ...unfollowed, source: { folder: successor.folder } };
  const becoming = `Becoming a standby of ${successor.folder}.`;
  if (!isDeepStrictEqual(demoted, current)) return following(demoted, becoming);
  const failed = facts.failedCheck('demote');
  if (failed?.needsUser === true) return following(demoted, `${becoming} ${failed.problem}`);
  const trial = trialOf(observed, current);
  if ('done' in trial) return following({ ...demoted, step: 'DeletingVolumes' }, becoming);
  return following(
    demoted,
    `${becoming} That needs the first backup of the new primary. ${trial.waiting} If this lasts because the primary backs up elsewhere or the spec cannot be corrected, ${RECREATE}. ${undo}`,
  );
}

/** Whether a standby can tell that no command is missing, and so continues the sequence numbers without a gap. */
function isStopRecorded(writer: WriterCheck | undefined, last: bigint): boolean {
  return writer?.isFollowed !== true || writer.stoppedAt === Number(last);
}

/** Once the fence is removed, the ownership record still names the successor, and only a restore in place undoes that. */
function howToUndo(observed: Observed): string {
  const step =
    backupReport.read(observed.backup.lease).isFenced === false
      ? `remove the annotation ${bookRequests.keyOf('demote')}, and the Ready condition then shows how to resume`
      : howToRemoveFence(observed);
  return `If the promoted order book no longer exists, ${step}.`;
}

function promotedEarly(current: Transition, cause: string, undo: string): Step {
  const message = `${cause} Its volumes are kept. Save the orders that the promoted order book lacks, then ${RECREATE}. ${undo}`;
  return { next: current, explanation: { reason: 'PromotedEarly', message } };
}
