import type { SequenceCounter } from '@sluice/api';
import { cycleText, findRedefinition, type Marks, originKeys, parseJson, propertiesOf } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import type { Rejection } from '../../framework/acceptance.ts';
import { initialDefault } from './default-counter.ts';
import { placementOf } from './location.ts';

// The CRD compares a spec only with the previous one, so it misses a counter or a SequenceCounter that is removed and
// added again. The ledger therefore records the settings whose change could repeat numbers. All functions here are pure.

/** What the annotation records about one counter. Its values are unchecked. */
interface FixedSettings {
  /** The counter serves requests without a name. */
  readonly isDefault?: unknown;
  readonly parts?: unknown;
  /** The ledger was migrated out of the database that has the series of this family. */
  readonly isLeftBehind?: unknown;
  readonly cycle?: unknown;
  readonly max?: unknown;
}

type Counter = SequenceCounter['spec']['counters'][number];

/** Returns the annotation for `ledger`. It keeps the entries of removed counters, which can be added again. */
export function fixedSettingsAnnotation(counter: SequenceCounter, ledger: Lease | undefined): Record<string, string> {
  const settings = recordedFor(counter, ledger);
  const isBinding = isRecordedBy(counter, ledger);
  const { counters } = counter.spec;
  for (const entry of counters) {
    const earlier = settings.get(entry.name) ?? {};
    // A spec that contradicts the record is rejected.
    if (isBinding && changedSettings(entry, earlier) !== undefined) continue;
    const { isDefault } = earlier;
    if (entry.series !== undefined) settings.set(entry.name, { isDefault, parts: partsOf(entry) });
    else if (entry.cycle === true) settings.set(entry.name, { isDefault, cycle: cycleOf(entry), max: entry.max });
  }
  const { isLeaving } = placementOf(counter, ledger);
  for (const name of isLeaving ? familiesOf(counter, ledger) : []) {
    if (!counters.some((entry) => entry.name === name))
      settings.set(name, { ...settings.get(name), isLeftBehind: true });
  }
  const defaultCounter = defaultCounterOf(counter, ledger);
  const { isDefault: _earlier, ...others } = settings.get(defaultCounter) ?? {};
  settings.set(defaultCounter, { isDefault: true, ...others });
  return { [originKeys.fixedSettings]: JSON.stringify(Object.fromEntries(settings)) };
}

/** Returns the counter that serves requests without a name. It is chosen once, and may have left the spec since. */
export function defaultCounterOf(counter: SequenceCounter, ledger: Lease | undefined): string {
  return recordedDefault(recordedFor(counter, ledger)) ?? initialDefault(counter, ledger, isBoundTo(counter, ledger));
}

/** Returns the names of all families that the ledger has or had. */
export function familiesOf(counter: SequenceCounter, ledger: Lease | undefined): string[] {
  const recorded = [...recordedFor(counter, ledger)]
    .filter(([, { parts }]) => parts !== undefined)
    .map(([name]) => name);
  const specified = counter.spec.counters.filter(({ series }) => series !== undefined).map(({ name }) => name);
  return [...new Set([...recorded, ...specified])];
}

/** Whether `counter` has kept the record in its ledger up to date. The previous release writes it only at deletion. */
export function isRecordedBy(counter: SequenceCounter, ledger: Lease | undefined): boolean {
  return isBoundTo(counter, ledger) && recordedDefault(recordedFor(counter, ledger)) !== undefined;
}

/** Rejects a spec that could repeat the numbers of `ledger`, whose high-water marks are `highs`. */
export function fixedSettingsRejection(counter: SequenceCounter, ledger: Lease, highs?: Marks): Rejection | undefined {
  const recorded = recordedFor(counter, ledger);
  for (const entry of counter.spec.counters) {
    const earlier = changedSettings(entry, recorded.get(entry.name) ?? {}, highs?.get(entry.name));
    if (earlier === undefined) continue;
    const remedy =
      recorded.get(entry.name)?.isLeftBehind === true
        ? 'Give it another name and format.'
        : 'Give it another name and format, or delete this SequenceCounter and apply it with those settings.';
    const message = `Counter ${entry.name} had ${earlier}, and the new settings could repeat its numbers. ${remedy}`;
    return { reason: 'DefinitionChanged', message };
  }
  return undefined;
}

/** Describes the recorded settings if `counter` must not replace them. Without `high`, a cycle may have wrapped. */
function changedSettings(counter: Counter, settings: FixedSettings, high?: bigint): string | undefined {
  const { parts, isLeftBehind, cycle, max } = settings;
  if (isLeftBehind === true) return 'series that stayed in the database from which the ledger was migrated';
  const earlier = {
    parts: Array.isArray(parts) ? parts : undefined,
    cycle: typeof cycle === 'string' ? cycle : undefined,
  };
  const current = { parts: partsOf(counter), cycle: counter.cycle === true ? cycleOf(counter) : undefined };
  return findRedefinition(earlier, current, high === undefined || Number(high) > Number(max));
}

function partsOf({ series }: Counter): string[] {
  return series?.parts.map(({ name }) => name) ?? [];
}

function cycleOf({ start, step, min = start, max }: Counter): string {
  return cycleText({ start, step, min, max });
}

function isBoundTo({ metadata }: SequenceCounter, ledger: Lease | undefined): boolean {
  return ledger !== undefined && ledger.metadata.annotations?.[originKeys.counterUid] === metadata.uid;
}

function recordedDefault(settings: ReadonlyMap<string, FixedSettings>): string | undefined {
  return [...settings].find(([, { isDefault }]) => isDefault === true)?.[0];
}

/** The SequenceCounter has a copy of the annotation, for the case that its ledger is lost. */
function recordedFor(counter: SequenceCounter, ledger: Lease | undefined): Map<string, FixedSettings> {
  const recorded = propertiesOf(parseJson((ledger ?? counter).metadata.annotations?.[originKeys.fixedSettings]));
  return new Map(Object.entries(recorded).map(([name, settings]) => [name, propertiesOf(settings)]));
}
