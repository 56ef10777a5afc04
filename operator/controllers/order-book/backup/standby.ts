import type { OrderBook } from '@sluice/api';
import {
  backupErrors,
  backupReport,
  bookRequests,
  currentHistory,
  leaderDirectives,
  leaderReport,
  memberReport,
} from '@sluice/contract';
import { describeProblem } from '../../children/backup-report.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Explanation } from '../lifecycle/explanation.ts';
import { readReport } from '../members/members.ts';
import type { Effective, Observed } from '../observed.ts';
import { runsPreviousRelease } from '../previous-release.ts';
import { dataShapeOf } from '../trading/data-shape.ts';
import { conflictOf, explainConflict, takesOver, undoCommand } from './ownership.ts';
import {
  isRecovering,
  type Recovery,
  type Restored,
  recoveryId,
  restoredIn,
  withMissingBackupsRemedy,
} from './recovery.ts';

// A standby is a restore whose init container keeps following the backups until it is promoted. That container writes the
// fence, and the members of the former primary enforce it. The operator only relays the request and reports.

/** A running primary advances its backups at least every 30 seconds, even while it is idle. */
const STALE_MS = 300_000;
const RECREATE =
  'If the primary has another target or an unrelated history now, delete this order book and recreate it as a standby.';
const AFTER_FENCE =
  'The primary is fenced, so the promotion cannot be withdrawn. The standby starts when the lease of the primary has expired.';

export interface StandbyState extends Explanation {
  /** The state that the standby has reached. */
  readonly position: Restored | undefined;
  readonly isPromoting: boolean;
  /** The operator's annotations for the leader Lease. */
  readonly annotations: Readonly<Record<string, string>>;
}

/**
 * Returns the state of a standby, or undefined if the order book is not one or has been promoted. `failedCheck` returns
 * why the promoted order book could not start.
 */
export function assessStandby(
  { book, lease, pods }: Effective,
  recovery: Recovery,
  failedCheck: () => string | undefined,
  nowMs: number,
): StandbyState | undefined {
  if (book.spec.bootstrap?.recovery.standby !== true) return undefined;
  const uid = currentHistory(book);
  const { standby } = leaderReport.read(lease);
  // Ignore a report about an earlier `spec.bootstrap`.
  const report = standby?.recoveryId === recoveryId(book) ? standby : undefined;
  const { position: reached, problem, hasFence = false, isUnconfirmed = false, isRefused = false } = report ?? {};
  // A first volume that is lost just after the promotion repeats it, which needs a request if the fence is missing.
  const followsAgain = pods.some(isRecovering) && !hasFence && (reached ?? problem) !== undefined;
  if (recovery.status?.phase === 'Completed' && !followsAgain) return undefined;
  const position = restoredIn(reached);
  const obstacle = hasFence ? undefined : (failedCheck() ?? hibernationObstacle(book));
  const { promote, promoteUnconfirmed, removeFence } = bookRequests.read(book);
  const isRelayed = (promote === uid || takesOver(book)) && obstacle === undefined;
  const isForced = isRelayed && promoteUnconfirmed === uid;
  const hasConsent = isForced || (isRelayed && takesOver(book));
  const staysRefused = isRelayed && isRefused && !isForced;
  const annotations = leaderDirectives.write({
    promote: isRelayed ? uid : undefined,
    mayPromoteUnconfirmed: hasConsent || undefined,
    isPromotionForced: isForced || undefined,
    removedFence: removeFence,
    shape: dataShapeOf(book),
  });
  const isPromoting =
    hasFence || (isRelayed && !staysRefused && problem === undefined && (hasConsent || !isUnconfirmed));
  const state = (reason: string, message: string): StandbyState => ({
    reason,
    message,
    position,
    isPromoting,
    annotations,
  });
  if (problem?.code === backupErrors.fenced) return state('AlreadyPromoted', describeProblem(problem));
  if (problem !== undefined) {
    const lacksBackups = problem.code === backupErrors.superseded || problem.code === backupErrors.none;
    const message = lacksBackups ? `${problem.message} ${RECREATE}` : problem.message;
    return state('StandbyFails', withMissingBackupsRemedy(describeProblem({ ...problem, message })));
  }
  if (obstacle !== undefined)
    return state('StandbyFails', truncateMessage(`The standby cannot be promoted. ${obstacle}`));
  if (hasFence) return state('Promoting', AFTER_FENCE);
  if (staysRefused) return state('PromotionRefused', refused(book));
  if (isPromoting) return state('Promoting', 'Waiting for the lease of the primary to expire.');
  if (position?.time === undefined)
    return state('Progressing', 'Reading the backups of the primary, and waiting for its acknowledgement.');
  if (isUnconfirmed) return state('StandbyUnconfirmed', unconfirmed(book));
  if (nowMs - Date.parse(position.time) > STALE_MS) {
    const { name, namespace } = book.metadata;
    const message = `The standby has not advanced since ${position.time}. Check that the primary is running and still backs up to this target with UID ${position.uid}. ${RECREATE} If the primary is lost, run: kubectl sluice book promote ${name} -n ${namespace}`;
    return state('StandbyStale', message);
  }
  return state('Standby', 'The standby follows the backups of its primary and accepts no orders.');
}

