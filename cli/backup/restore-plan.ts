import { type Backup, type BackupPlace, isSameLocation, type OrderBook } from '@sluice/api';
import { quantityValue } from '@sluice/runtime';
import { UsageError } from '../plugin/errors.ts';
import { currentCondition } from '../plugin/readiness.ts';

/** The state to restore. At most one field is set; with none, it is the latest archived command. */
export interface RecoveryTarget {
  readonly toTime?: string | undefined;
  readonly toSequence?: string | undefined;
  readonly backup?: Backup | undefined;
}

export interface RestorePlan {
  readonly book: OrderBook;
  readonly warnings: readonly string[];
}

interface RecoveryPoint extends Partial<BackupPlace> {
  readonly uid: string;
  readonly toTime?: string;
  readonly toSequence?: string;
}

const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/**
 * Returns a new OrderBook that restores the backups of `source`. It has the same spec, except for settings with which
 * it would interfere with the source. Throws if the target is outside the backups.
 */
export function planRestore(source: OrderBook, name: string, target: RecoveryTarget): RestorePlan {
  const { name: orderBookName, namespace = '' } = source.metadata;
  const { publish, history, service, expose, backup, paused: _, suspend: __, ...shared } = source.spec;
  if (name === orderBookName) throw new UsageError(`to restore ${name} in place, use --in-place instead of a new name`);
  const point = recoveryPoint(source, target);
  const backedUp = currentCondition(source, 'BackedUp');
  const mayBeStale = backedUp?.status === 'False' && (point.toSequence ?? point.toTime) === undefined;
  const warnings = [
    history && 'spec.history is not copied, because that history follows the source.',
    publish && 'spec.publish is not copied. Set it with a new subject before clients trade.',
    service && "spec.service is not copied, because it could claim the source's external address.",
    expose && 'spec.expose is not copied, because its host belongs to the source.',
    shared.tls &&
      `spec.tls is copied, but the certificate in Secret ${shared.tls.secretName} may lack the new Service names, such as ${name}.${namespace}.svc. Add them, or set spec.tls.secretName to another certificate.`,
    backup?.target.volume && `spec.backup is not copied, so ${name} has no backups. Set it with a separate volume.`,
    mayBeStale &&
      `archiving has stopped (${backedUp.reason}). Commands after ${source.status?.backup?.lastTime} may be missing.`,
  ].filter((warning) => typeof warning === 'string');
  // The volumes of the source may have been expanded beyond its spec.
  const { volumeSize = shared.storage.size } = source.status ?? {};
  const hasGrown = (quantityValue(volumeSize) ?? 0) > (quantityValue(shared.storage.size) ?? 0);
  const spec = {
    ...shared,
    ...(hasGrown && { storage: { ...shared.storage, size: volumeSize } }),
    ...(backup !== undefined && backup.target.volume === undefined && { backup }),
    bootstrap: { recovery: { orderBookName, ...point } },
  };
  return { book: { apiVersion: source.apiVersion, kind: source.kind, metadata: { namespace, name }, spec }, warnings };
}

/**
 * Returns the history and the state that `target` selects. Throws if it is outside the backups, except for commands up to
 * `accepted`, which the backup pod may have archived since its last report.
 */
export function recoveryPoint(source: OrderBook, target: RecoveryTarget, accepted = '0'): RecoveryPoint {
  if (source.spec.backup === undefined && target.backup?.status?.target === undefined)
    throw new Error(`OrderBook ${source.metadata.name} has no backups, because spec.backup is not set`);
  return target.backup === undefined ? pointInRange(source, target, BigInt(accepted)) : pointOf(target.backup, source);
}

function pointOf({ metadata: { name }, spec, status }: Backup, source: OrderBook): RecoveryPoint {
  const book = source.metadata.name;
  if (spec.orderBookName !== book)
    throw new UsageError(`Backup ${name} belongs to ${spec.orderBookName}, not to ${book}`);
  const { phase = 'Pending', uid, sequence } = status ?? {};
  if (phase === 'Completed' && uid !== undefined && sequence !== undefined)
    return { uid, toSequence: sequence, ...formerPlace(status, source) };
  throw new Error(`Backup ${name} is ${phase}. Choose one that is Completed`);
}

/** Returns the target and keys of a Backup that was taken before the order book changed its target. */
function formerPlace(
  { target, encryption }: Backup['status'] = {},
  { spec: { backup } }: OrderBook,
): Partial<BackupPlace> {
  if (target === undefined || isSameLocation(target, backup?.target)) return {};
  // The Secret may hold a later key by now, with the former one among the book's previous keys.
  return { target, ...(encryption && { encryption, previousKeys: backup?.previousKeys ?? [] }) };
}

/**
 * The status has only the range of the current timeline. An earlier target is left to the restore, which selects the
 * timeline that holds it, if the book was restored in place, has accepted a data loss or was promoted.
 */
function pointInRange(
  { metadata: { name }, spec, status }: OrderBook,
  { toTime, toSequence }: RecoveryTarget,
  accepted: bigint,
): RecoveryPoint {
  if (status?.backup === undefined) throw new Error(`OrderBook ${name} has not reported a completed backup yet`);
  const { uid, firstTime, lastTime, firstSequence, lastSequence } = status.backup;
  const hasPredecessors = (status.timeline ?? 1) > 1 || spec.bootstrap?.recovery.standby === true;
  const outside = (value: string, first: string, last: string): Error =>
    new Error(`cannot restore to ${value}: the backups of ${name} currently range from ${first} to ${last}`);
  if (toSequence !== undefined) {
    if (!/^\d{1,20}$/.test(toSequence))
      throw new UsageError(`--to-sequence must be a whole number, not "${toSequence}"`);
    const sequence = BigInt(toSequence);
    const earliest = hasPredecessors ? 1n : BigInt(firstSequence);
    if (sequence >= earliest && (sequence <= BigInt(lastSequence) || sequence <= accepted)) return { uid, toSequence };
    throw outside(toSequence, firstSequence, lastSequence);
  }
  if (toTime === undefined) return { uid };
  const timeMs = Date.parse(toTime);
  if (!RFC_3339.test(toTime) || Number.isNaN(timeMs)) {
    throw new UsageError(`--to-time must be an RFC 3339 time with a time zone, such as ${lastTime}, not "${toTime}"`);
  }
  const earliestMs = hasPredecessors ? 0 : Date.parse(firstTime);
  if (timeMs >= earliestMs && timeMs <= Date.parse(lastTime)) return { uid, toTime };
  throw outside(toTime, firstTime, lastTime);
}
