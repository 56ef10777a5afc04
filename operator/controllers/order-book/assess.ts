import { hasPolicy, isolationOf } from '../children/network-policy.ts';
import { hasPodSettings } from '../children/platform.ts';
import { isUpdating } from '../children/stateful-set-update.ts';
import {
  authRejection,
  keepsAnonymousAccess,
  type Rejection,
  specifiesAuth,
  versionRejection,
} from '../framework/acceptance.ts';
import { type ChannelState, channelRejection, followChannel } from '../framework/release-channel.ts';
import { imageFor, type StatefulModel } from '../framework/stateful-kind.ts';
import { scheduleRejection } from './backup/backup-pod.ts';
import { assessRecovery, hasRecoverContainer, type Recovery } from './backup/recovery.ts';
import { assessStandby, type StandbyState } from './backup/standby.ts';
import { type Idleness, idlenessOf } from './hibernation.ts';
import { limitsRejection } from './limits.ts';
import { assessData, type DataState } from './members/data-loss.ts';
import { leaderOf, type Report, readReport, rolledOut } from './members/members.ts';
import { isReplicated } from './members/replication.ts';
import { type ThrottledStatus, throttledStatus } from './members/throttled-status.ts';
import { assessNodes, type NodeHealth } from './nodes/suspects.ts';
import { matchesSpec } from './objects.ts';
import type { Observed } from './observed.ts';
import { published } from './publishing/publishing.ts';
import { outdatedPublish, publishRejection } from './publishing/secret-keys.ts';
import { balancesRejection } from './trading/balances.ts';
import { supportRejection } from './trading/support.ts';
import { symbolsRejection } from './trading/symbols.ts';
import { advance, type Step } from './transition/advance.ts';

/**
 * The facts derived from an OrderBook's observed state. Each is computed once, and the plan makes its decisions from
 * them.
 */
export interface Model extends StatefulModel {
  /** The leader's latest report. */
  readonly report: Report | undefined;
  /** Whether all pods run the current spec and are ready. */
  readonly complete: boolean;
  /** Whether the members or the backup pod are being replaced, or are about to be. */
  readonly isRollingOut: boolean;
  /** Whether the order book uses a replicated log. */
  readonly isReplicated: boolean;
  readonly recovery: Recovery;
  /** Undefined unless the OrderBook is a standby that has not been promoted. */
  readonly standby: StandbyState | undefined;
  readonly transition: Step;
  readonly nodes: NodeHealth;
  readonly data: DataState;
  /** Whether the OrderBook is hibernating, or when it will be. Undefined if hibernation does not apply. */
  readonly idleness: Idleness | undefined;
  /** The state of the release channel. Undefined if the version comes from `spec.version`. */
  readonly channelState: ChannelState | undefined;
  /** The parts of the status that can change with every order. */
  readonly throttled: ThrottledStatus;
}

/**
 * Derives the `Model` from the observed state, without side effects. `rejection` is the reason why an earlier plan of
 * this reconcile could not be executed.
 */
export function assess(observed: Observed, nowMs: number, rejection?: Rejection): Model {
  const { book, statefulSet, pods, images } = observed;
  const isOpen = keepsAnonymousAccess(book, statefulSet);
  const isHeld = !specifiesAuth(book.spec.auth) || outdatedPublish(book) !== undefined;
  const image = imageFor(book, statefulSet, images, isHeld);
  const report = readReport(observed.lease);
  const isCurrent = matchesSpec(book, image, statefulSet) && hasPodSettings(statefulSet, book.spec.pod);
  const complete = isCurrent && !hasRecoverContainer(statefulSet) && rolledOut(book, statefulSet);
  // Trust the reported publishing state only if it comes from a member that runs the current spec.
  const currentReport = complete && leaderOf(pods, report) !== undefined ? report : undefined;
  const recovery = assessRecovery(observed, report);
  const data = assessData(observed);
  const transition = advance(observed, recovery.isRunning, nowMs);
  const isNeeded = data.stop !== undefined || (transition.next ?? book.status?.transition) !== undefined;
  return {
    rejection:
      rejection ??
      rejectionOf(observed, image, isOpen) ??
      supportRejection(observed, currentReport !== undefined) ??
      recovery.rejection,
    isOpen,
    isolation: isolationOf(book, statefulSet),
    hasPolicy: hasPolicy(book, observed.networkPolicy),
    image,
    report,
    complete,
    isRollingOut: !isCurrent || isUpdating(statefulSet, pods) || isUpdating(observed.backup.statefulSet),
    isReplicated: isReplicated(book, statefulSet),
    recovery,
    standby: assessStandby(observed, recovery, nowMs),
    transition,
    nodes: assessNodes(observed, nowMs),
    data,
    // Members that wait for a decision about lost data, or take part in a transition, must keep running.
    idleness: isNeeded ? undefined : idlenessOf(book, observed.lease, nowMs),
    channelState: followChannel(book, observed, nowMs),
    throttled: throttledStatus(observed, report, published(book, currentReport)),
  };
}

function rejectionOf(
  { book, deferredBook = book, statefulSet, images }: Observed,
  image: string | undefined,
  isOpen: boolean,
): Rejection | undefined {
  return (
    channelRejection(book, images) ??
    versionRejection(book.spec.version, images) ??
    symbolsRejection(book) ??
    limitsRejection(deferredBook) ??
    balancesRejection(deferredBook) ??
    scheduleRejection(book) ??
    authRejection(book.spec.auth, isOpen) ??
    publishRejection(book, statefulSet, image)
  );
}