function refused(book: Effective['book']): string {
  const { name, namespace } = book.metadata;
  const request = bookRequests.keyOf(takesOver(book) ? 'earlierHistory' : 'promote');
  return `The promotion was refused, because the primary was still running. To switch over without losing an order, first run in the cluster of the primary: kubectl sluice book demote ${name}\nTo stop the primary and lose its latest orders, run: kubectl sluice book promote ${name} -n ${namespace} --force\nOtherwise remove the annotation ${request}, if it is still set.`;
}

function unconfirmed(book: OrderBook): string {
  const { name, namespace } = book.metadata;
  const consent = `${bookRequests.keyOf('promoteUnconfirmed')}=${currentHistory(book)}`;
  return `The primary has not acknowledged this standby, so a promotion cannot be relied on to stop it. Check that the primary is running, that both sites have version 1.1 or later, and that they use the same bucket and not a replica. ${RECREATE} If the primary is stopped for good, run: kubectl sluice book promote ${name} -n ${namespace} --force (which also sets ${consent})`;
}

function hibernationObstacle(book: OrderBook): string | undefined {
  const { name, namespace } = book.metadata;
  if (bookRequests.read(book).hibernate !== true) return undefined;
  return `It would hibernate at once. Run: kubectl sluice book wake ${name} -n ${namespace}`;
}

/**
 * Returns why the order book rejects commands, if its leader enforces a fence or did so last. Members that `lackData`
 * have no leader, so their own reports and the backup pod's count.
 */
