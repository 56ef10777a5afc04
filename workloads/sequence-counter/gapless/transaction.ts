import { MAX_VALUE, type NumberFormat } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { textOf } from '../core/number-text.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import type { Grant } from '../core/value.ts';
import { counterErrors, rejections } from '../errors.ts';
import { Draft } from './draft.ts';
import {
  ANONYMOUS,
  type Changes,
  type NumberEntry,
  type Operation,
  type Settle,
  type Take,
  type TransactionState,
  type UpdateSeries,
} from './register.ts';
import { formatOfSeries, type SeriesKey, type SeriesState, seriesId } from './series.ts';
import { findOtherReadings, type Reading } from './text-readings.ts';

/** What each kind of operation returns. */
export interface Results {
  readonly take: Grant;
  readonly settle: NumberEntry;
  readonly update: SeriesState;
}

export interface Applied {
  /** One result for each operation. They are valid only after `changes` are written. */
  readonly results: readonly (Results[Operation['kind']] | CodedError)[];
  readonly changes: Changes | undefined;
}

interface Context {
  readonly draft: Draft;
  readonly record: LedgerRecord;
  readonly now: Date;
  readonly counter: CounterConfig;
}

/**
 * Applies the operations of one transaction in order. Each number is recorded with its request and its response in the
 * write that reserves it, so a retry receives the same response. A rejected operation changes nothing. This is a pure
 * function.
 */
export function applyOperations(
  state: TransactionState & { readonly record: LedgerRecord },
  counters: readonly CounterConfig[],
  operations: readonly Operation[],
): Applied {
  const record = state.storesResponses ? withEarlierFormats(state.record, counters) : state.record;
  const draft = new Draft(record, state);
  const results = operations.map((operation) => {
    const counter = counters.find(({ name }) => name === operation.counter);
    if (counter === undefined) throw new Error(`Counter ${operation.counter} is not configured.`);
    const context = { draft, record, now: state.now, counter };
    if (operation.kind === 'take') return take(context, operation);
    return operation.kind === 'settle' ? settle(context, operation) : updateSeries(context, operation);
  });
  const recordOnly = record === state.record ? undefined : { record, inserted: [], updated: [], series: new Map() };
  return { results, changes: draft.changes() ?? recordOnly };
}

/** Records the formats once, so that a later change does not affect the numbers that were stored without their text. */
function withEarlierFormats(record: LedgerRecord, counters: readonly CounterConfig[]): LedgerRecord {
  if (record.earlierFormats !== undefined) return record;
  const earlierFormats: Record<string, NumberFormat> = {};
  for (const counter of counters) {
    const format = formatOfSeries(counter, undefined);
    if (format !== undefined) earlierFormats[counter.name] = format;
  }
  return { ...record, earlierFormats };
}

function take(context: Context, request: Take): Grant | CodedError {
  const { draft, counter } = context;
  const { subject, key, count } = request;
  const earlier = draft.entriesOf(subject, key);
  if (earlier.length > 0) return isSameRequest(earlier, request) ? grantOf(context, earlier) : keyReused();

  // A request that was sent before authentication was enabled belongs to the first subject that retries it.
  const anonymous = draft.entriesOf(ANONYMOUS, key);
  if (isSameRequest(anonymous, request) && anonymous.every(({ state }) => state === 'Open')) {
    for (const entry of anonymous) draft.setEntry({ ...entry, subject });
    return grantOf(context, anonymous);
  }

  const { step, max = MAX_VALUE } = counter;
  const { next, isRetired } = draft.seriesState(counter, request);
  if (isRetired) {
    const message = `Series ${seriesId(request)} is retired. Use another series, or have an administrator resume this one.`;
    return new CodedError(counterErrors.seriesRetired, message);
  }
  if (draft.isWaiting(request)) return rejections.unconfirmed(counter.name);
  const last = next + BigInt(count - 1) * step;
  if (last > max) return rejections.exhausted(seriesId(request));
  const entries = Array.from({ length: count }, (_, part) => ({
    ...newEntry(context, request, next + BigInt(part) * step),
    subject,
    key,
    part,
  }));
  for (const entry of entries) {
    const conflict = textConflict(context, entry);
    if (conflict !== undefined) return conflict;
  }
  for (const entry of entries) draft.setEntry(entry);
  draft.setSeriesState(request, { next: last + step, isRetired });
  return grantOf(context, entries);
}

/** Returns an error if another series of the family has issued the text of `entry`. */
function textConflict({ draft, counter }: Context, { series, response }: NumberEntry): CodedError | undefined {
  const text = response?.text;
  if (series === undefined || text === undefined || counter.format === undefined) return undefined;
  const parts = counter.series?.parts.map(({ name }) => name) ?? [];
  const readings = findOtherReadings(text, series, parts, counter.format);
  const isIssued = ({ series: other, number }: Reading): boolean =>
    hasPassed(counter, draft.seriesState(counter, { counter: counter.name, series: other }).next, number);
  if (readings?.some(isIssued) === false) return undefined;
  const problem = readings === undefined ? 'fits too many other series' : 'was already issued by another series';
  const message = `The text ${text} of series ${series} ${problem}. Use another series name, or a format that separates the parts and the number with characters that the parts do not contain.`;
  return new CodedError(counterErrors.textTaken, message);
}

