import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { allKinds } from '@sluice/api';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { breakingChanges, type Schema } from './crd-changes.ts';
import { PREVIOUS_RELEASE, workingTree } from './source-tree.ts';

/**
 * The deliberate changes since the previous release, as the test prints them. Each gives the reason why stored resources
 * stay valid, or the upgrade step. A release empties the table.
 */
const declared: Readonly<Record<string, string>> = {
  'OrderBook.spec: new rule': 'The consent to anonymous exposure exempts a stored resource that lacks it.',
  'SequenceCounter.spec: new rule': 'The consent to anonymous exposure exempts a stored resource that lacks it.',
  'OrderBook.spec.backup: new rule':
    'They apply to the new field initialVolumeSize, and to values of fenceTimeoutSeconds below its former minimum.',
  'FleetUpgrade.spec: new rule': 'They accept all that the earlier rules did, and the new field applications.',
  'AppDeployment.status.fleetRelease: x-kubernetes-preserve-unknown-fields': 'It accepts more.',
  ...Object.fromEntries(
    ['version', 'image', 'fleetUpgradeName', 'replaces', 'previous'].map((field) => [
      `AppDeployment.status.fleetRelease.${field}: removed`,
      'The object keeps unknown fields.',
    ]),
  ),
  'OrderBook.spec.version: default': 'Stored resources have the default of the release that created them.',
  'SequenceCounter.spec.version: default': 'Stored resources have the default of the release that created them.',
};

const schemaIn = (crd: string): Schema => parse(crd).spec.versions[0].schema.openAPIV3Schema;

test('the CRDs accept every resource of the previous release, except for the declared changes', () => {
  const cwd = workingTree.root;
  const changes = Object.values(allKinds).flatMap(({ resource: { kind, plural } }) => {
    const file = `crds/sluice.dev_${plural}.yaml`;
    const released = execFileSync('git', ['show', `${PREVIOUS_RELEASE}:${file}`], { cwd, encoding: 'utf8' });
    return breakingChanges(kind, schemaIn(released), schemaIn(readFileSync(join(cwd, file), 'utf8')));
  });
  expect(changes.sort()).toEqual(Object.keys(declared).sort());
});

test.for<[string, Schema, Schema]>([
  ['x.a: removed', { properties: { a: {} } }, {}],
  ['x.a: required', {}, { properties: { a: {} }, required: ['a'] }],
  ['x: type', { type: 'number' }, { type: 'integer' }],
  ['x: maximum', { maximum: 9 }, { maximum: 5 }],
  ['x[]: minLength', { items: {} }, { items: { minLength: 1 } }],
  ['x.*: pattern', { additionalProperties: {} }, { additionalProperties: { pattern: 'a' } }],
  ['x: enum', { enum: ['a', 'b'] }, { enum: ['a'] }],
  ['x: default', { default: 1 }, {}],
  ['x: new rule', {}, { 'x-kubernetes-validations': [{ rule: 'self > 1' }] }],
])('reports %s', ([change, before, after]) => {
  expect(breakingChanges('x', before, after)).toEqual([change]);
});

test.for<[string, Schema, Schema]>([
  ['a required field with a default', {}, { properties: { a: { default: 1 } }, required: ['a'] }],
  ['wider bounds', { minimum: 1, maximum: 5 }, { maximum: 9 }],
  ['a new enum value', { enum: ['a'] }, { enum: ['a', 'b'] }],
  ['a dropped pattern and rule', { pattern: 'a', 'x-kubernetes-validations': [{ rule: 'self > 1' }] }, {}],
])('accepts %s', ([, before, after]) => {
  expect(breakingChanges('x', before, after)).toEqual([]);
});
