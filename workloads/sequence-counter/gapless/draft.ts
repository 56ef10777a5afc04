import { REVISION_MARK } from '@sluice/contract';
import { alignedMark, type CounterConfig, type CounterMark, type LedgerRecord } from '../core/record.ts';
import { isWaiting, withConfirmations } from '../core/series-recovery.ts';
import type { Changes, NumberEntry, TransactionState } from './register.ts';
import { type SeriesKey, type SeriesState, seriesId } from './series.ts';

/** The state of a transaction together with the changes that its operations have made so far. */
export class Draft {
  private record: LedgerRecord;
  private readonly storedSeries: ReadonlyMap<string, SeriesState>;
  private readonly marks: Map<string, CounterMark>;
  private readonly retired: Set<string>;
  private readonly series = new Map<string, SeriesState>();
  private readonly byNumber = new Map<string, NumberEntry>();
  /** For each subject and idempotency key, the keys of its numbers in `byNumber`. */
  private readonly byRequest = new Map<string, Set<string>>();
  private readonly stored: ReadonlySet<string>;
  private readonly written = new Set<string>();
  private readonly assumedNew = new Set<string>();
  private hasChanges = false;

  constructor(record: LedgerRecord, { entries, series }: TransactionState) {
    this.record = record;
    this.storedSeries = series;
    this.marks = new Map(record.marks);
    this.retired = new Set(record.retired);
    for (const entry of entries) this.index(entry);
    this.stored = new Set(this.byNumber.keys());
  }

  /** A counter keeps its state in the ledger record, and a series of a family in its own row. */
  seriesState(counter: CounterConfig, key: SeriesKey): SeriesState {
    const { name, start } = counter;
    if (key.series === undefined) {
      const { high, rest = high } = alignedMark({ ...this.record, marks: this.marks }, counter);
      return { next: rest, isRetired: this.retired.has(name) };
    }
    const id = seriesId(key);
    if (!this.storedSeries.has(id)) this.assumedNew.add(id);
    return this.series.get(id) ?? this.storedSeries.get(id) ?? { next: start, isRetired: false };
  }

  isWaiting(key: SeriesKey): boolean {
    return isWaiting(this.record, key.counter, seriesId(key));
  }

  confirm(key: SeriesKey): void {
    if (!this.isWaiting(key)) return;
    this.hasChanges = true;
    this.record = withConfirmations(this.record, [seriesId(key)]);
  }

  setSeriesState(key: SeriesKey, state: SeriesState): void {
    this.hasChanges = true;
    if (key.series !== undefined) {
      this.series.set(seriesId(key), state);
      return;
    }
    const { counter } = key;
    // A high-water mark never decreases, so numbers that a former holder returned are used up below it.
    const high = this.marks.get(counter)?.high ?? 0n;
    this.marks.set(counter, state.next < high ? { high, rest: state.next } : { high: state.next });
    if (state.isRetired) this.retired.add(counter);
    else this.retired.delete(counter);
  }

  entry(key: SeriesKey, number: bigint): NumberEntry | undefined {
    return this.byNumber.get(numberId(key, number));
  }

  /** Returns the numbers of a request, in ascending order. */
  entriesOf(subject: string, key: string): NumberEntry[] {
    const ids = [...(this.byRequest.get(requestId(subject, key)) ?? [])];
    return ids.flatMap((id) => this.byNumber.get(id) ?? []).filter((entry) => entry.subject === subject);
  }

  setEntry(entry: NumberEntry): void {
    this.hasChanges = true;
    this.written.add(this.index(entry));
  }

  /** Returns the changes, with the next revision, or undefined if there are none. */
  changes(): Changes | undefined {
    if (!this.hasChanges) return undefined;
    const revision = (this.marks.get(REVISION_MARK)?.high ?? 0n) + 1n;
    const marks = new Map(this.marks).set(REVISION_MARK, { high: revision });
    const inserted: NumberEntry[] = [];
    const updated: NumberEntry[] = [];
    for (const [id, entry] of this.byNumber) {
      if (this.written.has(id)) (this.stored.has(id) ? updated : inserted).push(entry);
    }
    const record = { ...this.record, marks, retired: [...this.retired] };
    return { record, inserted, updated, series: this.series, assumedNew: this.assumedNew };
  }

  private index(entry: NumberEntry): string {
    const id = numberId(entry, entry.number);
    const request = requestId(entry.subject, entry.key);
    this.byNumber.set(id, entry);
    this.byRequest.set(request, (this.byRequest.get(request) ?? new Set<string>()).add(id));
    return id;
  }
}

function numberId(key: SeriesKey, number: bigint): string {
  return `${seriesId(key)} ${number}`;
}

/** An idempotency key contains no line break. */
function requestId(subject: string, key: string): string {
  return `${key}\n${subject}`;
}
