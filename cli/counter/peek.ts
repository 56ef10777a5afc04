import { MAX_VALUE } from '@sluice/contract';
import { formatTable } from '@sluice/kit/terminal-text';
import { currentCondition } from '../plugin/readiness.ts';
import type { View } from '../plugin/view.ts';
import { highWaterOf, type LiveCounter } from './high-water.ts';

/** Numbers are strings, because JSON numbers lose precision above 2^53. */
export function peekView(live: LiveCounter): View {
  const { counter } = live;
  const store = counter.status?.store;
  // The positions of a family's series are in its database, which only the replicas can read.
  const items = counter.spec.counters
    .filter(({ series }) => series === undefined)
    .map((entry) => {
      const { name, start, step, max, cycle } = entry;
      const highWater = highWaterOf(live, entry);
      const last = max === undefined || cycle ? MAX_VALUE : BigInt(max);
      const remaining = (last - (highWater ?? BigInt(start - step))) / BigInt(step);
      return { name, highWater: highWater?.toString(), remaining: String(remaining > 0n ? remaining : 0n) };
    });
  const rows = items.map(({ name, highWater, remaining }) => [name, highWater, remaining, store]);
  const table = formatTable(['COUNTER', 'HIGH-WATER', 'REMAINING', 'STORE'], rows);
  const regressed = currentCondition(counter, 'LedgerRegressed')?.status === 'True';
  const note = regressed ? '\n\nThe ledger has regressed, so higher numbers may have been issued.' : '';
  const families = counter.spec.counters.filter(({ series }) => series !== undefined).map(({ name }) => name);
  const omitted = families.length === 0 ? '' : `\n\nGET /v1/series lists the series of ${families.join(', ')}.`;
  return { data: { items, store, regressed }, text: table + omitted + note };
}
