import { isDeepStrictEqual } from 'node:util';
import { type CounterDefinition, chooseDefaultCounter, cycleText, findRedefinition } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { inCycle } from '../core/cycle.ts';
import { alignedMark, type CounterConfig, type Definition, FORMAT_VERSION, type LedgerRecord } from '../core/record.ts';
import { counterErrors } from '../errors.ts';
import { LedgerConflict, type LedgerStore, readExisting } from '../ledger/ledger.ts';

// No API server compares the manifest of a standalone counter with its previous version, so the ledger records it.

/** How a process uses a ledger in a database. */
interface Usage {
  readonly requiresTokens?: boolean;
  /** Undefined without a manifest. */
  readonly isGapless?: boolean | undefined;
}

/**
 * Records `usage` and the definitions of `counters`, and resolves to the name of the default counter. Rejects with
 * SLUICE_DEFINITION_CHANGED if a change could repeat numbers or leave a gap in a `Gapless` ledger.
 */
export async function recordDefinitions(
  ledger: LedgerStore,
  counters: readonly CounterConfig[],
  newNonce: () => string,
  usage: Usage,
): Promise<string> {
  const snapshot = await readExisting(ledger);
  const { record } = snapshot;
  if (record.isGapless && usage.isGapless === undefined) {
    const message =
      'The ledger has Gapless ordering, and a start without a manifest would leave gaps in its numbers. Specify its --manifest, or create another ledger with --ledger-name and --new-ledger.';
    throw new CodedError(counterErrors.definitionChanged, message);
  }
  const definitions = updatedDefinitions(record, counters);
  const names = counters.map(({ name }) => name);
  const defined = record.definitions?.map(({ name }) => name) ?? [];
  const marked = record.nonce === '' ? undefined : [...record.marks.keys(), ...defined];
  const { defaultCounter = chooseDefaultCounter(names, marked) } = record;
  const updated = {
    ...record,
    defaultCounter,
    ...(definitions.length > 0 && { definitions }),
    ...(usage.requiresTokens && { hasRequiredTokens: true }),
    ...((usage.isGapless || record.isGapless) && { isGapless: usage.isGapless === true }),
  };
  // A stopped ledger accepts no change but an advance.
  if (record.formatVersion !== FORMAT_VERSION || isDeepStrictEqual(updated, record)) return defaultCounter;
  try {
    await ledger.write({ ...updated, definitions, nonce: newNonce() }, snapshot, new AbortController().signal);
    return defaultCounter;
  } catch (error) {
    if (!(error instanceof LedgerConflict)) throw error;
    return recordDefinitions(ledger, counters, newNonce, usage);
  }
}

/**
 * Returns the definitions to record. Those of removed counters are kept, because they can be added again. Throws
 * SLUICE_DEFINITION_CHANGED if a change could repeat numbers. This is a pure function.
 */
export function updatedDefinitions(record: LedgerRecord, counters: readonly CounterConfig[]): Definition[] {
  const definitions = new Map(record.definitions?.map((definition) => [definition.name, definition]));
  for (const counter of counters) {
    const earlier = definitions.get(counter.name);
    const problem = earlier && changeProblem(record, earlier, counter);
    if (problem !== undefined) {
      const message = `Counter ${counter.name} had ${problem}, and the new settings could repeat its numbers. Restore those settings with --manifest, or give the counter another name and format.`;
      throw new CodedError(counterErrors.definitionChanged, message);
    }
    const current = definitionOf(counter);
    if (current !== undefined) definitions.set(counter.name, current);
  }
  return [...definitions.values()];
}

/** Returns the first of `counters` for which another process has since recorded another cycle. */
export function findOutdated(
  { definitions = [] }: LedgerRecord,
  counters: readonly CounterConfig[],
): string | undefined {
  return counters.find((counter) => {
    const recorded = definitions.find(({ name }) => name === counter.name);
    return counter.cycle !== undefined && recorded !== undefined && !isDeepStrictEqual(recorded, definitionOf(counter));
  })?.name;
}

function definitionOf({ name, start, step, cycle, series }: CounterConfig): Definition | undefined {
  if (series !== undefined) return { name, parts: series.parts.map((part) => part.name) };
  if (cycle === undefined) return undefined;
  return { name, cycle: { start: String(start), step: String(step), min: String(cycle.min), max: String(cycle.max) } };
}

function changeProblem(record: LedgerRecord, earlier: Definition, counter: CounterConfig): string | undefined {
  const mayRewind = 'cycle' in earlier && movesBack(record, configOf(earlier), counter);
  return findRedefinition(comparable(earlier), comparable(definitionOf(counter)), mayRewind);
}

function comparable(definition: Definition | undefined): CounterDefinition {
  if (definition === undefined) return {};
  return 'parts' in definition ? definition : { cycle: cycleText(definition.cycle) };
}

function configOf({ name, cycle: { start, step, min, max } }: Extract<Definition, { cycle: object }>): CounterConfig {
  return { name, start: BigInt(start), step: BigInt(step), cycle: { min: BigInt(min), max: BigInt(max) } };
}

/** Whether the next number comes earlier with the settings `after`, in the order of cycles and then of values. */
function movesBack(record: LedgerRecord, before: CounterConfig, after: CounterConfig): boolean {
  // Without a cycle, clients receive the ledger's own numbers, which exceed every value that they have received.
  if (after.cycle === undefined) return false;
  const from = inCycle(nextNumber(record, before), before);
  if (from.cycle === 0n) return false;
  const to = inCycle(nextNumber(record, after), after);
  return to.cycle < from.cycle || (to.cycle === from.cycle && to.value < from.value);
}

function nextNumber(record: LedgerRecord, counter: CounterConfig): bigint {
  const { high, rest = high } = alignedMark(record, counter);
  return rest;
}
