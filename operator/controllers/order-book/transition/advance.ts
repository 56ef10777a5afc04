import { isDeepStrictEqual } from 'node:util';
import { backupReport, currentHistory, MAX_TIMELINE, preRestoreBackupName } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import type { Rejection } from '../../framework/acceptance.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';
import { checkedSequence, finalSequence, isArchived } from './reports.ts';
import { type Request, readRequest, type Transition } from './request.ts';

// The steps of a transition. The plan acts on the stored status, so each step is recorded before anything depends on it.
// See docs/development/decisions/0042-replace-data-in-place.md.

export interface Step {
  /** The next value of `status.transition`. */
  readonly next: Transition | undefined;
  /** The reason and message of the `Transitioning` condition. Undefined if there is nothing to report. */
  readonly state: Rejection | undefined;
  /** Whether the members have paused, so that the snapshot before a restore may be taken. */
  readonly needsSnapshot?: boolean;
}

const at = (next: Transition, message: string): Step => ({
  next,
  state: { reason: next.phase, message: truncateMessage(message) },
});

/** Whether the request can no longer be withdrawn. */
export function isCommitted(transition: Transition | undefined): boolean {
  return transition?.phase === 'DeletingVolumes' || transition?.phase === 'Recovering';
}

/** Computes the next step, without side effects. `isRecovering` is true until the restored first member serves. */
export function advance(observed: Observed, isRecovering: boolean, nowMs: number): Step {
  const current = observed.book.status?.transition;
  const request = readRequest(observed.book);
  const valid = request !== undefined && 'type' in request ? request : undefined;
  if (current !== undefined && isCommitted(current)) return advanceCommitted(observed, current, valid, isRecovering);
  if (request === undefined || !('type' in request)) return { next: undefined, state: request };
  if (current === undefined || !isSameRequest(observed, current, request)) return begin(observed, request, nowMs);
  if (current.type === 'Demotion') return advanceDemotion(observed, current);
  const checked = checkedSequence(observed, current);
  if ('done' in checked) return advanceRestore(observed, current, checked.done);
  if (checked.isRefused !== true) return at(current, checked.waiting);
  return { next: current, state: { reason: 'RestoreRefused', message: `Nothing was changed. ${checked.waiting}` } };
}

function isSameRequest({ book }: Observed, current: Transition, { type, source }: Request): boolean {
  return (
    current.replaces === currentHistory(book) &&
    current.type === type &&
    (type === 'Demotion' || isDeepStrictEqual(current.source, source))
  );
}

function begin({ book }: Observed, request: Request, nowMs: number): Step {
  if (book.status?.sequence === undefined) {
    const message =
      'An order book that has not accepted commands yet, such as a standby, cannot be restored in place or demoted. Remove the annotation.';
    return { next: undefined, state: { reason: 'InvalidRequest', message } };
  }
  const id = rfc3339(nowMs).replaceAll(/[-:Z]/g, '').replace('T', '-');
  const timeline = Math.min((book.status.timeline ?? 1) + 1, MAX_TIMELINE);
  const phase = request.type === 'Restore' ? 'Checking' : 'Pausing';
  return at({ ...request, id, phase, replaces: currentHistory(book), timeline }, 'The request was accepted.');
}

function advanceRestore(observed: Observed, current: Transition, toSequence: string): Step {
  const pausing: Transition = { ...current, phase: 'Pausing' };
  const last = finalSequence(observed, current);
  if ('waiting' in last) return at(pausing, last.waiting);
  const name = preRestoreBackupName(observed.book.metadata.name, current.id);
  const {
    phase,
    uid,
    sequence = '0',
  } = observed.backup.resources.find(({ metadata }) => metadata.name === name)?.status ?? {};
  if (phase !== 'Completed' || uid !== current.replaces || BigInt(sequence) < last.done)
    return { ...at(pausing, `Waiting for Backup ${name} of the current state.`), needsSnapshot: true };
  const source = { folder: current.source?.folder ?? '', toSequence };
  return at({ ...current, phase: 'DeletingVolumes', source }, `Backup ${name} holds the state before the restore.`);
}

function advanceDemotion(observed: Observed, current: Transition): Step {
  const last = finalSequence(observed, current);
  if ('waiting' in last) return at(current, last.waiting);
  const { successor } = backupReport.read(observed.backup.lease).fenceCheck ?? {};
  if (successor === undefined) {
    if (!isArchived(observed, current, last.done))
      return at(current, `Waiting for the backups to reach command ${last.done}.`);
    return at(
      { ...current, phase: 'Demoted' },
      `The backups hold the last command, ${last.done}. Promote the standby now.`,
    );
  }
  if (BigInt(successor.sequence) < last.done) {
    const message = `The standby was promoted at command ${successor.sequence}, but this order book reached command ${last.done}. Its volumes are kept. Save the orders in between, then delete it and recreate it as a standby.`;
    return { next: current, state: { reason: 'PromotedEarly', message } };
  }
  const demoted: Transition = { ...current, phase: 'Demoted', source: { folder: successor.folder } };
  const checked = checkedSequence(observed, current);
  const following = `Becoming a standby of ${successor.folder}.`;
  if ('waiting' in checked || !isDeepStrictEqual(demoted, current))
    return at(demoted, `${following} ${'waiting' in checked ? checked.waiting : ''}`.trim());
  return at({ ...demoted, phase: 'DeletingVolumes' }, following);
}

function advanceCommitted(
  observed: Observed,
  current: Transition,
  request: Request | undefined,
  isRecovering: boolean,
): Step {
  if (current.phase === 'DeletingVolumes') {
    const { pods, claims, lease, members, backup } = observed;
    const isEmpty = pods.length + claims.length + members.length === 0 && (lease ?? backup.lease) === undefined;
    if (!isEmpty) return at(current, 'Stopping the members and deleting their volumes.');
  } else if (!isRecovering) {
    return { next: undefined, state: undefined };
  }
  const recovering: Transition = { ...current, phase: 'Recovering' };
  // A failing restore can be pointed at another target. That takes a new timeline, so that the request is not repeated.
  const source =
    current.type === 'Restore' && observed.book.status?.recovery?.phase === 'Failed' ? request?.source : undefined;
  const next = source === undefined ? recovering : { ...recovering, source, timeline: current.timeline + 1 };
  return at(next, `${current.type === 'Restore' ? 'Restoring from' : 'Following'} ${next.source?.folder}.`);
}