export function fenced(observed: Observed, lackData: boolean): Explanation | undefined {
  const { book, lease, members, backup } = observed;
  // The leader's report is then about volumes that are gone, and the choice of a history replaces a demotion.
  if (lackData && conflictOf(observed)?.type === 'EarlierHistory') return undefined;
  const { isFenced, fenceLocation, fenceCheck } = backupReport.read(backup.lease);
  const checked = isFenced === true ? fenceLocation : fenceCheck?.writer?.replacedLocation;
  const latched = members.map((one) => memberReport.read(one).fencedLocation).find((one) => one !== undefined);
  const location = (lackData ? (checked ?? latched) : undefined) ?? leaderReport.read(lease).fencedLocation;
  if (location === undefined) return undefined;
  const { name, namespace } = book.metadata;
  if (book.spec.backup === undefined) {
    const message = `The order book rejects all commands, because it was fenced in ${location}. Set spec.backup.target back, and this message then shows how to continue.`;
    return { reason: 'Fenced', message: truncateMessage(message) };
  }
  if (isFenced === false) {
    if (lackData) return fenceMissing(book, location, book.status?.backup?.lastSequence ?? '0');
    return fenceMissing(book, location, readReport(lease)?.sequence ?? '<last command>');
  }
  const cause =
    fenceCheck?.writer?.isSuperseded === true ? 'a restore in place has closed' : 'a standby was promoted from';
  const taken = BigInt(fenceCheck?.successor?.sequence ?? Number.MAX_SAFE_INTEGER);
  const isAhead = BigInt(readReport(lease)?.sequence ?? 0) > taken;
  const demotion = isAhead ? 'For the steps to make it a standby' : 'To make it a standby';
  const missing = isAhead ? ` Its volumes hold the only copy of the commands after ${taken}.` : '';
  const message = `The order book rejects all commands, because ${cause} its backups, ${location}.${missing} If its successor no longer exists, ${howToRemoveFence(observed)}, and this message then shows how to resume. ${demotion}, run: kubectl sluice book demote ${name} -n ${namespace}`;
  return { reason: 'Fenced', message: truncateMessage(message) };
}

export function howToRemoveFence({ book, backup }: Observed): string {
  if (runsPreviousRelease(book)) return 'upgrade this one';
  const id = backupReport.read(backup.lease).fenceCheck?.writer?.fenceId;
  if (id === undefined) return 'wait until the backup pod has read the fence';
  return `set the annotation ${bookRequests.keyOf('removeFence')}=${id}`;
}

function fenceMissing(book: OrderBook, location: string, sequence: string): Explanation {
  const remedy =
    sequence === '0'
      ? 'It has no commands that a restore in place could return to. Delete it and its PersistentVolumeClaims, and apply its manifest again to choose a history.'
      : `If the promoted order book still exists, delete this one and its PersistentVolumeClaims, and recreate it as a standby. To undo the promotion and give up its orders, run: ${undoCommand(book, sequence)}`;
  const message = `The order book rejects all commands, because it was fenced in ${location}. The backup target no longer shows that fence. ${remedy}`;
  return { reason: 'FenceMissing', message: truncateMessage(message) };
}

/** Returns why the order book rejects commands, if its leader waits for a check of the fences. */
export function checkingFence(observed: Observed, leader: string): Explanation | undefined {
  const { book, members, backup } = observed;
  const own = members.find(({ metadata }) => metadata.name === leader);
  // A leader that is still paused for a withdrawn request needs a check next.
  const { checkRequest, paused, hasOwnData, knowsStandby, fenceTimeoutSeconds } = memberReport.read(own);
  if (book.spec.backup === undefined && checkRequest !== undefined && knowsStandby === true) {
    const message =
      'The order book rejects commands, because a standby has followed the data on its volumes, and it has no spec.backup in which to see a promotion. Set spec.backup.target back. You can remove it afterward.';
    return { reason: 'CheckingFence', message };
  }
  if (book.spec.backup === undefined || (checkRequest ?? paused) === undefined) return undefined;
  const conflict = conflictOf(observed);
  if (conflict !== undefined) return explainConflict(observed, conflict);
  const fact = hasOwnData === false ? 'its name has no earlier history' : 'no standby was promoted';
  const waiting = `The order book rejects commands until its backup pod has checked that ${fact}.`;
  const condition = hasOwnData === false ? fact : 'no standby was or will be promoted';
  const step = fenceTimeoutSeconds
    ? 'set spec.backup.fenceTimeoutSeconds to 0, or remove spec.backup if a member has restarted'
    : 'remove spec.backup';
  const remedy = ` That check fails; see the BackedUp condition. To accept orders without the check, make sure that ${condition}, and ${step}.`;
  const hasFailed = backupReport.read(backup.lease).failedRequests !== undefined;
  return { reason: 'CheckingFence', message: hasFailed ? waiting + remedy : waiting };
}
