import { OrderBook } from '@sluice/api';
import { bookRequests, currentHistory, isPatchApplied, type ValuesOf } from '@sluice/contract';
import { keyOf } from '@sluice/runtime';
import { PendingError } from '../plugin/errors.ts';
import { currentCondition, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';

type Requests = ValuesOf<typeof bookRequests>;

/** Sets the annotations of the named requests, and removes those whose value is undefined. */
export async function annotate({ client }: Session, book: OrderBook, requests: Requests): Promise<void> {
  await client.mergePatch(OrderBook, keyOf(book), { metadata: { annotations: bookRequests.patch(requests) } });
}

export interface TransitionRequest {
  readonly request: Pick<Requests, 'restore' | 'demote'>;
  /** What the command waits for, such as `to be demoted`. */
  readonly what: string;
  readonly timeoutSeconds: number;
  readonly isDone: (book: OrderBook) => boolean;
}

const REFUSALS = ['InvalidRequest', 'RestoreRefused', 'DemotionRefused'];

/** Sets the annotation and follows the `Transitioning` condition. A refused request is withdrawn. */
export async function requestTransition(
  session: Session,
  book: OrderBook,
  { request, what, timeoutSeconds, isDone }: TransitionRequest,
): Promise<OrderBook> {
  const kind = 'restore' in request ? 'restore' : 'demote';
  const { name, namespace, annotations } = book.metadata;
  const earlier = isPatchApplied(annotations, bookRequests.write(request))
    ? undefined
    : currentCondition(book, 'Transitioning');
  const progress = async (): Promise<Progress<OrderBook>> => {
    const latest = await getNamed(session, OrderBook, name);
    if (isDone(latest)) return { done: latest };
    const state = currentCondition(latest, 'Transitioning');
    // The request stays, so that the order book keeps reporting the orders that only it has.
    if (kind === 'demote' && state?.reason === 'PromotedEarly') throw new Error(state.message);
    if (state === undefined && currentHistory(latest) !== currentHistory(book))
      return waitingOn(currentCondition(latest, 'Ready'));
    if (state === undefined || state.message === earlier?.message)
      return { waiting: 'the operator has not responded yet' };
    if (!REFUSALS.includes(state.reason)) return { waiting: state.message };
    await annotate(session, book, { [kind]: undefined });
    // A second line of the message says how to withdraw the request, which has just been done.
    throw new Error(state.message.split('\n')[0]);
  };
  await annotate(session, book, request);
  return waitFor(session, `ob/${name} ${what}`, timeoutSeconds, progress).catch((error: unknown) => {
    if (!(error instanceof PendingError)) throw error;
    const withdraw = `kubectl annotate ob/${name} -n ${namespace} ${bookRequests.keyOf(kind)}-`;
    throw new PendingError(
      `${error.message}\nThe request stays in effect. Until the backups are closed or the volumes are deleted, you can withdraw it with: ${withdraw}`,
    );
  });
}
