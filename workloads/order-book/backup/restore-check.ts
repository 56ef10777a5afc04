import type { RestoreCheck, RestoreCheckResult } from '@sluice/contract';
import { errors, hasCode } from '../errors.ts';
import type { Archive } from './archive.ts';
import { checkShape } from './check-shape.ts';
import { selectTimeline } from './histories.ts';
import { resultOf } from './recover.ts';
import { restore } from './restore.ts';
import { previewRestoreInPlace } from './restore-in-place.ts';
import { problemOf } from './service/lease-report.ts';

/** Returns the operator's request in the backup Lease, unless it has a final result. */
export function pendingCheck(
  check: RestoreCheck | undefined,
  result: RestoreCheckResult | undefined,
): RestoreCheck | undefined {
  return result?.id === check?.id && result?.isFinal ? undefined : check;
}

/**
 * Restores the requested state in memory, and compares it with the spec. A recovery target that cannot be restored is
 * refused for good, because a restore must not start by surprise later. Without a target, the request is for the newest
 * state of another site, which may simply not have been archived yet.
 */
export async function checkRestore(own: Archive, check: RestoreCheck): Promise<RestoreCheckResult> {
  const { id, folder, toSequence, toTime, shape } = check;
  const isInPlace = (toSequence ?? toTime) !== undefined;
  const limit = {
    toSequence: toSequence === undefined ? undefined : Number(toSequence),
    toTimeMs: toTime === undefined ? undefined : Date.parse(toTime),
  };
  try {
    const archive = await selectTimeline(own.other(folder), limit);
    const { restored, warnings } = isInPlace
      ? await previewRestoreInPlace(archive, limit, own)
      : { restored: await restore(archive), warnings: [] };
    const { exchange } = restored;
    if (shape !== undefined) checkShape(exchange, shape);
    const canceledOrders = shape?.assets !== undefined && !exchange.ledger.isOn ? exchange.orders.open : 0;
    return { id, restored: resultOf(archive, restored), folder: archive.path, warnings, canceledOrders, isFinal: true };
  } catch (error) {
    return { id, problem: problemOf(error as Error), isFinal: isInPlace && !hasCode(error, errors.backupUnavailable) };
  }
}
