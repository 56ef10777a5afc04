import type { OrderBook, OrderBookStatus } from '@sluice/api';
import { leaderReport } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import type { Observed } from '../observed.ts';
import { type Follower, isNumber, isServing, membersOf, type Report, readFollower } from './members.ts';
import { votersOf } from './replication.ts';

/** The parts of the OrderBook status that can change with every order or publish attempt. */
export interface ThrottledStatus {
  readonly status: Partial<OrderBookStatus>;
  readonly published: ConditionInput | undefined;
  /** Whether the reported values differ from the stored status, regardless of whether this reconcile writes them. */
  readonly moved: boolean;
}

/**
 * Copies the members' reports into the status. Updates of the sequence number, follower progress, the number of waiting
 * trades and the `Published` message are rate-limited. Everything else is copied immediately.
 */
export function throttledStatus(
  { book, pods, lease, members, highWaterDueInMs }: Observed,
  report: Report | undefined,
  published: ConditionInput | undefined,
): ThrottledStatus {
  const { sequence, epoch, tradesWaiting, conditions } = book.status ?? {};
  const publishes = book.spec.publish !== undefined;
  const waiting = publishes ? (report?.publication?.waiting ?? tradesWaiting) : undefined;
  const old = conditions?.find(({ type }) => type === 'Published');
  const reworded =
    published !== undefined &&
    old?.status === published.status &&
    old.reason === published.reason &&
    old.observedGeneration === book.metadata.generation &&
    old.message !== published.message;
  const counted =
    report !== undefined &&
    sequence !== undefined &&
    (report.sequence !== sequence || (tradesWaiting !== undefined && waiting !== tradesWaiting));
  const moved = counted || reworded;
  const held = moved && highWaterDueInMs > 0;
  const shown = held && report !== undefined && sequence !== undefined ? { ...report, sequence } : report;
  const followers = held ? storedFollowers(book) : reportedFollowers({ pods, lease, members }, report);
  const lags = [...followers.values()].map(({ lag = '0' }) => BigInt(lag));
  const slowest = lags.reduce((most, lag) => (lag > most ? lag : most), 0n);
  const shownWaiting = held && publishes ? (tradesWaiting ?? waiting) : waiting;
  return {
    status: {
      members: membersOf(pods, shown, followers, members, votersOf(lease)),
      ...(shownWaiting !== undefined && { tradesWaiting: shownWaiting }),
      // If no member reports, as at startup from a retained volume, keep the last known epoch and sequence number.
      ...(shown === undefined
        ? { ...(epoch !== undefined && { epoch }), ...(sequence !== undefined && { sequence }) }
        : { epoch: shown.epoch, sequence: shown.sequence, lag: String(slowest) }),
    },
    published: held && reworded ? { ...published, message: old.message } : published,
    moved,
  };
}

function reportedFollowers(
  { pods, lease, members }: Pick<Observed, 'pods' | 'lease' | 'members'>,
  report: Report | undefined,
): Map<string, Follower> {
  const { caughtUp = [] } = leaderReport.read(lease);
  const reported = new Map<string, Follower>();
  for (const member of members) {
    const { name } = member.metadata;
    const follower = readFollower(member, report);
    if (follower === undefined || name === report?.holder) continue;
    // A follower reports less often than the leader, so their sequence numbers differ even if it keeps up.
    const keepsUp = caughtUp.includes(name) && pods.some((pod) => pod.metadata.name === name && isServing(pod));
    reported.set(name, keepsUp ? { ...follower, lag: '0' } : follower);
  }
  return reported;
}

/** Returns the followers as stored in the status, for use while status updates are rate-limited. */
function storedFollowers({ status }: OrderBook): Map<string, Follower> {
  const shown = new Map<string, Follower>();
  for (const { name, role, version, sequence, lag } of status?.members ?? []) {
    // Validate the entry, because any client with write access to the status may have written it.
    if (role !== 'Follower' || version === undefined || !isNumber(sequence) || !isNumber(lag)) continue;
    shown.set(name, { version, sequence, lag });
  }
  return shown;
}
