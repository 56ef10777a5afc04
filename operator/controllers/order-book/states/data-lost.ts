import type { OrderBook } from '@sluice/api';
import { leaderDirectives, MAX_TIMELINE, memberName } from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { conflictOf, explainConflict } from '../backup/earlier-history.ts';
import { formerTargetOf } from '../backup/target-change.ts';
import { foreignVolumes } from '../members/foreign-volumes.ts';
import { isNumber } from '../members/leader-report.ts';
import type { DataLoss, Loss } from '../members/lost-volumes.ts';
import { podProblem } from '../members/pods.ts';
import type { Effective, Observed } from '../observed.ts';
import { decisionAbout, findLoss, isStillAccepted, waysToContinue } from '../requests/accept-data-loss.ts';
import { claimName, historyUid } from '../spec/names.ts';
import { directivesFor, type Expectation, expectationOf } from '../volumes/expected-data.ts';
import type { DataState, Evidence, Phase } from './state.ts';

// DataLost: the volumes lack acknowledged commands, or may. The members stop by themselves. The operator explains the
// stop, and relays a user's decision to continue.

export function detectDataLost(_: Model, { data: { loss } }: Evidence): Phase | undefined {
  return loss && { phase: 'DataLost', loss };
}

/** Detects lost data, and checks whether a user has accepted the loss. */
export function assessData(observed: Effective): DataState {
  const { book, lease } = observed;
  const expected = expectationOf(observed);
  const { timeline } = expected;
  const directives = directivesFor(observed, expected);
  if (isStillAccepted(observed)) return accepted(timeline, leaderDirectives.read(lease).survivor, directives);
  const loss = findLoss(observed, expected);
  if (loss === undefined) return { loss, timeline, directives };
  switch (decisionAbout(book, loss, expected)) {
    case 'Confirmed':
      return { loss: undefined, timeline, directives: { ...directives, confirmedRestore: expected.restoredLease } };
    case 'Accepted':
      return accepted(Math.min(timeline + 1, MAX_TIMELINE), loss.survivor, directives);
    case 'None': {
      const cause = describeLoss(observed, loss, expected, directives.history);
      const message = truncateMessage([...cause, ...waysToContinue(book, loss, expected)].join(' '));
      const { kind, lostAfter, survivorSequence } = loss;
      return { loss: { kind, message, lostAfter, survivorSequence }, timeline, directives };
    }
  }
}

export function explainDataLost(model: Model, { kind, message }: DataLoss): Explanation {
  // Accepting the loss would not let the order book start while its ownership is in doubt.
  const conflict = conflictOf(model);
  if (conflict !== undefined) return explainConflict(model, conflict);
  const foreign = foreignVolumes(model);
  if (foreign !== undefined) return { reason: kind, message: truncateMessage(`${foreign.message} ${message}`) };
  // Once the loss is accepted, the members should start, so the message also says why one does not.
  const problem = kind === 'DataLossAccepted' ? podProblem(model) : undefined;
  return { reason: kind, message: problem === undefined ? message : truncateMessage(`${message} ${problem.message}`) };
}

function accepted(timeline: number, survivor: string | undefined, others: DataState['directives']): DataState {
  const message = `The data loss was accepted. Starting timeline ${timeline}${survivor === undefined ? '' : ` from member ${survivor}`}.`;
  const directives = { ...others, acceptedTimeline: timeline, survivor };
  return { loss: { kind: 'DataLossAccepted', message }, timeline, directives };
}

function describeLoss(observed: Effective, loss: Loss, expected: Expectation, recorded: string | undefined): string[] {
  const { book, predecessor } = observed;
  if (expected.isRestoring) return [loss.cause];
  if (expected.awaited !== undefined) return [loss.lostAfter === 0n ? neverFilled(book, expected.awaited) : loss.cause];
  if (!expected.isInherited) {
    const history = expected.restoredLease === undefined ? historyUid(book, expected.timeline) : recorded;
    return [loss.cause, ...waysToRestore(observed, loss, history)];
  }
  if (loss.kind !== 'DataLost') return [loss.cause];
  const { target } = predecessor?.facts ?? {};
  const backups = target === undefined ? '' : ` Its backups were in ${target}; spec.bootstrap.recovery restores them.`;
  return [`An earlier OrderBook had this name.${backups}`, loss.cause];
}

function waysToRestore(observed: Observed, loss: Loss, history: string | undefined): string[] {
  const { metadata, spec, status } = observed.book;
  if (spec.backup === undefined) return [];
  const former = formerTargetOf(observed);
  if (former !== undefined && status?.backup === undefined)
    return [
      'The backup target was changed, and has no backups.',
      `Set spec.backup.target back to ${former} to restore those there.`,
    ];
  const { name, namespace } = metadata;
  const { uid, lastSequence = '0' } = status?.backup ?? {};
  const isArchived =
    loss.lostAfter !== undefined && uid === history && isNumber(lastSequence) && BigInt(lastSequence) >= loss.lostAfter;
  const source = `{orderBookName: ${name}, uid: ${history ?? '<UID from "sluice-orderbook backups list">'}}`;
  const asNewBook = `apply a new OrderBook with spec.bootstrap.recovery: ${source}.`;
  if (!isArchived) return [`To restore the backups, ${asNewBook}`];
  const inPlace = `kubectl sluice backup restore ${name} -n ${namespace} --in-place --to-sequence ${lastSequence}`;
  return [`To restore the backups, run "${inPlace}", or ${asNewBook}`];
}

function neverFilled({ metadata, spec }: OrderBook, folder: string): string {
  const [namespace, name, uid] = folder.split('/');
  const source = `{standby: true, namespace: ${namespace}, orderBookName: ${name}${uid ? `, uid: ${uid}` : ''}}`;
  const choice =
    spec.backup === undefined
      ? ''
      : ' Or delete them, remove spec.bootstrap, and apply its manifest again to choose a history.';
  return `Volume ${claimName(memberName(metadata.name, 0))} is empty, because it was waiting for the data of ${folder}. To continue as a standby, delete this OrderBook and its PersistentVolumeClaims, and apply it with spec.bootstrap.recovery: ${source}, plus the target and encryption of those backups. Without standby, it becomes a second primary with a copy of that data.${choice}`;
}
