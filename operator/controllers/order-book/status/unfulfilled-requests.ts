import { ANY_HISTORY, bookRequests, currentHistory, type ValuesOf } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import type { Explanation } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import { conflictOf, currentChoice } from '../backup/earlier-history.ts';
import type { Effective } from '../observed.ts';
import { readDemotion, readRestore, timelineOf } from '../requests/validate-annotations.ts';
import type { LiveState } from '../states/state.ts';
import { isCommitted, isIrrevocable } from '../transition/transition.ts';

// Every annotation in `bookRequests` is carried out, or the status says why not. This file reports the requests that no
// other condition explains. A request that was carried out earlier may stay in the manifest, and is not reported.

type RequestName = keyof ValuesOf<typeof bookRequests>;
type Check = (observed: Effective, state: LiveState) => Explanation | undefined;

/** The type requires a check for each request. */
const checks: Readonly<Record<RequestName, Check>> = {
  hibernate,
  wakeAtMs: wake,
  promote,
  demote: (observed, state) => transition('demote', observed, state),
  restore: (observed, state) => transition('restore', observed, state) ?? changedTarget(observed),
  acceptDataLoss,
  confirmRestore,
  // This is a consent, and the Accepted condition shows the value if one is needed.
  abandonStandby: () => undefined,
  // These are consents too, which the Ready condition asks for.
  promoteUnconfirmed: () => undefined,
  removeFence: () => undefined,
  earlierHistory,
};

/** Returns the `RequestUnfulfilled` condition, or undefined if there is nothing to report. */
export function requestUnfulfilled(observed: Effective, state: LiveState): ConditionInput | undefined {
  const explanations = (Object.keys(checks) as RequestName[])
    .filter((name) => bookRequests.has(observed.book, name))
    .flatMap((name) => checks[name](observed, state) ?? []);
  if (explanations[0] === undefined) return undefined;
  const message = truncateMessage(explanations.map((one) => one.message).join(' '));
  return { type: 'RequestUnfulfilled', status: 'True', reason: explanations[0].reason, message };
}

function ignored(name: RequestName, cause: string): Explanation {
  const message = `The annotation ${bookRequests.keyOf(name)} has no effect, because ${cause}.`;
  return { reason: 'RequestIgnored', message };
}

function deferred(name: RequestName, event: string): Explanation {
  const message = `The annotation ${bookRequests.keyOf(name)} takes effect when ${event}. Remove it to cancel the request.`;
  return { reason: 'RequestDeferred', message };
}

function hibernate({ book, statefulSet }: Effective, state: LiveState): Explanation | undefined {
  const { hibernate: isRequested } = bookRequests.read(book);
  if (isRequested === undefined) return ignored('hibernate', 'its value is neither "true" nor "false"');
  if (!isRequested) return undefined;
  const { data, transition } = state.progress;
  switch (state.phase) {
    case 'Hibernated':
      return undefined;
    case 'Rejected':
      return statefulSet?.spec?.replicas === 0 ? undefined : deferred('hibernate', 'the spec is accepted');
    case 'Promoting':
    case 'Standby':
      return ignored('hibernate', 'a standby cannot hibernate');
    case 'DeletingVolumes':
    case 'Closing':
    case 'Fenced':
    case 'DataLost':
    case 'Pausing':
    case 'Demoted':
    case 'Restoring':
    case 'VolumeFull':
    case 'CheckingFence':
    case 'Progressing':
    case 'Serving':
      if (data.loss !== undefined) return deferred('hibernate', `the order book has recovered from ${data.loss.kind}`);
      if (transition.condition !== undefined) return deferred('hibernate', 'the restore or demotion has ended');
      return deferred('hibernate', 'the order book has started');
  }
}

function wake({ book, statefulSet }: Effective, { phase }: LiveState): Explanation | undefined {
  const { wakeAtMs, hibernate } = bookRequests.read(book);
  if (wakeAtMs === undefined) return ignored('wakeAtMs', 'it is not an RFC 3339 time');
  const hibernated = book.status?.conditions?.find(({ type, status }) => type === 'Hibernated' && status === 'True');
  if (hibernated === undefined || wakeAtMs <= Date.parse(hibernated.lastTransitionTime)) return undefined;
  if (hibernate) return ignored('wakeAtMs', `${bookRequests.keyOf('hibernate')} is "true". Remove that annotation`);
  const staysStopped = phase === 'Rejected' && statefulSet?.spec?.replicas === 0;
  return staysStopped ? deferred('wakeAtMs', 'the spec is accepted') : undefined;
}

