import { findRollback, MAX_VALUE, REVISION_MARGIN, REVISION_MARK } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { CLOSED_FORMAT, type CounterMark, FORMAT_VERSION, type LedgerRecord, marksOf } from '../core/record.ts';
import { withWaitingFamilies } from '../core/series-recovery.ts';
import { highestMarks, larger } from '../core/value.ts';
import { counterErrors } from '../errors.ts';

/** A number for each counter name. */
export type Numbers = ReadonlyMap<string, bigint>;

/** The furthest state that a ledger is known to have reached. */
export interface Progress {
  readonly epoch: bigint;
  /** For each counter, the first number that was never reserved. */
  readonly highs: Numbers;
}

export const noProgress: Progress = { epoch: 0n, highs: new Map() };

/** The first number of a counter that `--counter` names. */
export const START = 1n;

/**
 * `advance` adds this to the ledger's epoch, so that the new epoch also exceeds any that were lost when the ledger was
 * restored from a backup.
 */
const EPOCH_MARGIN = 1_000_000n;
const STOP_PREFIX = 'stopped: ';

export function progressOf(record: LedgerRecord): Progress {
  return { epoch: record.epoch, highs: marksOf(record) };
}

export function furthest(a: Progress, b: Progress): Progress {
  return { epoch: larger(a.epoch, b.epoch), highs: highestMarks(a.highs, b.highs) };
}

/** Returns the reason why the ledger record was marked as stopped after a rollback, or undefined if it was not. */
export function stopReason({ formatVersion, holder }: LedgerRecord): string | undefined {
  return formatVersion === CLOSED_FORMAT && holder.startsWith(STOP_PREFIX)
    ? holder.slice(STOP_PREFIX.length)
    : undefined;
}

/** Whether a standalone counter may change the record. It may not if a migration closed it or a later release wrote it. */
function isChangeable(record: LedgerRecord): boolean {
  return record.successor === undefined && (record.formatVersion <= FORMAT_VERSION || stopReason(record) !== undefined);
}

/**
 * Returns a ledger record that is marked as stopped if `record` is behind `known`, and otherwise undefined. The stopped
 * record has the format version CLOSED_FORMAT, so no release reserves numbers from it. Its high-water marks are at
 * least those in `known`, so `advance` cannot continue below them.
 */
export function stopIfBehind(record: LedgerRecord, known: Progress, nonce: string): LedgerRecord | undefined {
  const counters = [...known.highs.keys()]
    .filter((name) => name !== REVISION_MARK)
    .map((name) => ({ name, start: START }));
  const reason = isChangeable(record) ? findRollback(progressOf(record), known, counters) : undefined;
  if (reason === undefined) return undefined;
  const { epoch, highs } = furthest(progressOf(record), known);
  const marks = new Map([...highs].map(([name, high]) => [name, { high }]));
  return { ...record, formatVersion: CLOSED_FORMAT, holder: STOP_PREFIX + reason, epoch, nonce, marks };
}

/**
 * Returns a ledger record that is not stopped and in which each counter continues after its number in `targets`. Throws
 * SLUICE_ADVANCE_REJECTED if `targets` omits a counter, or if a target is below a number that is reserved according to
 * `record` or `known`. The series of `families`, and of those that the record defines, wait for a confirmation.
 */
export function advance(
  record: LedgerRecord,
  known: Progress,
  targets: Numbers,
  nonce: string,
  families: readonly string[] = [],
): LedgerRecord {
  if (!isChangeable(record) || (record.holder !== '' && stopReason(record) === undefined)) {
    throw rejected('The ledger belongs to a SequenceCounter resource or to a later release. Advance it there.');
  }
  const { epoch, highs } = furthest(progressOf(record), known);
  const marks = new Map<string, CounterMark>();
  for (const [name, high] of highs) {
    if (name === REVISION_MARK) {
      marks.set(name, { high: high + REVISION_MARGIN });
      continue;
    }
    const target = targets.get(name);
    if (target === undefined) {
      throw rejected(`Counter ${name} is not listed. Add ${name}=<number> with a number of at least ${high - 1n}.`);
    }
    if (target < high - 1n) {
      throw rejected(
        `Counter ${name} cannot move back to ${target}, because numbers up to ${high - 1n} may be in use. Choose a larger number.`,
      );
    }
  }
  for (const [name, target] of targets) {
    if (target > MAX_VALUE) throw rejected(`${name}=${target} is too large. The largest number is ${MAX_VALUE}.`);
    marks.set(name, { high: target + 1n });
  }
  const advanced = { ...record, formatVersion: FORMAT_VERSION, holder: '', epoch: epoch + EPOCH_MARGIN, nonce, marks };
  const recorded = record.definitions?.filter((one) => 'parts' in one).map(({ name }) => name) ?? [];
  return withWaitingFamilies(advanced, [...new Set([...recorded, ...families])]);
}

function rejected(message: string): CodedError {
  return new CodedError(counterErrors.advanceRejected, message);
}
