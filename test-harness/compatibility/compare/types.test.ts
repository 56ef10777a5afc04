import { expect, test } from 'vitest';
import type { PackageTypes, Shape } from './type-shape.ts';
import { compareTypes } from './types.ts';

// `extract/compiler.integration.test.ts` has more cases, written as TypeScript source.

/** A package with one function, `run(settings: Settings): Result`. */
function library(settings: Record<string, Shape>, result: Record<string, Shape>): PackageTypes {
  const run = { parameters: [{ ref: 'Settings' }], required: 1, returns: { ref: 'Result' } };
  return {
    entryPoints: {
      library: {
        run: { value: { members: {}, calls: [run] } },
        Settings: { type: { ref: 'Settings' } },
        Result: { type: { ref: 'Result' } },
      },
    },
    definitions: { Settings: { members: settings }, Result: { members: result } },
  };
}

const before = library({ 'name?': 'string' }, { id: 'string' });

test('an optional property of a parameter type must stay optional', () => {
  expect(compareTypes(before, library({ name: 'string' }, { id: 'string' }))).toEqual([
    {
      item: 'type Settings.name',
      problem: 'is now required',
      remedy: 'Make it optional, because users supply values of this type.',
    },
  ]);
});

test('an optional property must not be removed', () => {
  expect(compareTypes(before, library({}, { id: 'string' }))).toMatchObject([{ item: 'type Settings.name' }]);
});

test('a property of a result must stay present', () => {
  const after = library({ 'name?': 'string' }, { 'id?': 'string' });
  expect(compareTypes(before, after)).toMatchObject([{ item: 'type Result.id', problem: 'may now be absent' }]);
});

test('a parameter type may gain an optional property, and a result a required one', () => {
  const after = library({ 'name?': 'string', 'limit?': 'number' }, { id: 'string', count: 'number' });
  expect(compareTypes(before, after)).toEqual([]);
});

test('a property of an exported parameter type must stay present for those who read it', () => {
  const changes = compareTypes(library({ name: 'string' }, { id: 'string' }), before);
  expect(changes).toMatchObject([{ item: 'type Settings.name', problem: 'may now be absent' }]);
});

test('a constant table must not gain a key', () => {
  const table = (members: Record<string, Shape>) => ({
    entryPoints: { library: { keys: { value: { members } } } },
    definitions: {},
  });
  expect(compareTypes(table({ id: '"a"' }), table({ id: '"a"', ca: '"b"' }))).toMatchObject([
    { item: 'export library keys.ca' },
  ]);
  expect(compareTypes(table({ id: 'string' }), table({ id: 'string', ca: 'string' }))).toEqual([]);
});
