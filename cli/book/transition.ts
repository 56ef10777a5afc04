import { OrderBook } from '@sluice/api';
import { keyOf } from '@sluice/runtime';
import { PendingError } from '../plugin/errors.ts';
import { currentCondition } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';

export async function annotate({ client }: Session, book: OrderBook, key: string, value: string | null): Promise<void> {
  await client.mergePatch(OrderBook, keyOf(book), { metadata: { annotations: { [key]: value } } });
}

export interface TransitionRequest {
  readonly key: string;
  readonly value: string;
  /** What the command waits for, such as `to be demoted`. */
  readonly what: string;
  readonly timeoutSeconds: number;
  readonly isDone: (book: OrderBook) => boolean;
}

const REFUSALS = ['InvalidRequest', 'RestoreRefused', 'PromotedEarly'];

/** Sets the annotation and follows the `Transitioning` condition. A refused request is withdrawn. */
export async function requestTransition(
  session: Session,
  book: OrderBook,
  request: TransitionRequest,
): Promise<OrderBook> {
  const { key, value, what, timeoutSeconds, isDone } = request;
  const { name, namespace, annotations } = book.metadata;
  const earlier = annotations?.[key] === value ? undefined : currentCondition(book, 'Transitioning');
  const progress = async (): Promise<Progress<OrderBook>> => {
    const latest = await getNamed(session, OrderBook, name);
    if (isDone(latest)) return { done: latest };
    const state = currentCondition(latest, 'Transitioning');
    if (state === undefined || state.message === earlier?.message)
      return { waiting: 'the operator has not responded yet' };
    if (!REFUSALS.includes(state.reason)) return { waiting: state.message };
    await annotate(session, book, key, null);
    throw new Error(state.message);
  };
  await annotate(session, book, key, value);
  return waitFor(session, { what: `ob/${name} ${what}`, timeoutSeconds }, progress).catch((error: unknown) => {
    if (!(error instanceof PendingError)) throw error;
    const withdraw = `kubectl annotate ob/${name} -n ${namespace} ${key}-`;
    throw new PendingError(
      `${error.message}\nThe request stays in effect. Until the volumes are deleted, you can withdraw it with: ${withdraw}`,
    );
  });
}
