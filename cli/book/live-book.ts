import { OrderBook } from '@sluice/api';
import { leaderReport, memberName, memberReport, ordinalOf } from '@sluice/contract';
import { Lease, type ObjectKey, Pod } from '@sluice/runtime';
import { isServing } from '../inventory/pods.ts';
import { isCurrentlyHibernated } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';

// Commands decide from pods and Leases, because an OrderBook's status is delayed, and is stale while the operator is down.

export interface LiveMember {
  readonly name: string;
  readonly pod: Pod | undefined;
  /** The Raft member ID, which changes with the volume. */
  readonly id: string | undefined;
  readonly isReady: boolean;
  readonly isCaughtUp: boolean;
  readonly votes: boolean;
  readonly sequence: number;
  /** When the member last renewed its Lease, by its own clock. */
  readonly renewTime: string | undefined;
}

export interface LiveBook {
  readonly book: OrderBook;
  readonly leaderLease: Lease | undefined;
  /** The holder of the leader Lease, whose pod may have failed since. */
  readonly leader: LiveMember | undefined;
  /** The members that the spec calls for, followed by those that are still being removed. */
  readonly members: readonly LiveMember[];
  /** The number of Raft voters, including those whose volumes no longer exist. */
  readonly voters: number;
}

export function bookSelector(name: string): string {
  return `app.kubernetes.io/name=order-book,app.kubernetes.io/instance=${name}`;
}

export function leaderLeaseKey({ metadata: { namespace = '', name } }: OrderBook): ObjectKey {
  return { namespace, name: `${name}-leader` };
}

export async function readLiveBook(session: Session, reference: string): Promise<LiveBook> {
  const { client, namespace } = session;
  const book = await getNamed(session, OrderBook, reference);
  const children = { namespace, labelSelector: bookSelector(book.metadata.name) };
  const [pods, leases] = await Promise.all([client.list(Pod, children), client.list(Lease, children)]);
  return liveBookOf(book, pods.items, leases.items);
}

export function liveBookOf(book: OrderBook, pods: readonly Pod[], leases: readonly Lease[]): LiveBook {
  const { name: bookName } = book.metadata;
  const leaderLease = leases.find(({ metadata }) => metadata.name === leaderLeaseKey(book).name);
  const voterIds = leaderReport.read(leaderLease).voterIds?.ids ?? [];
  const names = new Set([
    ...Array.from({ length: book.spec.replicas }, (_, ordinal) => memberName(bookName, ordinal)),
    ...pods.map(({ metadata }) => metadata.name).filter((name) => ordinalOf(bookName, name) !== undefined),
  ]);
  const members = [...names].map((name): LiveMember => {
    const pod = pods.find(({ metadata }) => metadata.name === name);
    const lease = leases.find(({ metadata }) => metadata.name === name);
    const { id, follows = false, sequence = 0n } = memberReport.read(lease);
    return {
      name,
      pod,
      id,
      isReady: pod !== undefined && isServing(pod),
      isCaughtUp: follows,
      votes: voterIds.includes(id ?? ''),
      sequence: Number(sequence),
      renewTime: lease?.spec?.renewTime,
    };
  });
  const leader = members.find(({ name }) => name === leaderLease?.spec?.holderIdentity);
  return { book, leaderLease, leader, members, voters: voterIds.length };
}

/** Returns why a member cannot be relied on, or undefined if it is healthy. */
export function memberProblem({ name, isReady, isCaughtUp }: LiveMember): string | undefined {
  if (!isReady) return `${name} is not ready`;
  return isCaughtUp ? undefined : `${name} has not caught up with the leader`;
}

/** Finds the member that `spot-1` or `pod/spot-1` refers to. */
export function requireMember({ book, members }: LiveBook, reference: string): LiveMember {
  const found = members.find(({ name }) => name === reference.replace(/^(po|pods?)\//, ''));
  if (found !== undefined) return found;
  const names = members.map(({ name }) => name).join(', ');
  throw new Error(`${reference} is not a member of OrderBook ${book.metadata.name}. Its members are ${names}`);
}

export function requireLeader({ book, leader }: LiveBook): LiveMember {
  rejectHibernated(book);
  if (leader?.isReady) return leader;
  const { name, namespace } = book.metadata;
  throw new Error(`OrderBook ${name} has no ready leader. Run: kubectl sluice status ob/${name} -n ${namespace}`);
}

export function rejectHibernated(book: OrderBook): void {
  if (!isCurrentlyHibernated(book)) return;
  const { name, namespace } = book.metadata;
  throw new Error(`OrderBook ${name} is hibernated. First run: kubectl sluice book wake ${name} -n ${namespace}`);
}
