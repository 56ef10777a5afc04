import { type BookOperation, type BookStop, type PreflightCheck, preflight } from '@sluice/api';
import { bookRequests } from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import type { Model } from '../assess.ts';
import { findBackupProblem } from '../backup/conditions.ts';
import { conflictOf, explainConflict } from '../backup/earlier-history.ts';
import type { DataLoss } from '../members/lost-volumes.ts';
import { isServing, podProblem } from '../members/pods.ts';
import type { Fence } from '../states/state.ts';
import { missingClass } from '../volumes/condition.ts';

/** What stops the order book in this reconcile. The stored conditions describe an earlier one. */
export interface Stops {
  readonly rejection: Rejection | undefined;
  readonly fence: Fence | undefined;
  readonly loss: DataLoss | undefined;
}

/** Returns the first check that fails before a restore in place, a demotion or a promotion, preferring one that needs a user. */
export function failedPreflight(operation: BookOperation, model: Model, stops: Stops): PreflightCheck | undefined {
  const { book, pods, isRolledOut, leader, report, throttled } = model;
  const { rejection, fence, loss } = stops;
  const doubt = fence?.kind === 'FenceMissing' ? fence : lostHistory(model);
  const isUndo = operation === 'restore' && doubt !== undefined;
  // A request from before the fence expired must not undo the promotion.
  if (isUndo && bookRequests.read(book).restore?.force !== true)
    return { name: 'The undo of the promotion is confirmed', problem: doubt.message, needsUser: true };
  const isPublishing = isRolledOut && leader !== undefined && report?.publication?.state === 'ok';
  const checks = preflight(operation, {
    book,
    // A demotion and an undo are the ways out of a fence, and then the state of the data decides what can be checked.
    stop: operation === 'demote' || isUndo ? (loss ?? fence ?? doubt) : (fence ?? loss),
    specProblem: rejection?.message,
    storageClassProblem: missingClass(model)?.message,
    backupProblem: findBackupProblem(model, false)?.message,
    publishProblem: isPublishing ? undefined : throttled.published?.message,
    readyReplicas: pods.filter(isServing).length,
    podProblem: podProblem(model)?.message,
  });
  const failed = checks.filter(({ problem }) => problem !== undefined);
  return failed.find(({ needsUser }) => needsUser) ?? failed[0];
}

function lostHistory(model: Model): BookStop | undefined {
  const conflict = conflictOf(model);
  if (conflict?.type !== 'HistoryLost') return undefined;
  return { kind: conflict.type, message: explainConflict(model, conflict).message };
}
