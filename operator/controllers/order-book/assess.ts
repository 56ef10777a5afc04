import { type BookOperation, type PreflightCheck, preflight } from '@sluice/api';
import { bookRequests } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { hasPolicy, isolationOf } from '../children/network-policy.ts';
import { hasPodSettings } from '../children/platform.ts';
import { isUpdating } from '../children/stateful-set-update.ts';
import { accepted, type Rejection } from '../framework/acceptance.ts';
import { statefulRejection } from '../framework/stateful-kind.ts';
import { backupClaimRejection } from './backup/backup-claim.ts';
import { scheduleRejection } from './backup/backup-pod.ts';
import { backupSummary } from './backup/backup-status.ts';
import { lostHistory } from './backup/ownership.ts';
import { assessRecovery, hasRecoverContainer } from './backup/recovery.ts';
import { assessStandby, fenced } from './backup/standby.ts';
import { targetChangeRejection } from './backup/target-change.ts';
import { assessExposure } from './expose.ts';
import { conversionRejection, fileJournalTemplate, isConverting } from './file-journal/conversion.ts';
import { idlenessOf } from './hibernation.ts';
import { podProblem } from './lifecycle/members-state.ts';
import { lifecycleOf } from './lifecycle/phases.ts';
import { assessInheritedData } from './lifecycle/predecessor.ts';
import { claimRecordsOf } from './lifecycle/records.ts';
import { limitsRejection } from './limits.ts';
import { isServing, leaderOf, readReport, rolledOut } from './members/members.ts';
import { spreadRejection } from './members/spread.ts';
import { throttledStatus } from './members/throttled-status.ts';
import type { Facts, Model } from './model.ts';
import { assessNodes } from './nodes/suspects.ts';
import { matchesSpec } from './objects.ts';
import type { Effective } from './observed.ts';
import { published } from './publishing/publishing.ts';
import { publishRejection } from './publishing/secret-keys.ts';
import { balancesRejection, enablingRejection } from './trading/balances.ts';
import { symbolsRejection } from './trading/symbols.ts';
import { advance } from './transition/advance.ts';
import { volumeSized } from './volumes/condition.ts';

/**
 * Derives the `Model` from the observed state, without side effects. `rejection` is the reason why an earlier plan of
 * this reconcile could not be executed.
 */
export function assess(observed: Effective, nowMs: number, rejection?: Rejection): Model {
  const facts = factsOf(observed, nowMs, rejection);
  return { ...facts, lifecycle: lifecycleOf(observed, facts, nowMs) };
}

function factsOf(observed: Effective, nowMs: number, earlierRejection: Rejection | undefined): Facts {
  const { book, statefulSet, pods, images } = observed;
  const image = images[book.spec.version];
  const report = readReport(observed.lease);
  const leader = leaderOf(pods, report);
  const isCurrent = matchesSpec(book, image, statefulSet) && hasPodSettings(statefulSet, book.spec.pod);
  const complete = isCurrent && !hasRecoverContainer(statefulSet) && rolledOut(book, statefulSet);
  // Trust the reported publishing state only if it comes from a member that runs the current spec.
  const currentReport = complete && leader !== undefined ? report : undefined;
  const throttled = throttledStatus(observed, report, published(book, currentReport));
  const recovery = assessRecovery(observed, report);
  const rejection =
    earlierRejection ??
    rejectionOf(observed) ??
    enablingRejection(observed) ??
    spreadRejection(observed) ??
    backupClaimRejection(observed) ??
    targetChangeRejection(observed) ??
    recovery.rejection ??
    conversionRejection(observed, recovery.isRunning);
  const converts = isConverting(observed, recovery.isRunning);
  const data = assessInheritedData(observed);
  const fence = fenced(observed, data.stop !== undefined);
  const failedCheck = (operation: BookOperation): PreflightCheck | undefined =>
    firstFailedCheck(operation, observed, { rejection, fence, data, throttled });
  const transition = advance(
    observed,
    {
      failedCheck,
      isRecovering: recovery.isRunning,
      lostAfter: data.lostAfter,
      isQuorumLost: data.stop?.reason === 'QuorumLost',
    },
    nowMs,
  );
  const isInTransition =
    book.state.step !== 'Steady' ||
    transition.next.step !== 'Steady' ||
    transition.explanation?.reason === 'DemotionWaits';
  return {
    rejection,
    isolation: isolationOf(book),
    hasPolicy: hasPolicy(book, observed.networkPolicy),
    image,
    report,
    leader,
    complete,
    isRollingOut: !isCurrent || isUpdating(statefulSet, pods) || isUpdating(observed.backup.statefulSet),
    keptTemplate: converts ? undefined : fileJournalTemplate(statefulSet),
    isConverting: converts,
    recovery,
    standby: assessStandby(observed, recovery, () => failedCheck('promote')?.problem, nowMs),
    fence,
    transition,
    exposure: assessExposure(observed, rejection, nowMs),
    nodes: assessNodes(observed, nowMs),
    data,
    claimRecords: claimRecordsOf(observed, { recovery, data, hasReport: report !== undefined }),
    // Members that wait for a decision about lost data, or take part in a transition, must keep running.
    idleness: data.stop !== undefined || isInTransition ? undefined : idlenessOf(book, observed.lease, nowMs),
    throttled,
  };
}

/** Runs the checks on the conditions that this reconcile computes, because the stored ones describe an earlier spec. */
function firstFailedCheck(
  operation: BookOperation,
  observed: Effective,
  { rejection, fence, data, throttled }: Pick<Facts, 'rejection' | 'fence' | 'data' | 'throttled'>,
): PreflightCheck | undefined {
  const doubt = fence?.reason === 'FenceMissing' ? fence : lostHistory(observed);
  const isUndo = operation === 'restore' && doubt !== undefined;
  // A request from before the fence expired must not undo the promotion.
  if (isUndo && bookRequests.read(observed.book).restore?.force !== true)
    return { name: 'The undo of the promotion is confirmed', problem: doubt.message, needsUser: true };
  // A demotion and an undo are the ways out of a fence, and then the state of the data decides what can be checked.
  const stop = operation === 'demote' || isUndo ? (data.stop ?? fence ?? doubt) : (fence ?? data.stop);
  const ready: ConditionInput | undefined = stop && { type: 'Ready', status: 'False', ...stop };
  const conditions = [accepted(rejection), volumeSized(observed), ready, throttled.published]
    .concat(backupSummary(observed, false).conditions)
    .filter((condition) => condition !== undefined);
  const readyReplicas = observed.pods.filter(isServing).length;
  const checks = preflight(operation, {
    book: observed.book,
    conditions,
    readyReplicas,
    podProblem: podProblem(observed)?.message,
  });
  const failed = checks.filter(({ problem }) => problem !== undefined);
  return failed.find(({ needsUser }) => needsUser) ?? failed[0];
}

function rejectionOf({ book, written, statefulSet, images }: Effective): Rejection | undefined {
  return (
    statefulRejection(book, statefulSet, images) ??
    symbolsRejection(book) ??
    limitsRejection(written) ??
    balancesRejection(book) ??
    scheduleRejection(book) ??
    publishRejection(book)
  );
}
