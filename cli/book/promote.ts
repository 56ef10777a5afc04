import { OrderBook } from '@sluice/api';
import { bookRequests, currentHistory } from '@sluice/contract';
import { PendingError } from '../plugin/errors.ts';
import { currentCondition, rejectStalled, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';
import { checkPhase, showPreflight } from './preflight.ts';
import { annotate } from './transition.ts';

const WITHDRAWAL_SECONDS = 60;

function isStandby({ spec, status }: OrderBook): boolean {
  return spec.bootstrap?.recovery.standby === true || status?.recovery?.phase === 'Standby';
}

/** Throws if the promotion would not start now, and could then take effect unexpectedly later. */
export function checkPromotion(book: OrderBook, force = false): void {
  const { name } = book.metadata;
  if (!isStandby(book)) {
    throw new Error(`OrderBook ${name} is not a standby. Check that the context selects the standby's cluster`);
  }
  if (book.status?.transition?.type === 'Demotion' && book.status.recovery?.phase !== 'Standby')
    throw new Error(`OrderBook ${name} is demoted, and is not a standby yet. Promote the standby in the other cluster`);
  rejectStalled(book);
  const ready = currentCondition(book, 'Ready');
  if (ready?.reason === 'StandbyFails' || (ready?.reason === 'StandbyUnconfirmed' && !force)) throw refusal(book);
}

function refusal(book: OrderBook): Error {
  return new Error(`cannot promote ${book.metadata.name}: ${currentCondition(book, 'Ready')?.message}`);
}

/** Is done when the first member accepts orders, before the others have joined. A single member must restart first. */
export function promotionProgress(book: OrderBook): Progress<OrderBook> {
  rejectStalled(book);
  const isServing = book.status?.members?.some(({ role }) => role === 'Leader') === true;
  const ready = currentCondition(book, 'Ready');
  const isOpen = book.spec.replicas === 1 ? ready?.status === 'True' : book.status?.phase !== 'CheckingFence';
  return isServing && isOpen ? { done: book } : waitingOn(ready);
}

/** A refusal lasts until the standby has seen its request withdrawn. */
async function withdrawRefused(session: Session, book: OrderBook): Promise<void> {
  const isRefused = (one: OrderBook): boolean => currentCondition(one, 'Ready')?.reason === 'PromotionRefused';
  if (!isRefused(book) || bookRequests.read(book).earlierHistory?.action === 'restore') return;
  await annotate(session, book, { promote: undefined });
  await waitFor(session, 'the refused request to be withdrawn', WITHDRAWAL_SECONDS, async () =>
    isRefused(await getNamed(session, OrderBook, book.metadata.name))
      ? { waiting: 'the standby has not responded yet' }
      : { done: undefined },
  );
}

export async function promote(
  session: Session,
  reference: string,
  { timeout, dryRun, force = false }: { readonly timeout: number; readonly dryRun?: boolean; readonly force?: boolean },
): Promise<void> {
  const book = await getNamed(session, OrderBook, reference);
  const { name, namespace } = book.metadata;
  checkPhase(book, 'promote');
  if (dryRun && isStandby(book)) showPreflight(session, book, 'promote', [], force);
  checkPromotion(book, force);
  if (dryRun) {
    const { sequence, time } = book.status?.recovery ?? {};
    if (!force)
      session.progress('The promotion is refused if the primary is still running, which this does not check.');
    return session.print(`OrderBook ${name} was not changed (dry run). It has reached sequence ${sequence} (${time}).`);
  }
  const request = (history: string | undefined): Promise<void> =>
    annotate(session, book, { promote: history, promoteUnconfirmed: force ? history : undefined });
  if (!force) await withdrawRefused(session, book);
  await request(currentHistory(book));
  const { status } = await waitFor(session, `ob/${name} to be promoted`, timeout, async () => {
    const latest = await getNamed(session, OrderBook, name);
    const reason = currentCondition(latest, 'Ready')?.reason;
    const isRefused = !force && (reason === 'StandbyUnconfirmed' || reason === 'PromotionRefused');
    if (isRefused || currentCondition(latest, 'Stalled')?.status === 'True') await request(undefined);
    if (isRefused) throw refusal(latest);
    return promotionProgress(latest);
  }).catch((error: unknown) => {
    if (!(error instanceof PendingError)) throw error;
    const withdraw = `kubectl annotate ob/${name} -n ${namespace} ${bookRequests.keyOf('promote')}-`;
    throw new PendingError(
      `${error.message}\nThe promotion continues. To withdraw it unless the primary is already fenced, run: ${withdraw}`,
    );
  });
  const { sequence, time } = status?.recovery ?? {};
  session.print(`OrderBook ${name} accepts orders. It continues from sequence ${sequence} (${time}).`);
}
