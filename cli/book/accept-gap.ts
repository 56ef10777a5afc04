import { OrderBook } from '@sluice/api';
import { leaderReport, publishErrors } from '@sluice/contract';
import { keyOf } from '@sluice/runtime';
import { UsageError } from '../plugin/errors.ts';
import { currentCondition, readiness, rejectStalled, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import { type LiveBook, readLiveBook, requireLeader } from './live-book.ts';
import { DELETE_OUTBOX, runInMember } from './member-scripts.ts';

export interface AcceptGapFlags {
  readonly subject: string;
  readonly eventsSubject?: string;
  readonly timeout: number;
}

/** Throws unless the leader reports a gap. In any other state, the trades in the outbox can still be published. */
export function checkGap(live: LiveBook, subject: string, eventsSubject?: string): void {
  const { book, leaderLease, members } = live;
  rejectStalled(book);
  requireLeader(live);
  const refusal = (reason: string): Error => new Error(`refusing to delete the outbox: ${reason}`);
  if (leaderReport.read(leaderLease).publishState !== publishErrors.gap) {
    throw refusal(`OrderBook ${book.metadata.name} does not report a gap in its stream (StreamGap)`);
  }
  if (subject === book.spec.publish?.subject) throw new UsageError(`--subject must differ from the current ${subject}`);
  const current = book.spec.publish?.accountEvents?.subject;
  if (current !== undefined && (eventsSubject ?? current) === current)
    throw new UsageError(`--events-subject is required, and must differ from the current ${current}`);
  const unavailable = members.find(({ isReady }) => !isReady);
  if (unavailable !== undefined) throw refusal(`${unavailable.name} is not ready. Try again when all members are`);
}

/** Deletes every member's outbox and sets a new subject, which restarts the members. */
export async function acceptGap(
  session: Session,
  reference: string,
  { subject, eventsSubject, timeout: timeoutSeconds }: AcceptGapFlags,
): Promise<void> {
  const live = await readLiveBook(session, reference);
  const key = keyOf(live.book);
  checkGap(live, subject, eventsSubject);
  const patch = {
    spec: { publish: { subject, ...(eventsSubject !== undefined && { accountEvents: { subject: eventsSubject } }) } },
  };
  // Delete nothing unless validation, admission and RBAC all allow the change that must follow.
  const flags = ['--type=merge', `--patch=${JSON.stringify(patch)}`, '--dry-run=server'];
  const { code, stderr } = await session.kubectl([
    'patch',
    `${OrderBook.plural}.${OrderBook.group}`,
    key.name,
    ...flags,
  ]);
  if (code !== 0) throw new Error(`cannot set the subject ${subject}: ${stderr.trim()}`);
  // The leader goes last, so that it still reports the gap if this command has to be repeated.
  const leader = requireLeader(live);
  for (const { name: pod } of [...live.members.filter((member) => member !== leader), leader]) {
    session.progress(`Deleting the outbox of ${pod}.`);
    await runInMember(session, { pod, script: DELETE_OUTBOX, timeoutSeconds });
  }
  await session.client.mergePatch(OrderBook, key, patch);
  await waitFor(session, `ob/${key.name} to publish`, timeoutSeconds, async () => {
    const book = await getNamed(session, OrderBook, key.name);
    const [ready, published] = [readiness(book), currentCondition(book, 'Published')];
    return 'waiting' in ready || published?.status === 'True' ? ready : waitingOn(published);
  });
  session.print(`OrderBook ${key.name} publishes to ${subject}. Update spec.publish.subject in your manifest.`);
}
