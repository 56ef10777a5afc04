import { OrderBook } from '@sluice/api';
import { bookRequests, currentHistory } from '@sluice/contract';
import { currentCondition } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { requestTransition } from './transition.ts';

export async function demote(
  session: Session,
  reference: string,
  { timeout }: { readonly timeout: number },
): Promise<void> {
  const book = await getNamed(session, OrderBook, reference);
  const { name, namespace } = book.metadata;
  if (book.status?.recovery?.phase === 'Standby')
    throw new Error(`OrderBook ${name} is already a standby. Check that the context selects the primary's cluster`);
  const key = bookRequests.keyOf('demote');
  const demoted = await requestTransition(session, book, {
    key,
    value: currentHistory(book),
    what: 'to be demoted',
    timeoutSeconds: timeout,
    isDone: ({ status }) => status?.transition?.type === 'Demotion' && status.transition.phase !== 'Pausing',
  });
  session.print(`OrderBook ${name} accepts no more orders. ${currentCondition(demoted, 'Transitioning')?.message}`);
  session.print(`To resume here instead, run: kubectl annotate ob/${name} -n ${namespace} ${key}-`);
}
