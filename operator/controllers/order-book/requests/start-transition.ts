import { type OrderBook, objectStoreUrl } from '@sluice/api';
import { currentHistory, MAX_TIMELINE } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { firstResult } from '../../framework/checks.ts';
import { conflictOf, currentChoice } from '../backup/earlier-history.ts';
import { readReport } from '../members/leader-report.ts';
import type { Effective } from '../observed.ts';
import { type Circumstances, ENDED, halt, proceed, type TransitionProgress } from '../transition/progress.ts';
import type { Attempt, Transition } from '../transition/transition.ts';
import { refuseDemotion } from './demotion.ts';
import { readRequest, readRestore } from './validate-annotations.ts';

/** Why a valid request does not start a transition. The first that applies is reported. */
const refusals = [hasNeverServed, hasNoOwnHistory, refuseDemotion];

/** Starts the transition that the annotations request, if any. */
export function startTransition(observed: Effective, circumstances: Circumstances, nowMs: number): TransitionProgress {
  const { book } = observed;
  const request = readRequest(book);
  if (request === undefined) return ENDED;
  if (request.type === 'Refused') {
    const refusedRequest = readRestore(book) === undefined ? 'demote' : 'restore';
    return { ...halt(undefined, request.reason, request.message), refusedRequest };
  }
  // A demotion has no step before `Pausing`, because released plugins take any other step for its end.
  const first: Transition =
    request.type === 'Restore'
      ? { ...newAttempt(book, nowMs), type: 'Restore', step: 'Checking', source: request.source }
      : { ...newAttempt(book, nowMs), type: 'Demotion', step: 'Pausing' };
  return firstResult(refusals, observed, circumstances, first) ?? proceed(first, 'The request was accepted.');
}

/**
 * Continues the earlier history that a user has chosen. From an object store the order book does so as a standby, whose
 * promotion fences the earlier writer. No other cluster can write to a volume, so a restore is enough there.
 */
export function adoptHistory(observed: Effective, nowMs: number): TransitionProgress | undefined {
  const { book } = observed;
  const { action, folder } = currentChoice(observed) ?? {};
  if (folder === undefined || action === 'new') return undefined;
  const type = objectStoreUrl(book.spec.backup?.target) === undefined ? 'Restore' : 'Demotion';
  const transition = { ...newAttempt(book, nowMs), type, step: 'DeletingVolumes', source: { folder } } as const;
  return proceed(transition, `Continuing the history ${folder}.`);
}

function newAttempt(book: OrderBook, nowMs: number): Attempt {
  const id = rfc3339(nowMs).replaceAll(/[-:Z]/g, '').replace('T', '-');
  const timeline = Math.min((book.status?.timeline ?? 1) + 1, MAX_TIMELINE);
  return { id, replaces: currentHistory(book), timeline };
}

function hasNeverServed({ book, lease }: Effective, { loss }: Circumstances): TransitionProgress | undefined {
  const hasReported = book.status?.sequence !== undefined || readReport(lease) !== undefined;
  if (hasReported || loss?.kind === 'QuorumLost' || loss?.lostAfter !== undefined) return undefined;
  const message =
    'An order book that has not accepted commands yet, such as a standby, cannot be restored in place or demoted. Remove the annotation.';
  return halt(undefined, 'InvalidRequest', message);
}

function hasNoOwnHistory(observed: Effective): TransitionProgress | undefined {
  if (conflictOf(observed)?.type !== 'EarlierHistory') return undefined;
  const message = 'The order book has no history of its own yet. Remove the annotation, and see the Ready condition.';
  return halt(undefined, 'InvalidRequest', message);
}