function isSameRequest(entries: readonly NumberEntry[], { counter, series, count }: Take): boolean {
  return entries.length === count && entries[0]?.counter === counter && entries[0].series === series;
}

function newEntry(
  { counter, record, now }: Context,
  { series }: SeriesKey,
  number: bigint,
): Omit<NumberEntry, 'subject' | 'key'> {
  const format = formatOfSeries(counter, series);
  const response = { text: format && textOf(number, format), step: counter.step, epoch: record.epoch };
  return { counter: counter.name, series, number, state: 'Open', note: '', takenAt: now, part: 0, response };
}

/** Builds the response to a request from its stored numbers alone, so that every retry gets the same one. */
function grantOf(context: Context, entries: readonly NumberEntry[]): Grant {
  const [first, second] = entries;
  if (first === undefined) throw new Error('A request must have at least one number.');
  const { counter, record } = context;
  const step = first.response?.step ?? (second === undefined ? counter.step : second.number - first.number);
  const texts = entries.flatMap(
    ({ number, response }) => (response ? response.text : earlierText(context, number)) ?? [],
  );
  return {
    ranges: [{ first: first.number, count: entries.length }],
    epoch: first.response?.epoch ?? record.epoch,
    stored: { step, texts: texts.length > 0 ? texts : undefined },
  };
}

function earlierText({ counter, record: { earlierFormats } }: Context, number: bigint): string | undefined {
  const format = earlierFormats ? new Map(Object.entries(earlierFormats)).get(counter.name) : counter.format;
  return format && textOf(number, format);
}

function settle(context: Context, settlement: Settle): NumberEntry | CodedError {
  const { draft } = context;
  const { subject, isAdministrator, number, state, note } = settlement;
  const entry = draft.entry(settlement, number) ?? unrecordedEntry(context, settlement);
  if (entry instanceof CodedError) return entry;
  if (!isAdministrator && entry.subject !== subject && entry.subject !== ANONYMOUS) {
    return new CodedError(counterErrors.unknownNumber);
  }
  if (entry.state === state) return entry;
  if (entry.state !== 'Open') {
    const message = `Number ${number} is already marked as ${entry.state}, and its state cannot be changed.`;
    return new CodedError(counterErrors.numberSettled, message);
  }
  const settled = { ...entry, state, note };
  draft.setEntry(settled);
  return settled;
}

/**
 * Returns a new entry for a number that the series has passed without a record of it: one that was lost in a failover,
 * skipped by an administrator, or issued under another ordering.
 */
function unrecordedEntry(context: Context, settlement: Settle): NumberEntry | CodedError {
  const { draft, counter } = context;
  const { subject, number } = settlement;
  const { next } = draft.seriesState(counter, settlement);
  if (!hasPassed(counter, next, number)) return new CodedError(counterErrors.unknownNumber);
  // The substitute contains a space, so no client can send it as a key.
  const key = settlement.key ?? `${seriesId(settlement)} ${number}`;
  if (draft.entriesOf(subject, key).length > 0) return keyReused();
  return { ...newEntry(context, settlement, number), subject, key };
}

function updateSeries({ draft, counter }: Context, update: UpdateSeries): SeriesState | CodedError {
  const before = draft.seriesState(counter, update);
  const { next = before.next, isRetired = before.isRetired } = update;
  if (next < before.next) {
    const message = `The next number of series ${seriesId(update)} is ${before.next}. It cannot be lowered to ${next}, because the numbers in between may be in use.`;
    return new CodedError(counterErrors.nextRejected, message);
  }
  if (next !== before.next && !isInSequence(counter, before.next, next)) {
    const { step, max = MAX_VALUE } = counter;
    const message = `${next} is not a number of series ${seriesId(update)}, which counts from ${before.next} to ${max} in steps of ${step}.`;
    return new CodedError(counterErrors.nextRejected, message);
  }
  if (confirms(update)) draft.confirm(update);
  if (next !== before.next || isRetired !== before.isRetired) draft.setSeriesState(update, { next, isRetired });
  return { next, isRetired };
}

/** Whether the operation states that the next number of its series is unused. */
export function confirms(operation: Operation): boolean {
  return operation.kind === 'update' && (operation.next !== undefined || operation.isConfirmed === true);
}

/** Whether a series whose next number is `next` has issued or skipped `number`. */
function hasPassed(counter: CounterConfig, next: bigint, number: bigint): boolean {
  // A series that is still below `start` began before it was raised.
  return number < next && (number >= counter.start || next < counter.start) && isInSequence(counter, next, number);
}

function isInSequence({ step, max = MAX_VALUE }: CounterConfig, next: bigint, number: bigint): boolean {
  return number <= max && (number - next) % step === 0n;
}

function keyReused(): CodedError {
  const message =
    'This Idempotency-Key was already used with a different counter, series or count. Use a new key for each new request.';
  return new CodedError(counterErrors.keyReused, message);
}
