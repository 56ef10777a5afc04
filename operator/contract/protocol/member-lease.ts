import { quorumKeys, reportKeys } from '../order-book.ts';
import { PIN_KEY } from '../sequence-counter.ts';
import { fenceKeys } from '../standby.ts';
import { transitionKeys } from '../transition.ts';
import { codec, type FieldType, field, volatileField } from './codec.ts';
import * as type from './field-types.ts';

// The Lease `<book>-<ordinal>`. The key tables document the meaning of each field.

/** The position of an entry in the replicated log. */
export interface LogPosition {
  readonly term: number;
  readonly index: number;
}

const logPosition: FieldType<LogPosition> = {
  decode(text) {
    const [, term, index] = /^(\d{1,15})\/(\d{1,15})$/.exec(text) ?? [];
    return term === undefined ? undefined : { term: Number(term), index: Number(index) };
  },
  encode: ({ term, index }) => `${term}/${index}`,
};

/** What a member of a replicated order book reports in its own Lease. */
export const memberReport = codec({
  pin: field(PIN_KEY, type.anyText),
  id: field(quorumKeys.id, type.textMatching(/^[\w.-]{1,80}$/)),
  hasLog: field(quorumKeys.hasLog, type.flag),
  /** The ID of the log on the member's volume. */
  logId: field('sluice.dev/log-id', type.orEmpty(type.textMatching(/^[\w.-]{1,255}$/))),
  /** Set while that log is not the one of the order book. */
  hasForeignLog: field('sluice.dev/foreign-log', type.orEmpty(type.marker)),
  follows: field(quorumKeys.follows, type.flag),
  logPosition: field(quorumKeys.logPosition, type.orEmpty(logPosition)),
  /** The IDs of the voters according to the member's log, while it knows no leader. */
  knownVoters: field('sluice.dev/known-voters', type.orEmpty(type.list)),
  region: field(quorumKeys.region, type.orEmpty(type.nonEmptyText)),
  diskUsed: field(quorumKeys.diskUsed, type.percentage),
  fsyncMs: volatileField(quorumKeys.fsyncMs, type.orEmpty(type.milliseconds)),
  /** Only the order book's own programs interpret this text. */
  fingerprints: volatileField(quorumKeys.fingerprints, type.anyText),
  divergedAt: field(quorumKeys.divergedAt, type.orEmpty(type.textMatching(/^\d{1,16}$/))),
  sequence: volatileField(reportKeys.sequence, type.paddedDecimal),
  version: field(reportKeys.version, type.version),
  lineage: field(fenceKeys.lineage, type.orEmpty(type.list)),
  fencedLocation: field(fenceKeys.enforced, type.orEmpty(type.nonEmptyText)),
  /** Whether the member has data that needs no admission as a first start. */
  hasOwnData: field('sluice.dev/has-own-data', type.orEmpty(type.flag)),
  /** Whether the member's volume records that a standby has followed its data. */
  knowsStandby: field('sluice.dev/knows-standby', type.orEmpty(type.flag)),
  // Not validated, because a member without a request counts as cleared to accept commands.
  checkRequest: field(fenceKeys.checkRequest, type.orEmpty(type.nonEmptyText)),
  /** The fence timeout that the member enforces while its volume records a standby. It is 0 if that is turned off. */
  fenceTimeoutSeconds: field('sluice.dev/enforced-fence-timeout', type.orEmpty(type.count(86_400))),
  /** Like `checkRequest`, from a member of release 1.0 that has a fence timeout and still accepts commands. */
  renewalRequest: volatileField('sluice.dev/fence-renewal-request', type.orEmpty(type.identifier)),
  paused: field(transitionKeys.paused, type.orEmpty(type.sequenceOf('id'))),
});
