import type { OrderBookStatus } from '@sluice/api';
import type { ConditionInput, Lease, Pod } from '@sluice/runtime';
import { degraded } from '../children/degraded.ts';
import { blocksReady, exposedThroughPolicy } from '../children/exposure.ts';
import { selectorText } from '../children/labels.ts';
import type { IdleState } from '../framework/idle.ts';
import { setConditionsWithKstatus } from '../framework/kstatus.ts';
import { channelStatus, upToDate } from '../framework/release-channel.ts';
import { statefulConditions, unchangedVersion } from '../framework/stateful-kind.ts';
import { type BackupSummary, backupSummary } from './backup/backup-status.ts';
import { standbyVersion } from './backup/standby-version.ts';
import { fileJournalTemplate, replicatedLog } from './file-journal/conversion.ts';
import { hibernated } from './hibernation.ts';
import { requestUnfulfilled } from './lifecycle/requests.ts';
import { isServing } from './members/members.ts';
import { diverged } from './members/replication.ts';
import { membersSpread } from './members/spread.ts';
import type { Lifecycle, Model } from './model.ts';
import { bookLabels } from './names.ts';
import { withReadinessLosses } from './nodes/suspects.ts';
import type { Effective } from './observed.ts';
import { publishingDurable } from './publishing/durability.ts';
import { publishingSecure } from './publishing/secret-keys.ts';
import { namingRootSecret } from './trading/api-keys.ts';
import { balancesInEffect } from './trading/balances.ts';
import { symbolsInEffect } from './trading/symbols.ts';
import { transitioning } from './transition/apply.ts';
import { encodeState, isCommitted } from './transition/state.ts';
import { smallestSize } from './volumes/claims.ts';
import { volumeSized } from './volumes/condition.ts';

/** A pod that fails or cannot be scheduled is not stalled, because Kubernetes retries it. */
const notReadyReasons = {
  stalled: [
    'DataLost',
    'QuorumLost',
    'ForeignVolume',
    'RestoreUnverified',
    'PodRejected',
    'Fenced',
    'FenceMissing',
    'AlreadyPromoted',
    'EarlierHistory',
    'HistoryLost',
  ],
  atRest: ['Hibernated', 'Standby', 'Demoted'],
};

export function statusOf(observed: Effective, model: Model, idle: IdleState, nowMs: number): OrderBookStatus {
  const { book, pods, channelState } = observed;
  const { report, complete, throttled, idleness, recovery, standby, nodes, data } = model;
  const version = runningVersion(observed, model);
  const volumeSize = smallestSize(observed.claims);
  const shouldHibernate = idleness?.shouldHibernate === true;
  // The backup pod of a standby starts after the promotion.
  const backups = standby === undefined ? backupSummary(observed, shouldHibernate) : { conditions: [], fields: {} };
  const conditions = conditionsOf(observed, model, backups, idle, nowMs);
  const { next } = model.transition;
  const transition = encodeState(next);
  const timeline = isCommitted(next) ? next.timeline : data.timeline;
  const balances = balancesInEffect(book, complete && model.rejection === undefined);
  const symbols = symbolsInEffect(observed, complete && model.rejection === undefined);
  return {
    observedGeneration: book.metadata.generation ?? 1,
    conditions,
    phase: model.lifecycle.phase,
    state: stateOf(model.lifecycle),
    replicas: pods.filter(isNotTerminating).length,
    readyReplicas: pods.filter(isServing).length,
    selector: selectorText(bookLabels(book.metadata.name)),
    ...(version !== undefined && { version }),
    ...channelStatus(channelState),
    ...(report !== undefined && report.holder !== '' && { leader: report.holder }),
    ...throttled.status,
    members: (throttled.status.members ?? []).map((member) => withReadinessLosses(member, nodes)),
    ...(nodes.suspects.length > 0 && { suspectNodes: nodes.suspects }),
    ...(idle.activity !== undefined && { activity: idle.activity }),
    ...(model.exposure.claim !== undefined && { exposed: model.exposure.claim }),
    ...(volumeSize !== undefined && { volumeSize }),
    ...(symbols !== undefined && { symbols }),
    ...(balances !== undefined && { balances }),
    ...(timeline > 1 && { timeline }),
    ...(transition !== undefined && { transition }),
    ...(recovery.status !== undefined && { recovery: recovery.status }),
    ...(standby !== undefined && { recovery: { phase: 'Standby', ...standby.position } }),
    ...backups.fields,
  };
}

