import { isDeepStrictEqual } from 'node:util';
import { type OrderBook, type PreflightCheck, standbyCheck } from '@sluice/api';
import { backupReport, bookRequests, currentHistory, MAX_TIMELINE } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { readReport } from '../members/members.ts';
import type { Observed } from '../observed.ts';
import { advanceDemotion } from './demotion.ts';
import { isCommitted, type Request, readRequest, type Transition } from './request.ts';
import { advanceClosing, advanceRestore } from './restore.ts';
import { at, type Circumstances, type Step } from './step.ts';

// The steps of a transition. The plan acts on the stored status, so each step is recorded before anything depends on it.
// See docs/development/decisions/0042-replace-data-in-place.md.

/** Computes the next step, without side effects. */
export function advance(observed: Observed, circumstances: Circumstances, nowMs: number): Step {
  const current = observed.book.status?.transition;
  const request = readRequest(observed.book);
  const valid = request !== undefined && 'type' in request ? request : undefined;
  if (current?.closing === true) return advanceClosing(observed, current);
  if (current !== undefined && isCommitted(current)) return advanceCommitted(observed, current, valid, circumstances);
  if (request === undefined || !('type' in request)) return { next: undefined, state: request };
  if (current === undefined || !isSameRequest(observed, current, request))
    return begin(observed, request, circumstances, nowMs);
  if (current.type === 'Demotion') return advanceDemotion(observed, current, circumstances);
  return advanceRestore(observed, current, request, circumstances);
}

function isSameRequest({ book }: Observed, current: Transition, { type, source }: Request): boolean {
  return (
    current.replaces === currentHistory(book) &&
    current.type === type &&
    (type === 'Demotion' || isDeepStrictEqual(current.source, source))
  );
}

function begin(observed: Observed, { type, source }: Request, facts: Circumstances, nowMs: number): Step {
  const { book, lease } = observed;
  const hasServed =
    facts.isQuorumLost === true || (book.status?.sequence ?? readReport(lease) ?? facts.lostAfter) !== undefined;
  if (!hasServed) {
    const message =
      'An order book that has not accepted commands yet, such as a standby, cannot be restored in place or demoted. Remove the annotation.';
    return { next: undefined, state: { reason: 'InvalidRequest', message } };
  }
  // A demotion has no step before `Pausing`, because released plugins take any other step for its end.
  const failed = type === 'Demotion' ? failedDemotionCheck(observed, facts) : undefined;
  if (failed !== undefined) {
    const reason = failed.needsUser ? 'DemotionRefused' : 'DemotionWaits';
    return { next: undefined, state: { reason, message: `Nothing was paused. ${failed.problem}` } };
  }
  const id = rfc3339(nowMs).replaceAll(/[-:Z]/g, '').replace('T', '-');
  const timeline = Math.min((book.status?.timeline ?? 1) + 1, MAX_TIMELINE);
  const phase = type === 'Restore' ? 'Checking' : 'Pausing';
  const transition = { type, ...(source && { source }), id, phase, replaces: currentHistory(book), timeline } as const;
  return at(transition, 'The request was accepted.');
}

/** Returns the first check that fails before the pause, preferring one that needs a user. */
function failedDemotionCheck({ book, backup }: Observed, facts: Circumstances): PreflightCheck | undefined {
  const failed = facts.failedCheck('demote');
  const standby = standbyCheck(book, backupReport.read(backup.lease));
  if (failed?.needsUser === true || standby?.problem === undefined) return failed;
  const withdrawal = `The demotion starts once a standby is found. To cancel it, remove the annotation ${bookRequests.keyOf('demote')}.`;
  return { ...standby, problem: `${standby.problem}\n${withdrawal}` };
}

function advanceCommitted(
  observed: Observed,
  current: Transition,
  request: Request | undefined,
  { isRecovering }: Circumstances,
): Step {
  if (current.phase === 'DeletingVolumes') {
    const { book, pods, claims, lease, members, backup, isClassMissing } = observed;
    const isEmpty = pods.length + claims.length + members.length === 0 && (lease ?? backup.lease) === undefined;
    if (isClassMissing === true)
      return at(current, `StorageClass ${book.spec.storage.storageClassName} does not exist. No volume is deleted.`);
    if (!isEmpty) return at(current, 'Stopping the members and deleting their volumes.');
  } else if (!isRecovering) {
    return { next: undefined, state: undefined };
  }
  const recovering: Transition = { ...current, phase: 'Recovering' };
  // A failing restore can be pointed at another target. That takes a new timeline, so that the request is not repeated.
  const hasFailed = current.type === 'Restore' && observed.book.status?.recovery?.phase === 'Failed';
  const source = hasFailed && request?.dryRun !== true ? request?.source : undefined;
  if (hasFailed && source === undefined) return at(recovering, failedRestore(observed.book, current));
  const next = source === undefined ? recovering : { ...recovering, source, timeline: current.timeline + 1 };
  return at(next, `${current.type === 'Restore' ? 'Restoring from' : 'Following'} ${next.source?.folder}.`);
}

/** The original request names the history that is already replaced, so the message gives the whole annotation. */
function failedRestore(book: OrderBook, { source }: Transition): string {
  const { folder = '', ...target } = source ?? {};
  const request = JSON.stringify({ replaces: currentHistory(book), uid: folder.split('/').at(-1), ...target });
  return `The restore from ${folder} has failed, and is retried. The Ready condition has the cause. To choose another target, set the annotation ${bookRequests.keyOf('restore')} to ${request} with that target. An earlier value of "replaces" has no effect.`;
}
