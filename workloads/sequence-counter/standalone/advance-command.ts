import { randomUUID } from 'node:crypto';
import { alignUp } from '@sluice/contract';
import { CodedError, UsageError } from '@sluice/kit';
import { inCycle } from '../core/cycle.ts';
import { type CounterConfig, emptyRecord } from '../core/record.ts';
import type { EmbeddedStore } from '../embedded.ts';
import { counterErrors } from '../errors.ts';
import { hasFileLedger, openFileLedger } from '../ledger/file-ledger.ts';
import { LedgerConflict, type LedgerStore, readExisting } from '../ledger/ledger.ts';
import { openPostgresLedger, unusableDatabase } from '../ledger/postgres-ledger.ts';
import { parseCounters, parseTargets } from './counter-names.ts';
import { DataFolder } from './data-folder.ts';
import { DatabaseLocation } from './database-location.ts';
import type { Manifest } from './manifest.ts';
import { advance, furthest, type Numbers, noProgress, type Progress, progressOf } from './safety-stop.ts';
import { type MarkCopy, openStateDirectory } from './state-directory.ts';

export interface AdvanceOptions {
  readonly store: EmbeddedStore;
  /** The number after which each counter continues, as `name=number` pairs. */
  readonly targets: readonly string[];
  /** Whether to create a new ledger to replace one that was lost. */
  readonly newLedger: boolean;
  readonly manifest?: Manifest | undefined;
  readonly stateDir?: string | false;
}

/** Runs `sluice-counter advance`, and prints where each counter continues. */
export async function runAdvance(options: AdvanceOptions): Promise<void> {
  const { store, newLedger } = options;
  const given = parseTargets(options.targets);
  const counters = options.manifest?.counters ?? parseCounters(given.keys());
  if (counters.length === 0) throw new UsageError('advance needs <counter>=<number> for every counter');
  const targets = beforeNextStep(given, counters);
  if ('folder' in store && !newLedger && !hasFileLedger(store.folder)) {
    const message = `There is no ledger in ${store.folder}. Check the path, or add --new-ledger to recreate a lost ledger.`;
    throw new CodedError(counterErrors.ledgerUnreadable, message);
  }
  const copy = openStateDirectory(options.stateDir, process.env);
  const location = 'folder' in store ? new DataFolder(store.folder, copy) : new DatabaseLocation(store, copy);
  const isCreated = 'folder' in store ? !hasFileLedger(store.folder) : newLedger;
  const earlier = { epoch: 0n, highs: location.earlierMarks() };
  // A new ledger is created with the target numbers already applied, so that no running process can read it with the
  // counters at their start values.
  const families = counters.filter(({ series }) => series !== undefined).map(({ name }) => name);
  const defaultCounter = location.earlierDefaultCounter();
  const empty = { ...emptyRecord(counters, 0), ...(defaultCounter !== undefined && { defaultCounter }) };
  const initial = advance(empty, isCreated ? earlier : noProgress, targets, randomUUID(), families);
  const ledger =
    'folder' in store
      ? openFileLedger(store.folder, counters, initial)
      : await openPostgresLedger({ ...store, counters, initial });
  try {
    if (!isCreated) await advanceLedger(ledger, copy, earlier, targets, families);
    const { id, record } = await readExisting(ledger);
    copy.save(id, progressOf(record).highs, record.defaultCounter);
    location.remember(id);
  } catch (error) {
    throw error instanceof CodedError ? error : unusableDatabase(error as Error);
  } finally {
    await ledger.close();
  }
  for (const counter of counters) {
    if (counter.series !== undefined) {
      process.stdout.write(
        `Each series of ${counter.name} continues once it is set or confirmed with PUT /v1/series.\n`,
      );
      continue;
    }
    const next = (targets.get(counter.name) ?? 0n) + 1n;
    process.stdout.write(`Counter ${counter.name} continues at ${inCycle(next, counter).value}.\n`);
  }
}

/** Raises each target to just below the counter's next number, so that its last issued number is a valid target. */
function beforeNextStep(targets: Numbers, counters: readonly CounterConfig[]): Numbers {
  const raised = new Map(targets);
  for (const { name, start, step, series } of counters) {
    if (series !== undefined && targets.has(name)) {
      throw new UsageError(`${name} is a family. Omit it, and first raise its series with PUT /v1/series`);
    }
    // The mark of a family is never used, and stays at its start.
    const target = series === undefined ? targets.get(name) : start - 1n;
    if (target !== undefined) raised.set(name, alignUp(target + 1n, start, step) - 1n);
  }
  return raised;
}

/** Repeats the compare-and-swap while running processes change the ledger. */
async function advanceLedger(
  ledger: LedgerStore,
  copy: MarkCopy,
  earlier: Progress,
  targets: Numbers,
  families: readonly string[],
): Promise<void> {
  const snapshot = await readExisting(ledger);
  const known = furthest(earlier, { epoch: 0n, highs: copy.load(snapshot.id) });
  try {
    const record = advance(snapshot.record, known, targets, randomUUID(), families);
    await ledger.write(record, snapshot, new AbortController().signal);
  } catch (error) {
    if (!(error instanceof LedgerConflict)) throw error;
    await advanceLedger(ledger, copy, earlier, targets, families);
  }
}
