import { isDeepStrictEqual } from 'node:util';
import { type OrderBook, objectStoreUrl, type PreflightCheck, standbyCheck } from '@sluice/api';
import { backupReport, bookRequests, currentHistory, MAX_TIMELINE } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { conflictOf, currentChoice } from '../backup/ownership.ts';
import { readReport } from '../members/members.ts';
import type { Effective } from '../observed.ts';
import { obsoleteClaims } from './apply.ts';
import { advanceDemotion } from './demotion.ts';
import { type Request, readRequest } from './request.ts';
import { advanceClosing, advanceRestore } from './restore.ts';
import { type Attempt, type Committed, STEADY, type Transition } from './state.ts';
import { at, type Circumstances, ENDED, type Step } from './step.ts';

// The steps of a transition. The plan acts on the stored status, so each step is recorded before anything depends on it.
// See docs/development/decisions/0042-replace-data-in-place.md.

/** Computes the next state from the stored one, without side effects. */
export function advance(observed: Effective, circumstances: Circumstances, nowMs: number): Step {
  const { state } = observed.book;
  const request = readRequest(observed.book);
  const valid = request !== undefined && 'type' in request ? request : undefined;
  switch (state.step) {
    case 'Steady': {
      const choice = currentChoice(observed);
      if (choice !== undefined && choice.action !== 'new') return adoptHistory(observed.book, choice.folder, nowMs);
      break;
    }
    case 'Checking':
    case 'Pausing':
    case 'Demoted':
      // These steps continue only while the annotation requests the same thing.
      if (state.replaces !== currentHistory(observed.book)) break;
      if (state.type === 'Demotion' && valid?.type === 'Demotion')
        return advanceDemotion(observed, state, circumstances);
      if (state.type === 'Restore' && valid?.type === 'Restore' && isDeepStrictEqual(state.source, valid.source))
        return advanceRestore(observed, state, valid, circumstances);
      break;
    case 'Closing':
      return advanceClosing(observed, state);
    case 'DeletingVolumes':
      return advanceDeletion(observed, state);
    case 'Recovering':
      if (!circumstances.isRecovering) return ENDED;
      return state.hasFailed && state.type === 'Restore' ? retarget(observed.book, state, valid) : recovering(state);
  }
  if (request === undefined || !('type' in request)) return { next: STEADY, explanation: request };
  return begin(observed, request, circumstances, nowMs);
}

function begin(observed: Effective, request: Request, facts: Circumstances, nowMs: number): Step {
  const { book, lease } = observed;
  const hasServed =
    facts.isQuorumLost === true || (book.status?.sequence ?? readReport(lease) ?? facts.lostAfter) !== undefined;
  if (!hasServed) {
    const message =
      'An order book that has not accepted commands yet, such as a standby, cannot be restored in place or demoted. Remove the annotation.';
    return { next: STEADY, explanation: { reason: 'InvalidRequest', message } };
  }
  if (conflictOf(observed)?.type === 'EarlierHistory') {
    const message = 'The order book has no history of its own yet. Remove the annotation, and see the Ready condition.';
    return { next: STEADY, explanation: { reason: 'InvalidRequest', message } };
  }
  // A demotion has no step before `Pausing`, because released plugins take any other step for its end.
  const failed = request.type === 'Demotion' ? failedDemotionCheck(observed, facts) : undefined;
  if (failed !== undefined) {
    const reason = failed.needsUser ? 'DemotionRefused' : 'DemotionWaits';
    return { next: STEADY, explanation: { reason, message: `Nothing was paused. ${failed.problem}` } };
  }
  const attempt = newAttempt(book, nowMs);
  const transition: Transition =
    request.type === 'Restore'
      ? { ...attempt, type: 'Restore', step: 'Checking', source: request.source }
      : { ...attempt, type: 'Demotion', step: 'Pausing' };
  return at(transition, 'The request was accepted.');
}

/**
 * Replaces the data of an order book that has accepted no command. From an object store it continues as a standby, whose
 * promotion fences the earlier writer. No other cluster can write to a volume, so a restore is enough there.
 */
function adoptHistory(book: OrderBook, folder: string, nowMs: number): Step {
  const type = objectStoreUrl(book.spec.backup?.target) === undefined ? 'Restore' : 'Demotion';
  const transition = { ...newAttempt(book, nowMs), type, step: 'DeletingVolumes', source: { folder } } as const;
  return at(transition, `Continuing the history ${folder}.`);
}

function newAttempt(book: OrderBook, nowMs: number): Attempt {
  const id = rfc3339(nowMs).replaceAll(/[-:Z]/g, '').replace('T', '-');
  const timeline = Math.min((book.status?.timeline ?? 1) + 1, MAX_TIMELINE);
  return { id, replaces: currentHistory(book), timeline };
}

/** Returns the first check that fails before the pause, preferring one that needs a user. */
function failedDemotionCheck({ book, backup }: Effective, facts: Circumstances): PreflightCheck | undefined {
  const failed = facts.failedCheck('demote');
  const standby = standbyCheck(book, backupReport.read(backup.lease));
  if (failed?.needsUser === true || standby?.problem === undefined) return failed;
  const withdrawal = `The demotion starts once a standby is found. To cancel it, remove the annotation ${bookRequests.keyOf('demote')}.`;
  return { ...standby, problem: `${standby.problem}\n${withdrawal}` };
}

function advanceDeletion(observed: Effective, current: Committed): Step {
  const { book, pods, lease, members, backup, isClassMissing } = observed;
  if (isClassMissing === true)
    return at(current, `StorageClass ${book.spec.storage.storageClassName} does not exist. No volume is deleted.`);
  const isEmpty =
    pods.length + obsoleteClaims(observed).length + members.length === 0 && (lease ?? backup.lease) === undefined;
  return isEmpty ? recovering(current) : at(current, 'Stopping the members and deleting their volumes.');
}

function recovering(current: Committed): Step {
  const action = current.type === 'Restore' ? 'Restoring from' : 'Following the order book that was backed up to';
  return at({ ...current, step: 'Recovering' }, `${action} ${current.source.folder}.`);
}

/** A failing restore can be pointed at another target. That takes a new timeline, so that the request is not repeated. */
function retarget(book: OrderBook, current: Committed, request: Request | undefined): Step {
  if (request?.type !== 'Restore' || request.dryRun === true) return at(current, failedRestore(book, current));
  return recovering({ ...current, source: request.source, timeline: current.timeline + 1 });
}

/** The original request names the history that is already replaced, so the message gives the whole annotation. */
function failedRestore(book: OrderBook, { source }: Committed): string {
  const { folder, ...target } = source;
  const request = JSON.stringify({ replaces: currentHistory(book), uid: folder.split('/').at(-1), ...target });
  return `The restore from ${folder} has failed, and is retried. The Ready condition has the cause. To choose another target, set the annotation ${bookRequests.keyOf('restore')} to ${request} with that target. An earlier value of "replaces" has no effect.`;
}
