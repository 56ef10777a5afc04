import { REVISION_MARK } from '@sluice/contract';
import { expect, test } from 'vitest';
import type { CounterConfig, CounterMark } from '../core/record.ts';
import { firstOf, takeRequest as take } from '../testing/register-calls.ts';
import type { NumberEntry, Operation, Settle } from './register.ts';
import { applyOperations } from './transaction.ts';

const format = { prefix: '2026-', padding: 4, encoding: 'Decimal' } as const;
const invoices: CounterConfig = { name: 'default', start: 1n, step: 1n, max: 10n, format };
const tens: CounterConfig = { name: 'tens', start: 100n, step: 10n };

/** Applies the operations to a ledger with the mark `mark` and the stored numbers `entries`. */
function apply(
  mark: CounterMark,
  operations: Operation[],
  entries: readonly NumberEntry[] = [],
  counter = invoices,
  epoch = 3n,
) {
  const marks = new Map([['default', mark]]);
  const record = { formatVersion: 1, epoch, holder: '', leaseMs: 0, nonce: 'n', marks, earlierFormats: {} };
  const state = { record, origin: '', now: new Date(0), storesResponses: true, entries, series: new Map() };
  const { results, changes } = applyOperations(state, [counter, tens], operations);
  return {
    results,
    firsts: results.map(firstOf),
    changes,
    marks: changes?.record.marks,
    rows: changes?.inserted ?? [],
  };
}

const settle = (number: bigint, fields: Partial<Settle> = {}): Settle => {
  return {
    kind: 'settle',
    counter: 'default',
    subject: '',
    isAdministrator: false,
    number,
    state: 'Void',
    note: '',
    ...fields,
  };
};

test('numbers are consecutive, using the step of each counter', () => {
  const requests = [take('a', { count: 2 }), take('b'), take('c', { counter: 'tens', count: 3 }), take('d')];
  const { firsts, marks, rows } = apply({ high: 5n }, requests);
  expect(firsts).toEqual([5n, 7n, 100n, 8n]);
  expect(rows.map(({ number }) => number)).toEqual([5n, 6n, 7n, 100n, 110n, 120n, 8n]);
  expect(Object.fromEntries(marks ?? [])).toEqual({
    default: { high: 9n },
    tens: { high: 130n },
    [REVISION_MARK]: { high: 1n },
  });
});

test('a retried request gets its original numbers and consumes no new ones', () => {
  const { rows: stored } = apply({ high: 4n }, [take('a')]);
  const { firsts, rows } = apply({ high: 5n }, [take('a'), take('b'), take('b')], stored);
  expect(firsts).toEqual([4n, 5n, 5n]);
  expect(rows).toHaveLength(1);
  expect(apply({ high: 5n }, [take('a')], stored).changes).toBeUndefined();
});

test.each<[string, CounterConfig]>([
  ['the prefix', { ...invoices, format: { ...format, prefix: '2027-' } }],
  ['the step', { ...invoices, step: 2n }],
  ['a removed format', { name: 'default', start: 1n, step: 1n }],
])('a retry returns the original response after a change of %s and epoch', (_, changed) => {
  const request = take('a', { count: 3 });
  const { results, rows } = apply({ high: 1n }, [request]);
  const texts = ['2026-0001', '2026-0002', '2026-0003'];
  expect(results).toEqual([{ ranges: [{ first: 1n, count: 3 }], epoch: 3n, stored: { step: 1n, texts } }]);
  expect(apply({ high: 4n }, [request], rows, changed, 1_004n).results).toEqual(results);
});

test('an idempotency key is scoped to its caller and cannot be reused for a different request', () => {
  const shop = { subject: 'shop' };
  const { rows } = apply({ high: 4n }, [take('a', shop)]);
  const others = [
    take('a', { subject: 'other' }),
    take('a', { ...shop, count: 2 }),
    take('a', { ...shop, counter: 'tens' }),
  ];
  expect(apply({ high: 5n }, others, rows).firsts).toEqual([5n, 'SLUICE_KEY_REUSED', 'SLUICE_KEY_REUSED']);
});

test('a request for more numbers than remain consumes none, and a smaller request succeeds', () => {
  const { firsts, marks } = apply({ high: 9n }, [take('a', { count: 3 }), take('b', { count: 2 })]);
  expect(firsts).toEqual(['SLUICE_COUNTER_EXHAUSTED', 9n]);
  expect(marks?.get('default')).toEqual({ high: 11n });
});

test('the numbers that a former holder returned come first, and the high-water mark does not decrease', () => {
  expect(apply({ high: 6n, rest: 3n }, [take('a')]).marks?.get('default')).toEqual({ high: 6n, rest: 4n });
  const { firsts, marks } = apply({ high: 6n, rest: 3n }, [take('a', { count: 2 }), take('b', { count: 2 })]);
  expect([firsts, marks?.get('default')]).toEqual([[3n, 5n], { high: 7n }]);
});

test.each([
  [900n, 1n, 900n],
  [7n, 100n, 507n],
])('a ledger at 501 continues with start %s and step %s at %s', (start, step, first) => {
  expect(apply({ high: 501n }, [take('a')], [], { name: 'default', start, step }).firsts).toEqual([first]);
});

test('after JWT is enabled, a subject can settle an open number, and the first retry of its key gets it', () => {
  const { rows } = apply({ high: 1n }, [take('a'), take('b'), take('c')]);
  const operations = [
    settle(2n, { subject: 'shop' }),
    take('a', { subject: 'shop' }),
    take('a', { subject: 'other' }),
    // A settled number is not given to a later client that happens to choose the same key.
    take('b', { subject: 'other' }),
  ];
  const { results, firsts, changes } = apply({ high: 4n }, operations, rows);
  expect(results[0]).toMatchObject({ number: 2n, state: 'Void' });
  expect(firsts.slice(1)).toEqual([1n, 4n, 5n]);
  expect(changes?.updated).toMatchObject([
    { number: 1n, subject: 'shop' },
    { number: 2n, state: 'Void' },
  ]);
});

test('a lost number can be recorded with its key, but not one that the counter has yet to issue', () => {
  const operations = [
    settle(5n, { state: 'Used', key: 'lost' }),
    take('lost'),
    settle(4n, { key: 'lost' }),
    settle(6n),
    settle(0n),
  ];
  const { firsts, rows } = apply({ high: 6n }, operations);
  expect(firsts.slice(1)).toEqual([5n, 'SLUICE_KEY_REUSED', 'SLUICE_UNKNOWN_NUMBER', 'SLUICE_UNKNOWN_NUMBER']);
  expect(rows).toMatchObject([{ number: 5n, state: 'Used', response: { text: '2026-0005' } }]);
});

test('only its subject or an administrator can settle a number, and only once', () => {
  const { rows } = apply({ high: 1n }, [take('a', { subject: 'shop' })]);
  const operations = [
    settle(1n, { subject: 'other' }),
    settle(1n, { subject: 'admin', isAdministrator: true, note: 'first' }),
    settle(1n, { subject: 'shop', note: 'second' }),
    settle(1n, { subject: 'shop', state: 'Used' }),
  ];
  const { results, marks } = apply({ high: 2n }, operations, rows);
  const voided = { state: 'Void', note: 'first' };
  expect(results).toMatchObject([{ code: 'SLUICE_UNKNOWN_NUMBER' }, voided, voided, { code: 'SLUICE_NUMBER_SETTLED' }]);
  expect(marks?.get(REVISION_MARK)).toEqual({ high: 1n });
});