function promote({ book }: Effective, { progress: { standby, recovery } }: LiveState): Explanation | undefined {
  const history = bookRequests.read(book).promote ?? '';
  if (standby !== undefined) {
    // An earlier timeline is reported too, because it looks the same as a request that lacks the timeline suffix.
    if (history === currentHistory(book)) return undefined;
    const remedy = `To promote this standby, set it to ${currentHistory(book)}`;
    return ignored('promote', `it does not name the current history. ${remedy}`);
  }
  const current = book.status?.timeline ?? 1;
  const timeline = timelineOf(book, history);
  // A later timeline starts as a standby after a demotion, and then continues the history of another OrderBook.
  const wasStandby =
    current === 1
      ? book.restoreFrom?.standby === true
      : recovery.status?.uid !== undefined && timelineOf(book, recovery.status.uid) === undefined;
  const wasCarriedOut = timeline !== undefined && (timeline < current || (timeline === current && wasStandby));
  return wasCarriedOut ? undefined : ignored('promote', 'the order book is not a standby');
}

/** The `Transitioning` condition reports one request, and ignores the annotations once that cannot be withdrawn. */
function transition(name: 'restore' | 'demote', { book }: Effective, { progress }: LiveState): Explanation | undefined {
  const request = name === 'restore' ? readRestore(book) : readDemotion(book);
  if (request?.type === 'Refused') return progress.transition.refusedRequest === name ? undefined : request;
  if (request === undefined || !isCommitted(book.transition)) return undefined;
  return deferred(name, progress.standby === undefined ? 'the running restore has ended' : 'this standby is promoted');
}

/** A restore that has passed its point of no return keeps its target. A time cannot be compared with that target. */
function changedTarget({ book }: Effective): Explanation | undefined {
  const running = book.transition;
  const { replaces, toSequence } = bookRequests.read(book).restore ?? {};
  if (!isIrrevocable(running) || running.type !== 'Restore' || replaces !== running.replaces) return undefined;
  if (toSequence === undefined || toSequence === running.source.toSequence) return undefined;
  return ignored('restore', 'its target was changed after the restore had begun. See the Transitioning condition');
}

const SEE_READY = 'The Ready condition says how to continue';

function earlierHistory(observed: Effective): Explanation | undefined {
  const choice = bookRequests.read(observed.book).earlierHistory;
  if (choice === undefined) return ignored('earlierHistory', 'it is not restore/<uid>, standby/<uid> or new/<uid>');
  const conflict = conflictOf(observed);
  const isAnyHistory = choice.action === 'new' && choice.uid === ANY_HISTORY && conflict?.type === 'EarlierHistory';
  if (conflict === undefined || isAnyHistory || currentChoice(observed) !== undefined) return undefined;
  return ignored('earlierHistory', `it is not one of the current choices. ${SEE_READY}`);
}

function acceptDataLoss({ book }: Effective, { progress }: LiveState): Explanation | undefined {
  const { loss, timeline } = progress.data;
  if (loss?.kind === 'DataLossAccepted') return undefined;
  if (loss !== undefined)
    return ignored('acceptDataLoss', `it does not name a data loss that can be accepted now. ${SEE_READY}`);
  // An incident begins with its timeline, which the acceptance ends.
  const [, incidentTimeline] = /^(\d+)-\d+/.exec(bookRequests.read(book).acceptDataLoss ?? '') ?? [];
  return Number(incidentTimeline) < timeline ? undefined : ignored('acceptDataLoss', 'no data loss awaits a decision');
}

function confirmRestore({ book, lease }: Effective, { progress }: LiveState): Explanation | undefined {
  if (progress.data.loss?.kind === 'RestoreUnverified')
    return ignored('confirmRestore', `it does not name the current restore. ${SEE_READY}`);
  // The incident of a restore ends with the start of the restored Lease's UID.
  const [, leaseUid] = /^\d+-\d+-(.+)$/.exec(bookRequests.read(book).confirmRestore ?? '') ?? [];
  const wasCarriedOut = leaseUid !== undefined && leaseUid === lease?.metadata.uid?.slice(0, 8);
  return wasCarriedOut ? undefined : ignored('confirmRestore', 'no restored volumes await a confirmation');
}
