import { allKinds, conditionReasons } from '@sluice/api';
import { expect, test } from 'vitest';
import snapshot from './snapshot/conditions.json' with { type: 'json' };

// The API snapshot holds the reasons that were extracted from the controllers' source.

const sectionsOf = (kind: string) => conditionReasons.filter(({ kinds }) => kind === 'shared' || kinds.includes(kind));

test.for(Object.entries(allKinds))('every condition type of %s has one section', ([kind, { conditions }]) => {
  expect(
    sectionsOf(kind)
      .map(({ type }) => type)
      .sort(),
  ).toEqual(Object.keys(conditions).sort());
});

test.for(Object.entries(snapshot.reasons))('every reason of %s is documented', ([kind, reasons]) => {
  const documented = sectionsOf(kind).flatMap((section) => [
    ...section.reasons.map(([reason]) => reason),
    ...(section.note?.match(/\w+/g) ?? []),
  ]);
  expect(reasons.filter((reason) => !documented.includes(reason))).toEqual([]);
});

test('every documented reason exists', () => {
  const existing = Object.values(snapshot.reasons).flat();
  const documented = conditionReasons.flatMap(({ reasons }) => reasons.map(([reason]) => reason));
  expect(documented.filter((reason) => !existing.includes(reason))).toEqual([]);
});