function runningVersion(observed: Effective, model: Model): string | undefined {
  const { book, statefulSet, images } = observed;
  // A FleetUpgrade takes the version of a standby as proof that it follows the backups.
  if (model.standby !== undefined && model.rejection === undefined) return standbyVersion(observed, model);
  const reported = model.complete ? model.report?.version : undefined;
  return reported ?? unchangedVersion(book, statefulSet, images);
}

function stateOf({ phase, reason }: Lifecycle): string {
  if (phase === 'Serving') return phase;
  return reason === 'Standby' ? 'Healthy standby' : reason;
}

function ready({ lifecycle: { phase, reason, message }, exposure: { condition } }: Model): ConditionInput {
  if (phase === 'Serving' && condition !== undefined && blocksReady(condition))
    return { type: 'Ready', status: 'False', reason: 'NotExposed', message: condition.message };
  return { type: 'Ready', status: phase === 'Serving' ? 'True' : 'False', reason, message };
}

/** A member with a file journal has no Lease of its own, and reports in the leader Lease. */
function leaseOfPod({ members, lease, statefulSet }: Effective, pod: string): Lease | undefined {
  return fileJournalTemplate(statefulSet) === undefined ? members.find(({ metadata }) => metadata.name === pod) : lease;
}

function isNotTerminating({ metadata }: Pod): boolean {
  return metadata.deletionTimestamp === undefined;
}

/** While the spec is rejected, no pod is stopped or started. */
function hibernatedOrUnchanged({ book }: Effective, { rejection, idleness }: Model): ConditionInput | undefined {
  if (rejection === undefined) return hibernated(book, idleness);
  return book.status?.conditions?.find(({ type }) => type === 'Hibernated');
}

function conditionsOf(observed: Effective, model: Model, backups: BackupSummary, idle: IdleState, nowMs: number) {
  const { book, members } = observed;
  const own = [ready(model), volumeSized(observed)];
  const conditions = statefulConditions(book, model, 'trade for any account', own);
  const optional = [
    diverged(members),
    replicatedLog(observed),
    namingRootSecret(book, degraded(observed.pods.map(({ metadata: { name } }) => [name, leaseOfPod(observed, name)]))),
    transitioning(model.transition),
    exposedThroughPolicy(model.exposure, model.isolation, book.spec.networkPolicy),
    membersSpread(observed),
    model.nodes.condition,
    model.throttled.published,
    publishingSecure(book),
    publishingDurable(book, observed.lease, model.throttled.published),
    hibernatedOrUnchanged(observed, model),
    requestUnfulfilled(observed, model),
    upToDate(book, observed.channelState),
  ].filter((one) => one !== undefined);
  // Remove the conditions of features that the spec no longer enables.
  const all = [...conditions, ...optional, ...backups.conditions, idle.condition];
  const current = new Set(all.map(({ type }) => type));
  const { publish } = book.spec;
  const removable = [
    ...(publish === undefined ? ['Published'] : []),
    'PublishingSecure',
    'PublishingDurable',
    'ReplicatedLog',
    'Hibernated',
    'RequestUnfulfilled',
    'Exposed',
    ...[
      'MembersSpread',
      'NodeSuspect',
      'UpToDate',
      'BackedUp',
      'BackupVerified',
      'BackupsIntact',
      'Transitioning',
      'Degraded',
    ],
  ];
  const kept = book.status?.conditions?.filter(({ type }) => current.has(type) || !removable.includes(type));
  return setConditionsWithKstatus(kept, all, notReadyReasons, { generation: book.metadata.generation ?? 1, nowMs });
}
