import { allKinds, conditionReasons } from '@sluice/api';
import { expect, test } from 'vitest';
import { readProductSources } from '../imports/product-sources.ts';
import { root } from './blocks.ts';
import { findReasons } from './reasons.ts';

/** Besides the controllers, the runtime sets conditions when it adopts or quarantines an object. */
const SETS_CONDITIONS = /^operator\/(controllers\/|runtime\/controller\/|runtime\/watch\/quarantine)/;

const paths = readProductSources(root).map(({ path }) => path);
const reasons = findReasons(
  root,
  paths.filter((path) => SETS_CONDITIONS.test(path)),
);

/** The kind whose controller contains `file`, such as `OrderBook` for `operator/controllers/order-book/`. */
function kindOf(file: string): string {
  const folder = /\/operator\/controllers\/([^/]+)\//.exec(file)?.[1]?.replaceAll('-', '');
  return Object.keys(allKinds).find((kind) => kind.toLowerCase() === folder) ?? 'shared';
}

const sectionsOf = (kind: string) => conditionReasons.filter(({ kinds }) => kind === 'shared' || kinds.includes(kind));

test.for(Object.entries(allKinds))('every condition type of %s has one section', ([kind, { conditions }]) => {
  expect(
    sectionsOf(kind)
      .map(({ type }) => type)
      .sort(),
  ).toEqual(Object.keys(conditions).sort());
});

test.for([...Object.keys(allKinds), 'shared'])('every reason of %s is documented', (kind) => {
  const documented = sectionsOf(kind).flatMap((section) => [
    ...section.reasons.map(([reason]) => reason),
    ...(section.note?.match(/\w+/g) ?? []),
  ]);
  const found = reasons.filter(({ file }) => kindOf(file) === kind).map(({ name }) => name);
  expect(found.filter((reason) => !documented.includes(reason))).toEqual([]);
});

test('every documented reason exists', () => {
  const existing = reasons.map(({ name }) => name);
  const documented = conditionReasons.flatMap(({ reasons }) => reasons.map(([reason]) => reason));
  expect(documented.filter((reason) => !existing.includes(reason))).toEqual([]);
});
