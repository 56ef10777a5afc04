import type { RestoreCheck, RestoreCheckResult } from '@sluice/contract';
import { errors, hasCode } from '../errors.ts';
import type { Archive } from './archive.ts';
import { resultOf } from './recover.ts';
import { restore } from './restore.ts';
import { problemOf } from './service/lease-report.ts';

/** Returns the operator's request in the backup Lease, unless it has a final result. */
export function pendingCheck(
  check: RestoreCheck | undefined,
  result: RestoreCheckResult | undefined,
): RestoreCheck | undefined {
  return result?.id === check?.id && result?.isFinal ? undefined : check;
}

/**
 * Restores the requested state in memory. A recovery target that cannot be restored is refused for good, because a
 * restore must not start by surprise later. The newest state of another site may simply not have been archived yet.
 */
export async function checkRestore(
  own: Archive,
  { id, folder, toSequence, toTime }: RestoreCheck,
): Promise<RestoreCheckResult> {
  const archive = own.other(folder);
  const limit = {
    toSequence: toSequence === undefined ? undefined : Number(toSequence),
    toTimeMs: toTime === undefined ? undefined : Date.parse(toTime),
  };
  try {
    return { id, restored: resultOf(archive, await restore(archive, limit)), isFinal: true };
  } catch (error) {
    const isFinal = (toSequence ?? toTime) !== undefined && !hasCode(error, errors.backupUnavailable);
    return { id, problem: problemOf(error as Error), isFinal };
  }
}
