import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { checkManifest, parseManifest } from './manifest.ts';

test('the sample with every field of the resource is accepted', () => {
  const sample = new URL('../../../config/samples/sequencecounter-all-fields.yaml', import.meta.url);
  expect(parseManifest(readFileSync(sample, 'utf8')).unused).toContain('replicas');
});

test.each([
  ['counters: []', 'counters is an unknown field'],
  ['{ kind: OrderBook, spec: {} }', 'kind must be SequenceCounter'],
  ['spec: { counters: [{ name: a, strat: 5 }] }', 'spec.counters[0].strat is an unknown field'],
  ['spec: { counters: [{ name: a, start: 9007199254740993 }] }', 'spec.counters[0].start must be <='],
  ['spec: { counters: [{ name: a, start: 001000 }] }', 'Write 1000 or 512'],
  ['spec: { counters: [{ name: a, start: 5k }] }', 'start must be an integer, but is "5k"'],
  ['spec: { auth: { jwt: } }', 'auth.jwt must be'],
  ['spec: { auth: { allowAnonymous: false } }', 'spec.auth.jwt is required'],
  ['spec: { counters: [{ name: A }] }', 'spec.counters[0].name must be lower-case letters'],
  ['spec: { counters: [{ name: a }, { name: a }] }', 'listed twice'],
  ['spec: { counters: [{ name: a, cycle: true }] }', 'cycle requires max'],
  ['spec: { counters: [{ name: a, start: 5, max: 4 }] }', 'start must be at most max'],
  ['spec: { ordering: Gapless, counters: [{ name: a, cycle: true, max: 4 }] }', 'no counter may cycle'],
  ['spec: { ordering: Gapless }', 'use --ledger instead of --data'],
  ['spec: { counters: [{ name: a, subjects: [b] }] }', 'require spec.auth.jwt'],
  ['spec: { tls: { secretName: a } }', 'requires --tls-cert'],
])('%s is refused', (text, message) => {
  expect(() => checkManifest(parseManifest(text), { fileLedger: true, auth: false, tls: false })).toThrow(message);
});

test('a shared ledger does not weaken the default ordering silently', () => {
  const has = { fileLedger: false, auth: false, tls: false };
  expect(() => checkManifest(parseManifest('spec: {}'), has)).toThrow('cannot provide ordering Strict');
});

test('a trailing document marker, `cycle: yes` and empty limits mean what they mean to kubectl', () => {
  expect(parseManifest('spec:\n  limits:\n  counters: [{ name: a, max: 9, cycle: yes }]\n---\n')).toEqual(
    parseManifest('spec: { counters: [{ name: a, max: 9, cycle: true }] }'),
  );
});

const withCounter = (fields: string) => parseManifest(`spec:\n  counters:\n    - { name: a, ${fields} }`);

test.each([
  ['start:5000', 'start:5000'],
  ['start=5000', 'start=5000'],
  ['start 5000', 'start 5000'],
  ['start: 10,000', '000'],
  ['max: 9, cycle', 'cycle'],
  ['format: { prefix: A,B }', 'B'],
])('a typo inside braces is refused with its line: %s', (fields, key) => {
  expect(() => withCounter(fields)).toThrow(`line 3: "${key}" is read as a field without a value`);
});

test.each(['subjects', 'max'])('an empty %s does not remove a restriction', (field) => {
  expect(() => withCounter(`${field}: `)).toThrow(`line 3: spec.counters[0].${field} must be given a value`);
});

test('an empty rate limit or tls does not remove a restriction', () => {
  expect(() => parseManifest('spec: { limits: { numbersPerSecondPerSubject: } }')).toThrow('must be given a value');
  expect(parseManifest('spec:\n  tls:').needsTls).toBe(true);
});

test('an empty field that has a default counts as absent', () => {
  expect(withCounter('start: , step: , cycle: , readers: , format: ')).toEqual(withCounter(''));
});

test.each([
  ['a Windows-1252 annotation', 'metadata: { annotations: { owner: M\ufffdller } }\nspec: {}'],
  ['an octal file mode', 'spec: { pod: { volumes: [{ secret: { defaultMode: 0440 } }] } }'],
  ['empty metadata and a stray key', 'metadata: { creationTimestamp: null, labels: { a:b } }\nspec: {}\nstatus:'],
])('a field that only a cluster uses may have %s', (_, text) => {
  expect(parseManifest(text).counters).toEqual(parseManifest('spec: {}').counters);
});
