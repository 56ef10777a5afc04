import { expect, test } from 'vitest';
import { kinds, type TSchema, UNBUILT, type Unbuilt, unbuiltFields } from './index.ts';

test('unbuiltFields reports nothing, because every field is implemented', () => {
  expect(unbuiltFields('AppDeployment', { strategy: { type: 'Canary' } })).toEqual([]);
});

test('a schema walker written for release a1a18c6 compiles and finds no unbuilt field', () => {
  function marks(schema: TSchema): (Unbuilt | undefined)[] {
    return [schema[UNBUILT], ...Object.values<TSchema>(schema.properties ?? {}).flatMap(marks)];
  }
  expect(UNBUILT).toBe('x-sluice-unbuilt');
  const found = Object.values(kinds).flatMap(({ spec }) => marks(spec));
  expect(new Set(found)).toEqual(new Set([undefined]));
});
