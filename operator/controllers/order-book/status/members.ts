import type { OrderBook, OrderBookMember, OrderBookStatus } from '@sluice/api';
import { leaderReport, memberReport } from '@sluice/contract';
import type { ConditionInput, Pod } from '@sluice/runtime';
import { isValidText } from '../../sanitize-text.ts';
import { isNumber, type Report } from '../members/leader-report.ts';
import { isServing, named } from '../members/pods.ts';
import { TOPOLOGY_LABELS } from '../members/spread.ts';
import type { Observed } from '../observed.ts';

/** The parts of the OrderBook status that can change with every order or publish attempt. */
export interface ThrottledStatus {
  readonly status: Partial<OrderBookStatus>;
  readonly published: ConditionInput | undefined;
  /** Whether the reported values differ from the stored status, regardless of whether this reconcile writes them. */
  readonly moved: boolean;
}

/** Copies the members' reports into the status. What can change with every order is rate-limited. */
export function throttledStatus(observed: Observed, report?: Report, published?: ConditionInput): ThrottledStatus {
  const { book, highWaterDueInMs } = observed;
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
  const followers = held ? storedFollowers(book) : reportedFollowers(observed, report);
  const lags = [...followers.values()].map(({ lag = '0' }) => BigInt(lag));
  const slowest = lags.reduce((most, lag) => (lag > most ? lag : most), 0n);
  const shownWaiting = held && publishes ? (tradesWaiting ?? waiting) : waiting;
  return {
    status: {
      members: membersOf(observed, shown, followers),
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

/** The last state that a follower reported, in the format of the status. */
type Follower = Pick<OrderBookMember, 'version' | 'sequence' | 'lag'>;

/** Builds `status.members`. `followers` is keyed by pod name. */
function membersOf({ pods, lease, members }: Observed, report: Report | undefined, followers: Map<string, Follower>) {
  const { voters = [] } = leaderReport.read(lease);
  return pods.map((pod): OrderBookMember => {
    const { name } = pod.metadata;
    const ready = isServing(pod);
    const leads = report?.holder === name;
    const follower = followers.get(name);
    const role = leads ? 'Leader' : follower === undefined ? 'Unknown' : 'Follower';
    const { diskUsed } = memberReport.read(named(members, name));
    return {
      name,
      role: ready ? role : 'Starting',
      ready,
      ...(voters.length > 0 && { votes: voters.includes(name) }),
      ...(leads ? { version: report.version, sequence: report.sequence, lag: '0' } : follower),
      ...topologyOf(pod),
      ...(diskUsed !== undefined && { diskUsed }),
    };
  });
}

function topologyOf({ metadata: { labels = {} }, spec }: Pod): Pick<OrderBookMember, 'node' | 'region' | 'zone'> {
  const topology = { node: spec?.nodeName, region: labels[TOPOLOGY_LABELS.region], zone: labels[TOPOLOGY_LABELS.zone] };
  return Object.fromEntries(
    Object.entries(topology).filter(([, name]) => name !== undefined && isValidText(name, 253)),
  );
}

function reportedFollowers({ pods, lease, members }: Observed, report: Report | undefined): Map<string, Follower> {
  const { caughtUp = [] } = leaderReport.read(lease);
  const reported = new Map<string, Follower>();
  for (const member of members) {
    const { name } = member.metadata;
    const { sequence, version } = memberReport.read(member);
    if (version === undefined || sequence === undefined || name === report?.holder) continue;
    // A follower reports less often than the leader, so their sequence numbers differ even if it keeps up.
    const keepsUp = caughtUp.includes(name) && pods.some((pod) => pod.metadata.name === name && isServing(pod));
    const behind = BigInt(report?.sequence ?? '0') - sequence;
    reported.set(name, { version, sequence: String(sequence), lag: keepsUp || behind < 0n ? '0' : String(behind) });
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
