import { OrderBook, type PreflightCheck, standbyCheck } from '@sluice/api';
import { backupName, backupReport, bookRequests, currentHistory } from '@sluice/contract';
import { Lease } from '@sluice/runtime';
import { isForbidden } from '../inventory/optional-reads.ts';
import { PendingError } from '../plugin/errors.ts';
import { currentCondition } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import { checkPhase, showPreflight } from './preflight.ts';
import { requestTransition } from './transition.ts';

/** The backup pod looks for a standby every 15 seconds, and reports every 5 seconds. */
const FIND_STANDBY_SECONDS = 30;

/** Checks for a standby, and gives the backup pod time to find a new one. Undefined if the check is left to the operator. */
async function checkStandby(session: Session, book: OrderBook, timeout: number): Promise<PreflightCheck | undefined> {
  // A demotion that has begun is only followed.
  if (book.status?.transition?.type === 'Demotion') return undefined;
  const key = { namespace: session.namespace, name: backupName(book.metadata.name) };
  const timeoutSeconds = Math.min(timeout, FIND_STANDBY_SECONDS);
  let check: PreflightCheck | undefined;
  try {
    await waitFor(session, `a standby of ob/${book.metadata.name}`, timeoutSeconds, async () => {
      check = standbyCheck(book, backupReport.read(await session.client.get(Lease, key)));
      return check?.problem === undefined ? { done: true } : { waiting: 'the backup pod has not reported one yet' };
    });
  } catch (error) {
    if (!(error instanceof PendingError) && !isForbidden(error)) throw error;
  }
  return check;
}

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
  const standby = await checkStandby(session, book, timeout);
  if (dryRun) {
    showPreflight(session, book, 'demote', standby && [standby]);
    const hint = `To check that the standby can be promoted, run "kubectl sluice book promote --dry-run" in its cluster.`;
    session.progress((isFenced && currentCondition(book, 'Ready')?.message) || hint);
    return session.print(`OrderBook ${name} was not changed (dry run).`);
  }
  if (standby?.problem !== undefined) throw new Error(`cannot demote OrderBook ${name}. ${standby.problem}`);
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
