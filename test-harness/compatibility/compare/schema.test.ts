import { describe, expect, test } from 'vitest';
import type { Direction } from './breaking-change.ts';
import { compareSchemas, type Schema } from './schema.ts';

const text = { type: 'string' };
const object = (properties: Record<string, Schema>, rest: Schema = {}): Schema => ({
  type: 'object',
  properties,
  ...rest,
});
const problems = (direction: Direction, before: Schema, after: Schema): string[] =>
  compareSchemas('x', before, after, direction).map(({ item, problem }) => `${item}: ${problem}`);

describe('an input schema', () => {
  test.for<[string, Schema, Schema]>([
    ['x.a: was removed or renamed', object({ a: text }), object({})],
    ['x.a: is now required', object({ a: text }), object({ a: text }, { required: ['a'] })],
    ['x.a: is now required', object({}), object({ a: text }, { required: ['a'] })],
    ['x: changed type from "number" to "integer"', { type: 'number' }, { type: 'integer' }],
    ['x: changed maximum from 9 to 5', { maximum: 9 }, { maximum: 5 }],
    ['x: changed minLength from none to 1', {}, { minLength: 1 }],
    ['x: changed pattern from "a+" to "a"', { pattern: 'a+' }, { pattern: 'a' }],
    ['x: changed enum from none to ["a"]', {}, { enum: ['a'] }],
    ['x: no longer accepts "b"', { enum: ['a', 'b'] }, { enum: ['a'] }],
    ['x: changed default from 1 to 2', { default: 1 }, { default: 2 }],
    [
      'x: changed default from {"a":"1"} to {"a":"2"}',
      object({ a: text }, { default: { a: '1' } }),
      object({ a: text }, { default: { a: '2' } }),
    ],
    ['x: changed nullable from true to none', { nullable: true }, {}],
    ['x: changed x-kubernetes-list-type from none to "set"', {}, { 'x-kubernetes-list-type': 'set' }],
    ['x: has a new or changed CEL rule: self > 1', {}, { rules: ['self > 1'] }],
    ['x.*: is no longer allowed', object({}), object({}, { additionalProperties: false })],
    ['x[]: changed maxLength from none to 3', { items: text }, { items: { ...text, maxLength: 3 } }],
    ['x: changed type from "null" to "string"', { anyOf: [text, { type: 'null' }] }, text],
  ])('fails with %s', ([problem, before, after]) => {
    expect(problems('input', before, after)).toEqual([problem]);
  });

  test.for<[string, Schema, Schema]>([
    ['a new optional field', object({}), object({ a: text })],
    ['a new required field with a default', object({}), object({ a: { default: 'a' } }, { required: ['a'] })],
    ['a field that is no longer required', object({ a: text }, { required: ['a'] }), object({ a: text })],
    ['wider bounds', { minimum: 1, maximum: 5 }, { maximum: 9 }],
    ['a wider type', { type: 'integer' }, { type: ['number', 'null'] }],
    ['a new enum value', { enum: ['a'] }, { enum: ['a', 'b'] }],
    ['a new alternative', text, { anyOf: [{ type: 'null' }, text] }],
    ['a dropped pattern and CEL rule', { pattern: 'a', rules: ['self > 1'] }, {}],
    ['the default of a new field', object({}, { default: {} }), object({ a: text }, { default: { a: 'a' } })],
  ])('passes with %s', ([, before, after]) => {
    expect(problems('input', before, after)).toEqual([]);
  });

  test.for<[string, boolean]>([
    ['!has(self.old.added) || self.old.added > 1', true],
    ['!has(self.old) || !has(self.old.added) || self.old.added > 1', true],
    ['!has(self.old) || has(self.old.added)', false],
    ['!has(self.old.defaulted) || self.old.defaulted > 1', false],
    ['has(self.old) && !has(self.old.added) || false', false],
    ['!has(self.old.added) || true ? false : true', false],
  ])('the new CEL rule %s is compatible: %s', ([rule, isCompatible]) => {
    const after = object({ old: object({ added: {}, defaulted: { default: 1 } }) }, { rules: [rule] });
    expect(problems('input', object({ old: object({}) }), after)).toHaveLength(isCompatible ? 0 : 1);
  });
});

describe('an output schema', () => {
  test.for<[string, Schema, Schema]>([
    ['x.a: was removed or renamed', object({ a: text }, { required: ['a'] }), object({})],
    ['x.a: may now be absent', object({ a: text }, { required: ['a'] }), object({ a: text })],
    ['x[0]: changed type from "string" to "number"', { prefixItems: [text] }, { prefixItems: [{ type: 'number' }] }],
    ['x: lost the value "b"', { enum: ['a', 'b'] }, { enum: ['a'] }],
    ['x: can now be of type null', text, { anyOf: [text, { type: 'null' }] }],
  ])('fails with %s', ([problem, before, after]) => {
    expect(problems('output', before, after)).toEqual([problem]);
  });

  test.for<[string, Schema, Schema]>([
    ['a new required field', object({}), object({ a: text }, { required: ['a'] })],
    ['a new enum value', { enum: ['a'] }, { enum: ['a', 'b'] }],
    ['a tighter bound', { maximum: 9 }, { maximum: 5 }],
    ['a value that can no longer be null', { type: ['string', 'null'] }, text],
    ['an alternative that can no longer be null', { anyOf: [text, { type: 'null' }] }, text],
  ])('passes with %s', ([, before, after]) => {
    expect(problems('output', before, after)).toEqual([]);
  });
});
