import { MAX_VOTERS, podRequests } from '@sluice/contract';
import { keyOf, Pod } from '@sluice/runtime';
import { PendingError } from '../plugin/errors.ts';
import { rejectStalled } from '../plugin/readiness.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';
import {
  type LiveBook,
  type LiveMember,
  memberProblem,
  readLiveBook,
  rejectHibernated,
  requireLeader,
  requireMember,
} from './live-book.ts';

type Target = LiveMember & { readonly pod: Pod };

/** Returns the member whose volume may be deleted. Throws unless the others hold all data and a quorum without it. */
export function planReclone(live: LiveBook, reference: string): Target {
  const { name: book, namespace } = live.book.metadata;
  const target = requireMember(live, reference);
  const refusal = (reason: string): Error => new Error(`refusing to delete the volume of ${target.name}: ${reason}`);
  const others = live.members.filter((member) => member !== target);
  if (others.length === 0) throw refusal('it holds the only copy of the data');
  rejectStalled(live.book);
  if (requireLeader(live) === target) {
    throw refusal(`it is the leader. First run: kubectl sluice book switchover ${book} -n ${namespace}`);
  }
  for (const other of others) {
    const isRequested = podRequests.read(other.pod).reclone;
    const problem = isRequested ? `${other.name} is being recloned` : memberProblem(other);
    if (problem !== undefined) throw refusal(`${problem}. Try again when all other members are healthy`);
  }
  const remaining = others.filter(({ votes }) => votes).length;
  if (remaining * 2 <= live.voters) {
    throw refusal(`only ${remaining} of ${live.voters} voters would remain. Try again when the other members vote`);
  }
  if (target.pod === undefined) throw refusal('its pod does not exist. Try again when the StatefulSet has created it');
  return { ...target, pod: target.pod };
}

/** Is done when the member has a new volume, has caught up and, if all members vote, has its vote back. */
export function recloneProgress(live: LiveBook, before: Target): Progress<true> {
  const member = requireMember(live, before.name);
  if (member.pod?.metadata.uid === before.pod.metadata.uid) return { waiting: 'the old pod still exists' };
  if (member.id === before.id) return { waiting: 'no pod has started on a new volume yet' };
  const lacksVote = !member.votes && live.members.length <= MAX_VOTERS;
  const problem = memberProblem(member) ?? (lacksVote ? `${member.name} is not a voter yet` : undefined);
  return problem === undefined ? { done: true } : { waiting: problem };
}

export async function reclone(
  session: Session,
  book: string,
  pod: string,
  { timeout }: { readonly timeout: number },
): Promise<void> {
  const { client, clock, print } = session;
  const startMs = clock.monotonic();
  const target = await confirmPlan(session, book, pod, timeout);
  const metadata = { uid: target.pod.metadata.uid, annotations: podRequests.patch({ reclone: true }) };
  await client.mergePatch(Pod, keyOf(target.pod), { metadata });
  const secondsLeft = timeout - (clock.monotonic() - startMs) / 1_000;
  await waitFor(session, `${target.name} to be recloned`, secondsLeft, async () =>
    recloneProgress(await readLiveBook(session, book), target),
  );
  print(`${target.name} has a new volume and has caught up with the leader.`);
}

/**
 * Repeats the plan until every other member has renewed its Lease. A pod on a failed node stays ready for most of a
 * minute, so readiness alone does not prove that its copy of the data is available. A transient problem is waited for,
 * and only renewals after it count.
 */
async function confirmPlan(session: Session, book: string, pod: string, timeoutSeconds: number): Promise<Target> {
  let renewals: ReadonlyMap<string, string | undefined> | undefined;
  return waitFor<Target>(session, 'a heartbeat from the other members', timeoutSeconds, async () => {
    const live = await readLiveBook(session, book);
    const waiting = transientProblem(live, pod);
    if (waiting !== undefined) {
      renewals = undefined;
      return { waiting };
    }
    const target = planReclone(live, pod);
    renewals ??= new Map(live.members.map(({ name, renewTime }) => [name, renewTime]));
    const silent = live.members.filter(
      ({ name, renewTime }) => name !== target.name && renewTime === renewals?.get(name),
    );
    return silent.length === 0 ? { done: target } : { waiting: silent.map(({ name }) => name).join(', ') };
  }).catch((error: unknown) => {
    throw error instanceof PendingError ? new Error(`${error.message}. Nothing was changed`) : error;
  });
}

/** Returns a problem that normally clears by itself: an election, or a ready member that lags. Throws if waiting cannot help. */
function transientProblem(live: LiveBook, pod: string): string | undefined {
  const target = requireMember(live, pod);
  rejectHibernated(live.book);
  rejectStalled(live.book);
  if (live.members.length > 1 && live.leader?.isReady !== true) return 'the order book has no ready leader';
  const lagging = live.members.find((member) => member !== target && member.isReady && !member.isCaughtUp);
  return lagging && memberProblem(lagging);
}
