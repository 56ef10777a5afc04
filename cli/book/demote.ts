import { OrderBook } from '@sluice/api';
import { bookRequests, currentHistory } from '@sluice/contract';
import { currentCondition } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { checkPhase, showPreflight } from './preflight.ts';
import { requestTransition } from './transition.ts';

export async function demote(
  session: Session,
  reference: string,
  { timeout, dryRun }: { readonly timeout: number; readonly dryRun?: boolean },
): Promise<void> {
  const book = await getNamed(session, OrderBook, reference);
  const { name, namespace } = book.metadata;
  if (book.status?.recovery?.phase === 'Standby')
    throw new Error(`OrderBook ${name} is already a standby. Check that the context selects the primary's cluster`);
  checkPhase(book, 'demote');
  const isFenced = book.status?.phase === 'Fenced';
  if (dryRun) {
    showPreflight(session, book, 'demote');
    const standbyCheck = `To check the standby, run "kubectl sluice book promote --dry-run" in its cluster.`;
    session.progress((isFenced && currentCondition(book, 'Ready')?.message) || standbyCheck);
    return session.print(`OrderBook ${name} was not changed (dry run).`);
  }
  const demoted = await requestTransition(session, book, {
    request: { demote: currentHistory(book) },
    what: 'to be demoted',
    timeoutSeconds: timeout,
    isDone: ({ status }) => status?.transition?.type === 'Demotion' && status.transition.phase !== 'Pausing',
  });
  session.print(`OrderBook ${name} accepts no more orders. ${currentCondition(demoted, 'Transitioning')?.message}`);
  if (isFenced) return;
  session.print(
    `To resume here instead, run: kubectl annotate ob/${name} -n ${namespace} ${bookRequests.keyOf('demote')}-`,
  );
}
