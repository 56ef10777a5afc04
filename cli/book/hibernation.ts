import { OrderBook } from '@sluice/api';
import { currentCondition, readiness, rejectStalled, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';
import { type LiveBook, readLiveBook } from './live-book.ts';
import { annotate } from './transition.ts';

interface Flags {
  readonly timeout: number;
}

/** Throws if the operator would not act on a hibernation request now, which would then take effect unexpectedly later. */
export function checkHibernation({ book, leaderLease }: LiveBook): void {
  rejectStalled(book);
  const { name } = book.metadata;
  const { recovery, transition } = book.status ?? {};
  if (recovery?.phase === 'Standby') throw new Error(`OrderBook ${name} is a standby, which cannot hibernate`);
  if (transition !== undefined && transition.phase !== 'Checking') {
    const operation = transition.type === 'Demotion' ? 'demotion' : 'restore';
    throw new Error(`OrderBook ${name} cannot hibernate until its ${operation} has ended or is withdrawn`);
  }
  if (leaderLease?.spec?.renewTime !== undefined) return;
  throw new Error(`OrderBook ${name} has not started yet. Try again when it is ready`);
}

function hibernationProgress({ book, members }: LiveBook): Progress<OrderBook> {
  if (currentCondition(book, 'Hibernated')?.reason !== 'Requested') return waitingOn(undefined);
  const running = members.filter(({ pod }) => pod !== undefined).map(({ name }) => name);
  if (running.length > 0) return { waiting: `Stopping ${running.join(', ')}.` };
  const backedUp = currentCondition(book, 'BackedUp');
  return backedUp?.reason === 'FinishingUpload' ? waitingOn(backedUp) : { done: book };
}

export async function hibernate(session: Session, reference: string, { timeout }: Flags): Promise<void> {
  const live = await readLiveBook(session, reference);
  const { name } = live.book.metadata;
  checkHibernation(live);
  await annotate(session, live.book, { hibernate: true });
  const book = await waitFor(session, `ob/${name} to hibernate`, timeout, async () =>
    hibernationProgress(await readLiveBook(session, name)),
  );
  session.print(`OrderBook ${name} is hibernated. Its volumes are kept.`);
  const backedUp = currentCondition(book, 'BackedUp');
  if (backedUp?.status === 'False')
    session.warn(`the backups may be incomplete (${backedUp.reason}): ${backedUp.message}`);
}

/** The phases in which an order book runs as it should without becoming ready. */
const neverReady: readonly string[] = ['Standby', 'Demoted'];

export async function wake(session: Session, reference: string, { timeout }: Flags): Promise<void> {
  const sleeping = await getNamed(session, OrderBook, reference);
  const { name } = sleeping.metadata;
  if (sleeping.spec.suspend === true) throw new Error(`OrderBook ${name} is suspended. Remove spec.suspend`);
  await annotate(session, sleeping, { hibernate: undefined, wakeAtMs: session.clock.now() });
  const { status } = await waitFor<OrderBook>(session, `ob/${name} to be ready`, timeout, async () => {
    const book = await getNamed(session, OrderBook, name);
    if (neverReady.includes(book.status?.phase ?? '')) return { done: book };
    return currentCondition(book, 'Ready')?.reason === 'Hibernated' ? waitingOn(undefined) : readiness(book);
  });
  const phase = status?.phase ?? '';
  session.print(`OrderBook ${name} is ${neverReady.includes(phase) ? `awake, in phase ${phase}` : 'ready'}.`);
}
