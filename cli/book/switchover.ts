import { leaderRequests, podRequests } from '@sluice/contract';
import { Lease } from '@sluice/runtime';
import { PendingError } from '../plugin/errors.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import {
  type LiveBook,
  type LiveMember,
  leaderLeaseKey,
  memberProblem,
  readLiveBook,
  requireLeader,
  requireMember,
} from './live-book.ts';

/** How long after the leader has taken the request its successor must hold the leader Lease. */
const TRANSFER_MS = 20_000;

export interface SwitchoverFlags {
  readonly to?: string;
  readonly timeout: number;
}

/** Chooses the next leader: `requested`, or else the eligible follower with the most commands. Throws if there is none. */
export function planSwitchover(live: LiveBook, requested: string | undefined): LiveMember {
  const leader = requireLeader(live);
  const followers = live.members.filter((member) => member !== leader);
  const candidates = requested === undefined ? followers : [requireMember(live, requested)];
  if (candidates.includes(leader)) return leader;
  if (candidates.length === 0) throw new Error(`${leader.name} is the only member. Set spec.replicas to 3 or more`);
  const eligible = candidates.filter((member) => ineligibility(live, member) === undefined);
  const [successor] = eligible.toSorted((a, b) => b.sequence - a.sequence);
  if (successor !== undefined) return successor;
  const reasons = candidates.map((member) => ineligibility(live, member)).join('; ');
  throw new Error(`cannot switch over: ${reasons}. ${leader.name} remains the leader`);
}

function ineligibility({ book, members }: LiveBook, member: LiveMember): string | undefined {
  const { name, pod, votes } = member;
  if (members.indexOf(member) >= book.spec.replicas) return `${name} is being removed`;
  if (podRequests.read(pod).reclone) return `${name} is about to be recloned`;
  if (book.status?.suspectNodes?.some(({ node }) => node === pod?.spec?.nodeName))
    return `${name} runs on a suspect node`;
  return memberProblem(member) ?? (votes ? undefined : `${name} is not a voter`);
}

export async function switchover(session: Session, reference: string, { to, timeout }: SwitchoverFlags): Promise<void> {
  const { client, clock, print } = session;
  const live = await readLiveBook(session, reference);
  const successor = planSwitchover(live, to).name;
  const previous = requireLeader(live).name;
  if (successor === previous) return print(`${successor} is already the leader.`);
  const key = leaderLeaseKey(live.book);
  const request = (pod: string | undefined): Promise<Lease> =>
    client.mergePatch(Lease, key, { metadata: { annotations: leaderRequests.patch({ switchover: pod }) } });
  await request(successor);
  let takenAtMs: number | undefined;
  try {
    await waitFor(session, `${successor} to become the leader`, timeout, async () => {
      const lease = await client.get(Lease, key);
      if (lease?.spec?.holderIdentity === successor) return { done: true };
      if (leaderRequests.read(lease).switchover === successor) {
        return { waiting: `${previous} has not started the transfer` };
      }
      takenAtMs ??= clock.monotonic();
      if (clock.monotonic() - takenAtMs < TRANSFER_MS) return { waiting: `${previous} is transferring leadership` };
      throw new Error(`${successor} did not become the leader. Check the logs of ${previous}, and try again`);
    });
  } catch (error) {
    if (!(error instanceof PendingError) || takenAtMs !== undefined) throw error;
    await request(undefined);
    throw new Error(
      `${error.message}, so the request was withdrawn. To move leadership anyway, delete pod ${previous}, which transfers leadership before it exits`,
    );
  }
  print(`Leadership moved from ${previous} to ${successor}.`);
}
