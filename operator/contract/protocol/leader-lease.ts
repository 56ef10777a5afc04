import { dataLossKeys } from '../data-loss.ts';
import { bookRequestKeys, quorumKeys, reportKeys } from '../order-book.ts';
import { fenceKeys, type StandbyReport, standbyKeys } from '../standby.ts';
import { transitionKeys } from '../transition.ts';
import { codec, type FieldType, field, volatileField } from './codec.ts';
import * as type from './field-types.ts';
import { dataShapeIn, problemIn, propertiesOf, recoveryResultIn } from './json.ts';

// The Lease `<book>-leader`. The key tables document the meaning of each field.

const voterIds: FieldType<{ readonly timeline: number; readonly ids: readonly string[] }> = {
  decode(text) {
    const [, timeline, ids] = /^(\d{1,6}):(.{1,2048})$/.exec(text) ?? [];
    return ids === undefined ? undefined : { timeline: Number(timeline), ids: ids.split(',') };
  },
  encode: ({ timeline, ids }) => `${timeline}:${ids.join()}`,
};

/** What the members, and a standby, report in the leader Lease. */
export const leaderReport = codec({
  sequence: volatileField(reportKeys.sequence, type.paddedDecimal),
  epoch: field(reportKeys.epoch, type.paddedDecimal),
  version: field(reportKeys.version, type.version),
  activeAtMs: volatileField(reportKeys.activeAt, type.time),
  publishState: field(reportKeys.publishState, type.stateCode),
  publishMessage: field(reportKeys.publishSentence, type.message),
  /** Names the settings with which the broker can lose what it has acknowledged. */
  publishRisk: field('sluice.dev/publish-risk', type.message),
  tradesWaiting: field(reportKeys.tradesWaiting, type.paddedDecimal),
  eventsAcknowledged: field(reportKeys.eventsAcknowledged, type.decimal),
  isVolumeFull: field(reportKeys.volumeFull, type.marker),
  /** The pods of the followers that lack at most the log entries in flight. */
  caughtUp: volatileField('sluice.dev/caught-up', type.list),
  /** The pods of the followers to which the leader can forward requests after it has transferred leadership. */
  connected: field('sluice.dev/connected', type.list),
  volumeBytes: volatileField(reportKeys.volumeBytes, type.count()),
  diskUsed: field(quorumKeys.diskUsed, type.percentage),
  // Not validated, because a member may bootstrap a new log if this is undefined.
  first: field(quorumKeys.first, type.anyText),
  /** The ID of the order book's log. A member whose volume holds another log neither votes nor serves. */
  logId: field('sluice.dev/log-id', type.textMatching(/^[\w.-]{1,255}$/)),
  members: field(quorumKeys.members, type.list),
  voters: field(quorumKeys.voters, type.list),
  voterIds: field(quorumKeys.voterIds, voterIds),
  timeline: field(dataLossKeys.timeline, type.timeline),
  leaseUid: field(dataLossKeys.leaseUid, type.anyText),
  found: field(dataLossKeys.found, type.sequenceOf('pod')),
  fencedLocation: field(fenceKeys.enforced, type.anyText),
  standby: field(standbyKeys.report, type.json(standbyReportIn)),
});

/** What the operator tells the members, and a standby, in the leader Lease. */
export const leaderDirectives = codec({
  wanted: field(quorumKeys.wanted, type.count()),
  backupLease: field(quorumKeys.backup, type.nonEmptyText),
  /** Changes with the location of `spec.backup.target`, so that a stopping backup pod knows whether the book leaves. */
  backupLocation: field('sluice.dev/backup-location', type.nonEmptyText),
  /** The order book started from the backups of another one, whose sequence numbers it issues again. */
  isRecovered: field('sluice.dev/recovered', type.marker),
  /** The UID of the earlier OrderBook that recovered the data on the volumes. Its timeline continues. */
  recoveredBy: field('sluice.dev/recovered-by', type.identifier),
  /** The UID of the history that `spec.bootstrap` has restored, other than as a standby. */
  bootstrappedFrom: field('sluice.dev/bootstrapped-from', type.identifier),
  /** Set once the user has removed `spec.backup` from this OrderBook and has abandoned its standby. */
  isBackupRemoved: field('sluice.dev/backup-removed', type.marker),
  suspects: field(quorumKeys.suspects, type.list),
  expectedSequence: field(dataLossKeys.expectedSequence, type.decimal),
  acceptedTimeline: field(dataLossKeys.acceptedTimeline, type.timeline),
  // Not validated, because an accepted loss without a survivor starts an empty order book.
  survivor: field(dataLossKeys.survivor, type.anyText),
  isRestored: field(dataLossKeys.restored, type.marker),
  confirmedRestore: field(dataLossKeys.confirmedRestore, type.anyText),
  history: field(dataLossKeys.history, type.identifier),
  promote: field(standbyKeys.promote, type.anyText),
  /** The user accepts that the promotion may not stop the primary. */
  mayPromoteUnconfirmed: field('sluice.dev/may-promote-unconfirmed', type.marker),
  /** The user accepts that the promotion stops a running primary. */
  isPromotionForced: field('sluice.dev/promotion-forced', type.marker),
  /** For a standby: the value of `bookRequests.removeFence`. */
  removedFence: field('sluice.dev/removed-fence', type.identifier),
  pause: field(transitionKeys.pause, type.nonEmptyText),
  /** For a standby: the spec that the data must fit. */
  shape: field('sluice.dev/data-shape', type.json(dataShapeIn)),
  /** `spec.backup.fenceTimeoutSeconds`, unless it is 0, with which members of release 1.0 would never accept a command. */
  fenceTimeoutSeconds: field('sluice.dev/fence-timeout', type.count(86_400)),
  /** Set if `spec.backup.fenceTimeoutSeconds` is 0. */
  isFenceTimeoutOff: field('sluice.dev/fence-timeout-off', type.marker),
});

/** What a user requests from the leader in the leader Lease. */
export const leaderRequests = codec({
  /** The leader takes the request by writing the empty string. */
  switchover: field(bookRequestKeys.switchover, type.anyText),
});

function standbyReportIn(value: unknown): StandbyReport | undefined {
  const { recoveryId, position, problem, hasFence, isUnconfirmed, isRefused } = propertiesOf(value);
  if (typeof recoveryId !== 'string') return undefined;
  return {
    recoveryId,
    position: recoveryResultIn(position),
    problem: problemIn(problem),
    ...(hasFence === true && { hasFence }),
    ...(isUnconfirmed === true && { isUnconfirmed }),
    ...(isRefused === true && { isRefused }),
  };
}
