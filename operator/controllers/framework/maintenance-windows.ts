import type { MaintenanceWindow } from '@sluice/api';
import { Temporal } from 'temporal-polyfill';
import type { Rejection } from './acceptance.ts';

/** The time from `startMs` up to, but not including, `endMs`, in milliseconds since the epoch. */
export interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

/** A `spec.maintenance` field. Undefined means that there is no restriction. */
export type Maintenance = { readonly windows: readonly MaintenanceWindow[] } | undefined;

export const DAY_MS = 86_400_000;
/** Windows repeat weekly, so two weeks contain every overlap even if one of the weeks has a daylight saving change. */
const HORIZON_DAYS = 15;
const WEEKDAYS = ['Thu', 'Fri', 'Sat', 'Sun', 'Mon', 'Tue', 'Wed'] as const;
const EPOCH = new Temporal.PlainDate(1970, 1, 1);

/** Caches `startOf`, because a FleetUpgrade evaluates the windows of thousands of resources in one reconcile. */
const starts = new Map<string, number>();
const MAX_CACHED_STARTS = 100_000;

/**
 * Returns the current or next period in which a window of each of `schedules` is open. Its start is never before `nowMs`.
 * Returns undefined if there is none within two weeks. A window with an unknown time zone never opens.
 */
export function nextOpenPeriod(schedules: readonly Maintenance[], nowMs: number): Period | undefined {
  let open: Period[] = [{ startMs: nowMs, endMs: Number.POSITIVE_INFINITY }];
  for (const schedule of schedules) {
    if (schedule === undefined) continue;
    const periods = schedule.windows.flatMap((window) => periodsOf(window, nowMs));
    open = open.flatMap((one) => overlaps(one, periods));
  }
  return open.toSorted((a, b) => a.startMs - b.startMs)[0];
}

function overlaps({ startMs, endMs }: Period, periods: readonly Period[]): Period[] {
  return periods
    .filter((one) => one.startMs < endMs && startMs < one.endMs)
    .map((one) => ({ startMs: Math.max(startMs, one.startMs), endMs: Math.min(endMs, one.endMs) }));
}

/** The duration is elapsed time, so a daylight saving change neither shortens nor lengthens a window. */
function periodsOf({ days, startTime, durationSeconds, timeZone }: MaintenanceWindow, nowMs: number): Period[] {
  if (!isTimeZone(timeZone)) return [];
  const today = Math.floor(nowMs / DAY_MS);
  const periods: Period[] = [];
  // A window that is still open started up to a day ago, and the local date can be a day behind the UTC date.
  for (let day = today - 2; day <= today + HORIZON_DAYS; day++) {
    if (days.length > 0 && !days.some((weekday) => weekday === WEEKDAYS[day % 7])) continue;
    const startMs = startOf(timeZone, day, startTime);
    periods.push({ startMs, endMs: startMs + durationSeconds * 1_000 });
  }
  return periods;
}

/** A time that a daylight saving change skips moves forward, and one that occurs twice means its first occurrence. */
function startOf(timeZone: string, day: number, plainTime: string): number {
  if (starts.size >= MAX_CACHED_STARTS) starts.clear();
  const compute = () => EPOCH.add({ days: day }).toZonedDateTime({ timeZone, plainTime }).epochMilliseconds;
  return starts.getOrInsertComputed(`${timeZone} ${day} ${plainTime}`, compute);
}

function isTimeZone(name: string): boolean {
  try {
    startOf(name, 0, '00:00');
    return true;
  } catch {
    return false;
  }
}

/** Rejects a maintenance window with an unknown time zone. */
export function timeZoneRejection(maintenance: Maintenance): Rejection | undefined {
  const unknown = maintenance?.windows.find(({ timeZone }) => !isTimeZone(timeZone));
  if (unknown === undefined) return undefined;
  const message = `spec.maintenance: "${unknown.timeZone}" is not a valid time zone. Use an IANA name such as "Europe/Amsterdam".`;
  return { reason: 'InvalidTimeZone', message };
}

/** Formats the start of a window for a message, such as `2026-12-27T02:00Z`. */
export function minuteText(ms: number): string {
  return new Date(ms).toISOString().replace(/:\d\d\.\d+Z$/, 'Z');
}
