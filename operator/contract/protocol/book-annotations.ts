import { ACCEPT_DATA_LOSS_KEY } from '../data-loss.ts';
import { bookRequestKeys } from '../order-book.ts';
import { type HistoryChoice, standbyKeys } from '../standby.ts';
import { type RestoreRequest, transitionKeys } from '../transition.ts';
import { codec, type FieldType, field } from './codec.ts';
import * as type from './field-types.ts';
import { isIdentifier, isTime, propertiesOf } from './json.ts';

// Annotations on an OrderBook and its pods. The key tables document the meaning of the fields without a comment.

const historyChoice: FieldType<HistoryChoice> = {
  decode(text) {
    const [action, uid, ...rest] = text.trim().split('/');
    const isAction = action === 'restore' || action === 'standby' || action === 'new';
    return isAction && isIdentifier(uid) && rest.length === 0 ? { action, uid } : undefined;
  },
  encode: ({ action, uid }) => `${action}/${uid}`,
};

/** What a user requests on the OrderBook. */
export const bookRequests = codec({
  hibernate: field(bookRequestKeys.hibernate, type.flag),
  wakeAtMs: field(bookRequestKeys.wake, type.timeInSeconds),
  promote: field(standbyKeys.promote, type.anyText),
  demote: field(transitionKeys.demote, type.anyText),
  restore: field(transitionKeys.restore, type.json(restoreRequestIn)),
  acceptDataLoss: field(ACCEPT_DATA_LOSS_KEY, type.anyText),
  /** Confirms that the volumes of a restored order book are complete. The value names the incident. */
  confirmRestore: field('sluice.dev/confirm-restore', type.anyText),
  /** Lets `spec.backup` leave a target that a standby has followed. The value names the history and that target. */
  abandonStandby: field('sluice.dev/abandon-standby', type.anyText),
  /** Forces a promotion although the primary is running or has not acknowledged the standby. The value is that of `promote`. */
  promoteUnconfirmed: field('sluice.dev/promote-unconfirmed', type.anyText),
  /** Removes the fence of a promoted order book that no longer exists. The value names the fence. */
  removeFence: field('sluice.dev/remove-fence', type.identifier),
  /** `restore/<uid>`, `standby/<uid>` or `new/<uid>`: what to do about the history that the Ready condition names. */
  earlierHistory: field('sluice.dev/earlier-history', historyChoice),
});

const presence: FieldType<true> = { decode: () => true, encode: () => '' };

/** What a user requests on a member's pod. */
export const podRequests = codec({
  reclone: field(bookRequestKeys.reclone, presence),
});

function restoreRequestIn(value: unknown): RestoreRequest | undefined {
  const { replaces, uid, toSequence, toTime, dryRun = false, force = false, ...unknownFields } = propertiesOf(value);
  const point = recoveryTargetIn(toSequence, toTime);
  if (typeof replaces !== 'string' || point === undefined || Object.keys(unknownFields).length > 0) return undefined;
  if (typeof dryRun !== 'boolean' || typeof force !== 'boolean') return undefined;
  const target = { ...point, ...(dryRun && { dryRun }), ...(force && { force }) };
  if (uid === undefined) return { replaces, ...target };
  return isIdentifier(uid) ? { replaces, uid, ...target } : undefined;
}

function recoveryTargetIn(
  toSequence: unknown,
  toTime: unknown,
): Pick<RestoreRequest, 'toSequence' | 'toTime'> | undefined {
  if (toTime === undefined) {
    const text = typeof toSequence === 'number' ? String(toSequence) : toSequence;
    return typeof text === 'string' && /^[1-9]\d{0,14}$/.test(text) ? { toSequence: text } : undefined;
  }
  const isValid = typeof toTime === 'string' && isTime(toTime.replace(/[+-]([01]\d|2[0-3]):[0-5]\d$/, 'Z'));
  return isValid && toSequence === undefined ? { toTime } : undefined;
}
