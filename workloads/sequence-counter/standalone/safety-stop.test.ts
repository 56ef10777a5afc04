import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { emptyRecord, type LedgerRecord } from '../core/record.ts';
import { newMemory, regression } from '../core/regression-check.ts';
import { LedgerConflict, type LedgerStore } from '../ledger/ledger.ts';
import { recordingLog } from '../testing/recording-log.ts';
import { parseTargets } from './counter-names.ts';
import { GuardedLedger } from './guarded-ledger.ts';
import { advance, noProgress, progressOf, stopIfBehind, stopReason } from './safety-stop.ts';
import { openStateDirectory } from './state-directory.ts';

const { signal } = new AbortController();
const recordWith = (highs: Record<string, bigint>, epoch = 3n): LedgerRecord => ({
  ...emptyRecord([], 0),
  epoch,
  marks: new Map(Object.entries(highs).map(([name, high]) => [name, { high }])),
});
const known = progressOf(recordWith({ a: 501n, b: 11n }));
const stopped = stopIfBehind(recordWith({ a: 101n, b: 21n }), known, 'n') ?? expect.unreachable();

describe('the safety stop', () => {
  test('keeps the highest marks, and no allocator reserves from it', () => {
    expect(progressOf(stopped)).toEqual(progressOf(recordWith({ a: 501n, b: 21n })));
    expect(regression({ record: stopped, version: '', id: '' }, newMemory(), undefined, [])).toBeDefined();
  });

  test.for([
    ['a missing counter', recordWith({ a: 501n }), 'counter b was rolled back from 10 to 0'],
    ['a lower epoch', recordWith({ a: 501n, b: 11n }, 2n), 'epoch was rolled back from 3 to 2'],
  ] as const)('is caused by %s', ([, record, reason]) => {
    expect(stopReason(stopIfBehind(record, known, 'n') ?? record)).toContain(reason);
  });

  test('is rewritten only by a process that knows higher marks', () => {
    expect(stopIfBehind(stopped, known, 'n')).toBeUndefined();
    expect(stopIfBehind(stopped, progressOf(recordWith({ a: 900n })), 'n')?.marks.get('a')).toEqual({ high: 900n });
  });

  test.for([{ formatVersion: 3 }, { formatVersion: 2, successor: 'Lease uid' }])(
    'and advance leave %o alone',
    (fields) => {
      const record = { ...recordWith({ a: 1n }), ...fields };
      expect(stopIfBehind(record, known, 'n')).toBeUndefined();
      expect(() => advance(record, noProgress, parseTargets(['a=5']), 'n')).toThrow('Advance it there');
    },
  );
});

describe('advance', () => {
  test('clears the stop, discards returned numbers and exceeds lost epochs', () => {
    const record = { ...stopped, marks: new Map([['a', { high: 501n, rest: 7n }]]) };
    const advanced = advance(record, noProgress, parseTargets(['a=500,b=30', 'c=0']), 'n');
    expect(advanced).toEqual({ ...recordWith({ a: 501n, b: 31n, c: 1n }, 1_000_003n), nonce: 'n' });
    expect(stopIfBehind(advanced, { ...known, epoch: 40n }, 'n')).toBeUndefined();
  });

  test.for([
    ['a=499,b=20', 'numbers up to 500 may be in use'],
    ['a=500', 'Counter b is not listed'],
    ['a=9223372036854775808,b=20', 'too large'],
    ['a=600,a=700', 'listed twice'],
    ['a=1e6', 'must be a counter name and a whole number'],
    ['600', 'must be a counter name and a whole number'],
  ] as const)('rejects %s', ([targets, message]) => {
    expect(() => advance(stopped, noProgress, parseTargets([targets]), 'n')).toThrow(message);
  });

  test('does not go below the state directory, even if no process has stopped the ledger', () => {
    expect(() => advance(recordWith({ a: 101n }), known, parseTargets(['a=200,b=20']), 'n')).toThrow('up to 500');
  });
});

test('a process stops even if it cannot record the stop, and records it when it can', async () => {
  let record = recordWith({ a: 501n });
  const failures = [new LedgerConflict(), new Error('read-only')];
  const store: LedgerStore = {
    read: async () => ({ record, version: '1', id: 'id' }),
    write: async (written) => {
      if (failures.length > 0) throw failures.shift();
      record = written;
      return '2';
    },
    close: async () => undefined,
  };
  const [log, lines] = recordingLog();
  const ledger = new GuardedLedger({ store, log, copy: openStateDirectory(false, {}), newNonce: () => 'n' });
  await ledger.read(signal);
  record = recordWith({ a: 101n });
  expect(stopReason((await ledger.read(signal))?.record ?? record)).toContain('from 500 to 100');
  expect([stopReason(record), lines.length]).toEqual([undefined, 1]);
  await ledger.close();
  expect(stopReason(record)).toContain('from 500 to 100');
});

describe('the state directory', () => {
  function directory(): string {
    const path = mkdtempSync(join(tmpdir(), 'sluice-state-'));
    onTestFinished(() => rmSync(path, { recursive: true }));
    return path;
  }

  test('keeps the highest marks of all processes, for each ledger', () => {
    const path = directory();
    const open = () => openStateDirectory(undefined, { XDG_STATE_HOME: path });
    open().save('one', parseTargets(['a=1000,b=5']));
    open().save('one', parseTargets(['a=999,b=10']));
    expect([open().load('one'), open().load('two')]).toEqual([parseTargets(['a=1000,b=10']), new Map()]);
  });

  test('is in the user profile on Windows, which does not set HOME', () => {
    const home = directory();
    openStateDirectory(undefined, { USERPROFILE: home }).save('one', parseTargets(['a=5']));
    expect(openStateDirectory(undefined, { HOME: home }).load('one')).toEqual(parseTargets(['a=5']));
  });

  test('must be usable, also without a flag', () => {
    const file = join(directory(), 'file');
    writeFileSync(file, '');
    const unusable = expect.objectContaining({ code: 'SLUICE_STATE_UNUSABLE' });
    expect(() => openStateDirectory(file, {})).toThrow(unusable);
    expect(() => openStateDirectory(undefined, { HOME: file })).toThrow(unusable);
  });
});
