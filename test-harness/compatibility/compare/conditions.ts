import { type BreakingChange, missingFrom } from './breaking-change.ts';

/** Condition types or reasons, keyed by resource kind. */
export type NamesByKind = Readonly<Record<string, readonly string[]>>;

/** The key that is used instead of a resource kind for reasons set by code that all controllers share. */
export const SHARED = 'shared';

export interface Conditions {
  readonly types: NamesByKind;
  readonly reasons: NamesByKind;
  readonly eventReasons: NamesByKind;
}

export function compareConditions(before: Conditions, after: Conditions): BreakingChange[] {
  return [
    ...compareNames('condition type', before.types, after.types),
    ...compareNames('condition reason', before.reasons, after.reasons),
    ...compareNames('event reason', before.eventReasons, after.eventReasons),
  ];
}

/**
 * Reports removed names. A name that only moved between one controller and the shared code does not count as removed.
 */
function compareNames(noun: string, before: NamesByKind, after: NamesByKind): BreakingChange[] {
  return Object.entries(before).flatMap(([kind, names]) => {
    const current = kind === SHARED ? Object.values(after).flat() : [...(after[kind] ?? []), ...(after[SHARED] ?? [])];
    return missingFrom(names, current).map((name) => ({
      item: `${noun} ${name} (${kind})`,
      problem: 'was removed or renamed',
      remedy: 'Restore it, because alerts and scripts match on it. The message can be reworded freely.',
    }));
  });
}
