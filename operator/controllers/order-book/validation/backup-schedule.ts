import type { OrderBook } from '@sluice/api';
import { Cron } from 'croner';
import type { Rejection } from '../../framework/acceptance.ts';

/** Rejects a schedule that never fires. The CRD validates only its syntax. */
export function scheduleRejection({ spec: { backup } }: OrderBook): Rejection | undefined {
  if (backup === undefined || fires(backup.schedule)) return undefined;
  const message = `spec.backup.schedule "${backup.schedule}" never fires. Use five cron fields, such as "0 * * * *" for every hour.`;
  return { reason: 'InvalidSchedule', message };
}

/** The last schedule that fires. Most order books share a schedule, and parsing it costs a tenth of a plan. */
let firingSchedule: string | undefined;

function fires(schedule: string): boolean {
  if (schedule === firingSchedule) return true;
  try {
    if (new Cron(schedule, { timezone: 'UTC', paused: true }).nextRun(new Date(0)) === null) return false;
  } catch {
    return false;
  }
  firingSchedule = schedule;
  return true;
}
