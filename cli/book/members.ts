import type { OrderBook } from '@sluice/api';
import { formatTable } from '@sluice/kit/terminal-text';
import { currentCondition } from '../plugin/readiness.ts';
import type { View } from '../plugin/view.ts';

const HEADER = ['NAME', 'ROLE', 'READY', 'VOTER', 'SEQUENCE', 'LAG', 'DISK', 'VERSION', 'NODE', 'ZONE'];

export function membersView(book: OrderBook): View {
  const items = book.status?.members ?? [];
  const rows = items.map(({ name, role, ready, votes, sequence, lag, diskUsed, version, node, zone }) => {
    const disk = diskUsed === undefined ? undefined : `${diskUsed}%`;
    return [name, role, String(ready), votes?.toString(), sequence, lag, disk, version, node, zone];
  });
  const none = `OrderBook ${book.metadata.name} has no running members. ${currentCondition(book, 'Ready')?.message ?? ''}`;
  return { data: { items }, text: items.length > 0 ? formatTable(HEADER, rows) : none.trimEnd() };
}
