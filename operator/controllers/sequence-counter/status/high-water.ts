import type { SequenceCounterStatus } from '@sluice/api';
import { alignUp, hasHolder, MAX_VALUE } from '@sluice/contract';
import type { Model } from '../assess.ts';
import type { LedgerContent } from '../ledger/marks.ts';

/** The status fields that mirror the ledger. */
const fields = ['holder', 'epoch', 'highWater', 'remaining', 'counters'] as const;
export type NumbersStatus = Pick<SequenceCounterStatus, (typeof fields)[number]>;

/** High-water marks change with every reservation, so they are updated periodically, and the other fields at once. */
export function numbersStatus(model: Model): { readonly status: NumbersStatus; readonly moved: boolean } {
  const { counter, trusted, highWaterDueInMs } = model;
  const previous: NumbersStatus = counter.status ?? {};
  if (trusted === undefined) {
    // Keep the previous values, because the status records what has been reserved.
    const entries = fields.filter((field) => field in previous).map((field) => [field, previous[field]]);
    return { status: Object.fromEntries(entries), moved: false };
  }
  const now = numbersOf(model, trusted.content);
  const kept = withHighWaterOf(now, previous);
  return { status: highWaterDueInMs <= 0 ? now : kept, moved: JSON.stringify(now) !== JSON.stringify(kept) };
}

function numbersOf({ counter, defaultCounter }: Model, ledger: LedgerContent): NumbersStatus {
  const { counters, ordering } = counter.spec;
  const held = hasHolder(ordering) && ledger.holder !== '';
  const shared = { ...(held && { holder: ledger.holder }), epoch: String(ledger.epoch) };
  const entries = counters.map(({ name, start, step, max, cycle }) => {
    const last = max === undefined || cycle ? MAX_VALUE : BigInt(max);
    const high = alignUp(ledger.highs.get(name) ?? 0n, BigInt(start), BigInt(step));
    const left = high > last ? 0n : (last - high) / BigInt(step) + 1n;
    // The mark passes `max` when the last numbers are returned to the ledger and reserved again.
    const reserved = high - BigInt(step) < last ? high - BigInt(step) : last;
    const highWater = high > BigInt(start) ? reserved : 0n;
    return { name, ...shared, highWater: String(highWater), remaining: String(left), ledgerUID: ledger.uid };
  });
  const first = entries.find(({ name }) => name === defaultCounter) ?? entries[0];
  return {
    ...shared,
    ...(first !== undefined && { highWater: first.highWater, remaining: first.remaining }),
    counters: entries.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

/** Returns `next` with the high-water marks of `previous`. */
function withHighWaterOf(next: NumbersStatus, previous: NumbersStatus): NumbersStatus {
  const before = new Map((previous.counters ?? []).map((entry) => [entry.name, entry]));
  if (previous.highWater === undefined || previous.remaining === undefined) return next;
  return {
    ...next,
    highWater: previous.highWater,
    remaining: previous.remaining,
    counters: (next.counters ?? []).map((entry) => {
      const { highWater, remaining } = before.get(entry.name) ?? entry;
      return { ...entry, highWater, remaining };
    }),
  };
}
