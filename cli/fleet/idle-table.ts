import { type Cell, formatTable, singleLine } from '@sluice/kit/terminal-text';
import { formatAge, formatDuration } from '../plugin/duration.ts';
import { formatReference } from '../plugin/references.ts';
import type { IdleReport } from './idle-report.ts';
import type { Reservation } from './reservations.ts';

const HEADER = ['NAMESPACE', 'RESOURCE', 'IDLE', 'LAST ACTIVITY', 'CPU', 'MEMORY', 'STORAGE'];

/** Formats a summary, followed by a table with totals if any of the `count` resources is idle. */
export function idleTable({ items, total, unknown }: IdleReport, count: number, forMs: number, nowMs: number): string {
  const reasons = [...Map.groupBy(unknown, ({ reason }) => reason)].map(([reason, all]) => `${all.length} ${reason}`);
  const others = unknown.length === 0 ? '' : `, ${unknown.length} unknown (${singleLine(reasons.join(', '))})`;
  const summary = `${items.length} of ${count} resources idle for ${formatDuration(forMs)} or more${others}`;
  if (items.length === 0) return summary;
  const rows = items.map((item) => [
    item.namespace,
    formatReference(item.kind, item.name),
    `${formatAge(item.idleSince, nowMs)}${item.hibernated ? ' (hibernated)' : ''}`,
    item.lastActivityTime ?? 'none observed',
    ...amounts(item),
  ]);
  return `${summary}\n\n${formatTable(HEADER, [...rows, ['TOTAL', '', '', '', ...amounts(total)]])}`;
}

function amounts({ cpuMillicores, memoryBytes, storageBytes }: Reservation): Cell[] {
  return [cpuMillicores && `${cpuMillicores}m`, formatBytes(memoryBytes), formatBytes(storageBytes)];
}

function formatBytes(bytes: number | undefined): Cell {
  if (bytes === undefined || bytes === 0) return bytes;
  return bytes < 2 ** 30 ? `${Math.ceil(bytes / 2 ** 20)}Mi` : `${Number((bytes / 2 ** 30).toFixed(1))}Gi`;
}
