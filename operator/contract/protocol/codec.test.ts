import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Codec } from './codec.ts';
import * as protocol from './index.ts';

const { isPatchApplied, leaderReport, memberReport, patchAnnotations } = protocol;
const codecs = Object.entries(protocol).filter(([, value]) => 'fields' in value) as unknown as [
  string,
  Codec<Record<string, unknown>>,
][];

const time = fc
  .date({ min: new Date(0), max: new Date('9999-01-01'), noInvalidDate: true })
  .map((date) => date.toISOString().replace(/\.\d+/, ''));
const number = fc.oneof(fc.nat(120), fc.bigInt(-1n, 10n ** 21n)).map(String);
const word = fc.constantFrom(
  '',
  'true',
  'false',
  'ok',
  'spot-0.a',
  'ns/spot/u',
  'restore/u',
  '2026-02-30T00:00:00Z',
  '\ud800',
  '1e3',
  ' 1',
);
const composite = fc
  .tuple(fc.oneof(number, word), fc.constantFrom('/', ':', ','), fc.oneof(number, word))
  .map((parts) => parts.join(''));

/** A valid value for every JSON field at once, in which some properties are then replaced or removed. */
const problem = { code: 'C', message: 'M' };
const document = time.chain((at) => {
  const result = { uid: 'u', sequence: 7, time: at };
  return fc.constantFrom<Record<string, unknown>>(
    { recoveryId: 'r', position: result, problem },
    { id: 't', restored: result, problem, isFinal: true },
    { id: 't', folder: 'ns/spot/u', toTime: at },
    { symbols: [{ name: 'A', tickSize: '1', lotSize: '1' }], assets: [] },
    { uid: 'u', timeline: 2 },
    { folder: 'ns/spot/u', sequence: 7 },
    { type: 'EarlierHistory', folder: 'ns/spot/u', lastTime: at },
    { replaces: 'u', uid: 'v', toSequence: 7 },
    { fromSequence: 1, fromTime: at, toSequence: 7, toTime: at, gaps: 0 },
    { folders: ['ns/spot/u'], unfenced: [], requests: [], successor: { folder: 'ns/spot/v', sequence: 7 } },
    { name: 's', sequence: 7, takenAt: at, bytes: 9, verified: true, requests: [] },
  );
});
const junk = fc.constantFrom<unknown>(undefined, null, -1, 0.5, '', [], [null], { toString: null });
const json = fc.tuple(document, fc.nat(12), junk, fc.boolean()).map(([valid, index, replacement, isList]) => {
  const value = Object.fromEntries(
    Object.entries(valid).map(([key, one], at) => [key, at === index ? replacement : one]),
  );
  return JSON.stringify(isList ? [value, null] : value);
});
const text = fc.oneof(number, word, composite, time, json, fc.json(), fc.string({ unit: 'binary' }));

describe.each(codecs)('%s', (_, codec) => {
  it('reads any text without an error, and reads back what it writes', async () => {
    const decoded = new Set<string>();
    const keys = Object.values(codec.fields).map(({ key }) => key);
    const property = fc.property(text, (given) => {
      const values = codec.decode(Object.fromEntries(keys.map((key) => [key, given])));
      const defined = Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined));
      expect(codec.decode(codec.write(defined))).toEqual(defined);
      for (const name of Object.keys(defined)) decoded.add(name);
    });
    await fc.assert(property, { numRuns: 3_000 });
    // Every field has to have met a valid text, or its round trip was not tested.
    expect([...decoded].toSorted()).toEqual(Object.keys(codec.fields).toSorted());
  });

  it('has a separate key for each field', () => {
    const keys = Object.values(codec.fields).map(({ key }) => key);
    expect(new Set(keys).size).toBe(keys.length);
  });
});

it.each([
  ['sequence', '-1'],
  ['sequence', '1'.repeat(21)],
  ['diskUsed', '101'],
  ['timeline', '0'],
  ['timeline', '1000000'],
  ['version', '\ud800'],
  ['activeAtMs', 'March 4'],
  ['isVolumeFull', 'false'],
  ['found', 'spot-0/'],
  ['voterIds', 'spot-0.a'],
  ['standby', 'null'],
] as const)('a malformed %s is present but undefined: %j', (name, given) => {
  const lease = { metadata: { annotations: { [leaderReport.keyOf(name)]: given } } };
  expect(leaderReport.read(lease)[name]).toBeUndefined();
  expect(leaderReport.has(lease, name)).toBe(true);
});

it('parses the same annotations once, unless they are changed in place', () => {
  const lease = { metadata: { annotations: leaderReport.write({ sequence: 1n }) } };
  expect(leaderReport.read(lease)).toBe(leaderReport.read(lease));
  Object.assign(lease.metadata.annotations, leaderReport.write({ sequence: 2n, epoch: 3n }));
  expect(leaderReport.read(lease)).toEqual({ sequence: 2n, epoch: 3n });
  expect(leaderReport.read(undefined)).toEqual({});
});

it('a patch removes the fields that it names as undefined, and keeps the others', () => {
  const before = { other: 'kept', ...leaderReport.write({ epoch: 1n, isVolumeFull: true }) };
  const patch = leaderReport.patch({ sequence: 2n, isVolumeFull: undefined });
  const after = patchAnnotations(before, patch);
  expect(after).toStrictEqual({ other: 'kept', ...leaderReport.write({ epoch: 1n, sequence: 2n }) });
  expect(isPatchApplied(before, patch)).toBe(false);
  expect(isPatchApplied(after, patch)).toBe(true);
});

it('the stable content omits only volatile fields', () => {
  const contentOf = (annotations: Record<string, string>) => memberReport.stableContent({ metadata: { annotations } });
  expect(contentOf(memberReport.write({ sequence: 1n, fsyncMs: 2, fingerprints: 'f' }))).toEqual(contentOf({}));
  expect(contentOf(memberReport.write({ paused: undefined }))).not.toEqual(contentOf({}));
});
