import type { SequenceCounter } from '@sluice/api';
import { keepsSeriesNames, parseJson, propertiesOf } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import type { Rejection } from '../framework/acceptance.ts';

// The CRD rejects a change to a cycle or to the parts of a family, but not the same change in a recreated SequenceCounter.
// A retained ledger therefore records those settings.

/** On a retained ledger: a JSON object with the `parts` or the `cycle` of each counter that has either. */
const FIXED_SETTINGS_KEY = 'ledger.sluice.dev/fixed-settings';

type Counter = SequenceCounter['spec']['counters'][number];

/** Returns the annotation for the retained `ledger`. It keeps the entries of other counters, which can be added again. */
export function fixedSettingsAnnotation({ spec }: SequenceCounter, ledger: Lease): Record<string, string> {
  const settings = { ...recordedIn(ledger) };
  for (const counter of spec.counters) {
    if (counter.series !== undefined) settings[counter.name] = { parts: partsOf(counter) };
    else if (counter.cycle === true) settings[counter.name] = { cycle: cycleOf(counter), max: counter.max };
  }
  return Object.keys(settings).length === 0 ? {} : { [FIXED_SETTINGS_KEY]: JSON.stringify(settings) };
}

/** Rejects a spec that could repeat the numbers of the retained `ledger`, whose high-water marks are `highs`. */
export function fixedSettingsRejection(
  { spec }: SequenceCounter,
  ledger: Lease,
  highs: ReadonlyMap<string, bigint> | undefined,
): Rejection | undefined {
  const recorded = recordedIn(ledger);
  for (const counter of spec.counters) {
    const earlier = changedSettings(counter, propertiesOf(recorded[counter.name]), highs?.get(counter.name));
    if (earlier === undefined) continue;
    const message = `Counter ${counter.name} had ${earlier} in the retained ledger, and the new settings could repeat its numbers. Delete this SequenceCounter, and apply it with those settings, or with another name and format for that counter.`;
    return { reason: 'DefinitionChanged', message };
  }
  return undefined;
}

/** Describes the recorded settings if `counter` must not replace them. A counter that stops cycling continues above them. */
function changedSettings(
  counter: Counter,
  { parts, cycle, max }: Record<string, unknown>,
  high: bigint | undefined,
): string | undefined {
  if (Array.isArray(parts))
    return keepsSeriesNames(parts, partsOf(counter)) ? undefined : `the series parts ${parts.join(', ')}`;
  const mayHaveWrapped = high === undefined || Number(high) > Number(max);
  const isChanged = typeof cycle === 'string' && counter.cycle === true && cycle !== cycleOf(counter);
  return isChanged && mayHaveWrapped ? `a cycle with ${cycle}` : undefined;
}

function partsOf({ series }: Counter): string[] {
  return series?.parts.map(({ name }) => name) ?? [];
}

function cycleOf({ start, step, min = start, max }: Counter): string {
  return `start ${start}, step ${step}, min ${min} and max ${max}`;
}

function recordedIn({ metadata }: Lease): Record<string, unknown> {
  return propertiesOf(parseJson(metadata.annotations?.[FIXED_SETTINGS_KEY]));
}
