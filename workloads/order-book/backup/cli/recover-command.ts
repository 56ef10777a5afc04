import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { ordinalOf } from '@sluice/contract';
import { UsageError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { selectHistory } from '../histories.ts';
import { archiveOf, type LocationFlags, targetOf } from '../location.ts';
import { requireNewest } from '../ownership/first-start.ts';
import { dataPaths, earlierRecovery, readReport, recover, requireStop } from '../recover.ts';

export interface RecoverFlags extends LocationFlags {
  pod: string;
  data: string;
  toSequence?: number;
  toTime?: string;
  replaces?: string;
  ignoredHistory?: string;
  requiresStop?: boolean;
  recoveryId?: string;
  result?: string;
}

const RFC_3339 = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

/** The `recover` command. Resolves to the text to print. */
export async function runRecover(flags: RecoverFlags): Promise<string> {
  const { pod, toSequence, toTime } = flags;
  const recoveryId = flags.recoveryId || undefined;
  const data = resolve(flags.data);
  // Only the first member restores the backup. The other members copy the data from it.
  const isFirst = ordinalOf(pod.slice(0, pod.lastIndexOf('-')), pod) === 0;
  // Without a recovery ID, there is no way to check whether an earlier restore produced the data on the volume, so any
  // existing data skips the restore.
  const isSkipped = recoveryId === undefined && dataPaths(data).some((path) => existsSync(path));
  if (!isFirst || isSkipped)
    return 'Skipping the restore: this pod is not the first member, or its volume already has data.';
  let result = recoveryId === undefined ? undefined : await earlierRecovery(data, recoveryId, Boolean(flags.replaces));
  const target = targetOf(flags);
  if (result === undefined) {
    const limit = { toSequence, toTimeMs: toTime === undefined ? undefined : parseTime(toTime) };
    const archive = archiveOf(
      target,
      flags,
      await selectHistory(target, { ...flags, uidSetting: 'spec.bootstrap.recovery.uid' }),
    );
    if (flags.ignoredHistory) await requireNewest(archive, flags.ignoredHistory);
    if (flags.requiresStop) await requireStop(archive, systemClock);
    const replaced = flags.replaces ? archiveOf(target, flags, flags.replaces) : undefined;
    result = await recover(archive, data, { ...limit, replaced }, recoveryId);
  }
  if (flags.result) await writeFile(flags.result, JSON.stringify(result));
  const report = await readReport(data);
  return `${report}Recovered the order book up to command ${result.sequence} from ${target.description}.`;
}

/** `Date.parse` alone would read a time without an offset as local time, and February 30 as a day in March. */
export function parseTime(text: string): number {
  const [, day] = RFC_3339.exec(text) ?? [];
  const timeMs = Date.parse(text);
  if (day !== undefined && !Number.isNaN(timeMs) && new Date(day).toISOString().startsWith(day)) return timeMs;
  throw new UsageError(`--to-time ${text} is not an RFC 3339 time such as 2026-12-24T09:30:00Z`);
}
