import type { OrderBookStatus } from '@sluice/api';
import type { Exposure } from '../../children/exposure.ts';
import { selectorText } from '../../children/labels.ts';
import { outdatedPods } from '../../children/stateful-set-update.ts';
import type { IdleState } from '../../framework/idle.ts';
import { channelStatus } from '../../framework/release-channel.ts';
import { unchangedVersion } from '../../framework/stateful-kind.ts';
import type { Model } from '../assess.ts';
import { backupFields } from '../backup/conditions.ts';
import { isServing, isTerminating, recoverContainerOf } from '../members/pods.ts';
import { withReadinessLosses } from '../members/suspect-nodes.ts';
import { bookLabels } from '../spec/names.ts';
import { matchesSpec } from '../spec/settings.ts';
import type { LiveState, Standby } from '../states/state.ts';
import { encodeTransition, isCommitted } from '../transition/transition.ts';
import { balancesInEffect } from '../validation/balances.ts';
import { symbolsInEffect } from '../validation/symbols.ts';
import { smallestSize } from '../volumes/claims.ts';
import { conditionsOf, hasBackupPod } from './conditions.ts';
import { explainState } from './ready.ts';

export function statusOf(model: Model, state: LiveState, exposure: Exposure, idle: IdleState): OrderBookStatus {
  const { book, pods, report, throttled, nodes } = model;
  const { data, recovery, standby, transition } = state.progress;
  const explanation = explainState(model, state);
  const runsSpec = model.isRolledOut && state.phase !== 'Rejected';
  const timeline = isCommitted(transition.next) ? transition.next.timeline : data.timeline;
  const optional: { [Field in keyof OrderBookStatus]: OrderBookStatus[Field] | undefined } = {
    version: runningVersion(model, state),
    leader: report?.holder || undefined,
    suspectNodes: nodes.suspects.length > 0 ? nodes.suspects : undefined,
    activity: idle.activity,
    exposed: exposure.claim,
    volumeSize: smallestSize(model.claims),
    symbols: symbolsInEffect(model, runsSpec),
    balances: balancesInEffect(book, runsSpec),
    timeline: timeline > 1 ? timeline : undefined,
    transition: encodeTransition(transition.next),
    recovery: standby === undefined ? recovery.status : { phase: 'Standby', ...standby.position },
  };
  return {
    observedGeneration: book.metadata.generation ?? 1,
    conditions: conditionsOf(model, state, { explanation, exposure, idle }),
    phase: state.phase,
    state: stateLabels.get(explanation.reason) ?? explanation.reason,
    replicas: pods.filter((pod) => !isTerminating(pod)).length,
    readyReplicas: pods.filter(isServing).length,
    selector: selectorText(bookLabels(book.metadata.name)),
    ...channelStatus(model.channelState),
    ...throttled.status,
    members: (throttled.status.members ?? []).map((member) => withReadinessLosses(member, nodes)),
    ...Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== undefined)),
    ...(hasBackupPod(model, state) && backupFields(model)),
  };
}

/** `status.state` shows the reason of `Ready`, or a label for the two healthy ones. */
const stateLabels = new Map(Object.entries({ LeaderServes: 'Serving', Standby: 'Healthy standby' }));

function runningVersion(model: Model, { phase, progress: { standby } }: LiveState): string | undefined {
  const { book, statefulSet, images, report, isRolledOut } = model;
  // A FleetUpgrade takes the version of a standby as proof that it follows the backups.
  if (standby !== undefined && phase !== 'Rejected') return standbyVersion(model, standby);
  return isRolledOut && report !== undefined ? report.version : unchangedVersion(book, statefulSet, images);
}

/** The report of a standby's previous pod stays in the Lease, so only a position after the start of the current one counts. */
function standbyVersion({ book, statefulSet, pods, image }: Model, { position }: Standby): string | undefined {
  if (position?.time === undefined || statefulSet === undefined) return undefined;
  const isObserved = statefulSet.status?.observedGeneration === statefulSet.metadata.generation;
  const isCurrent = isObserved && matchesSpec(book, image, statefulSet) && outdatedPods(statefulSet, pods).length === 0;
  const startedAt = recoverContainerOf(pods[0])?.state?.running?.startedAt ?? '';
  return isCurrent && Date.parse(position.time) > Date.parse(startedAt) ? book.spec.version : undefined;
}
