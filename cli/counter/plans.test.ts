import type { SequenceCounter } from '@sluice/api';
import { ADVANCE_KEY, ADVANCE_REASON_KEY, HIGH_PREFIX, originKeys, paddedValue } from '@sluice/contract';
import { expect, test } from 'vitest';
import { leaseWith } from '../../operator/controllers/order-book/testing/plans.ts';
import { readAdvance } from '../../operator/controllers/sequence-counter/state/advance.ts';
import { readEvidence } from '../../operator/controllers/sequence-counter/state/evidence.ts';
import { planAdvance } from './advance.ts';
import type { LiveCounter } from './high-water.ts';
import { type Destination, moveProgress, planMove } from './move.ts';
import { peekView } from './peek.ts';

/** Returns a regressed counter. Its status has `a` at 100, a replica has reserved `a` up to 200, and `b` is unused. */
function live({ spec = {}, status = {}, annotations = {} } = {}): LiveCounter {
  const counters = [
    { name: 'a', start: 0, step: 10, max: 1_000 },
    { name: 'b', start: 1, step: 1 },
  ];
  const counter = {
    metadata: { name: 'ids', annotations },
    spec: { replicas: 3, ordering: 'Strict', store: { type: 'Lease' }, counters, ...spec },
    status: {
      conditions: [{ type: 'LedgerRegressed', status: 'True' }],
      counters: [{ name: 'a', highWater: '100', ledgerUID: 'uid' }],
      ...status,
    },
  } as SequenceCounter;
  return { counter, leases: [leaseWith({ [`${HIGH_PREFIX}a`]: paddedValue(210n) }, 'ids-0')] };
}

test('peek shows the highest mark of any record, with 64-bit precision', () => {
  expect(peekView(live()).text).toMatch(/a +200 +80 .*b +- +9223372036854775807 .*has regressed/s);
  expect(peekView({ ...live(), leases: [] }).text).toMatch(/a +100 +90/);
});

test.each([
  ['with its status', {}, 210],
  ['restored without its status', { counters: [] }, 200],
])('the command and the operator agree on the smallest advance of a counter %s', (_, status, least) => {
  const verdict = (request: string): string => {
    const { counter, leases } = live({ status, annotations: { [ADVANCE_KEY]: request, [ADVANCE_REASON_KEY]: 'test' } });
    const evidence = readEvidence({ counter, ledger: undefined, members: leases, statefulSet: undefined }, 3);
    return readAdvance(evidence, { reason: 'LedgerMissing', message: '' }).granted ? 'granted' : 'rejected';
  };
  expect(verdict(planAdvance(live({ status }), ['b=1', `a=${least}`]))).toBe('granted');
  expect(verdict(`a=${least - 1},b=1`)).toBe('rejected');
  expect(() => planAdvance(live({ status }), [`a=${least - 1},b=1`])).toThrow(`Choose at least ${least}`);
});

test.each([
  ['500', {}, 'not of the form name=number'],
  ['a=500', {}, 'Add b=<at least 1>'],
  ['a=500 c=5', {}, 'unknown counter c'],
  ['a=500 a=300', {}, 'specified twice'],
  ['a=5000 b=5', {}, 'maximum of 1000'],
  ['a=500 b=9223372036854775808', {}, 'maximum of 9223372036854775807'],
  ['a=500 b=5', { status: { conditions: [] } }, 'only while LedgerRegressed'],
  ['a=500 b=5', { annotations: { [originKeys.spentAdvance]: 'a=500,b=5' } }, 'earlier incident'],
  ['a=500 b=5', { annotations: { [originKeys.spentAdvance]: 'b=5, a=500' } }, 'earlier incident'],
])('advance refuses %s %j', (pairs, state, message) => {
  expect(() => planAdvance(live(state), pairs.split(' '))).toThrow(message);
});

test('move removes the settings of other stores and of a rehearsal', () => {
  const postgres = { secretName: 'db', table: 'ids' };
  expect(planMove(live().counter, { to: 'postgres', secret: 'db', table: 'ids' })).toEqual({
    type: 'Postgres',
    postgres,
    redis: null,
    etcd: null,
    rehearse: null,
  });
});

test.each<[Destination, object, string]>([
  [{ to: 'redis' }, {}, 'requires --secret'],
  [{ to: 'lease', secret: 'db' }, {}, 'only to external stores'],
  [{ to: 'etcd', secret: 'db', table: 'ids' }, {}, '--table applies only'],
  [{ to: 'lease' }, { spec: { ordering: 'Gapless' } }, 'Gapless'],
  [{ to: 'lease' }, { spec: { replicas: 0 } }, 'no replicas'],
  [{ to: 'etcd', secret: 'db', checkOnly: true }, { status: { store: 'Redis/db' } }, 'only from the Lease'],
])('move refuses %j %j', (destination, state, message) => {
  expect(() => planMove(live(state).counter, destination)).toThrow(message);
});

test('move does not fail on a store error that may stem from an earlier attempt', () => {
  const unusable = { type: 'LedgerPlaced', status: 'False', reason: 'StoreUnusable', message: 'no such Secret' };
  const { counter } = live({ status: { conditions: [{ type: 'Ready', status: 'True' }, unusable] } });
  expect(moveProgress(counter, 1_000)).toEqual({ waiting: 'no such Secret' });
  expect(() => moveProgress(counter, 20_000)).toThrow('no such Secret');
});

test('the advance of a Gapless counter is exact, and differs from an earlier request with the same revision', () => {
  const conditions = [{ type: 'LedgerRegressed', status: 'True', reason: 'LedgerBehind' }];
  const annotations = { 'ledger.sluice.dev/spent-advance': 'a=200,Revision=7' };
  const { counter, leases } = live({ spec: { ordering: 'Gapless' }, status: { conditions }, annotations });
  const withRevision = [...leases, leaseWith({ [`${HIGH_PREFIX}Revision`]: paddedValue(7n) }, 'ids-1')];
  expect(planAdvance({ counter, leases: withRevision }, ['a=200'])).toBe('a=200,Revision=8');
  const withLedger = [...withRevision, leaseWith({ 'sluice.dev/advanced': 'a=200,Revision=8' }, 'ids-ledger')];
  expect(planAdvance({ counter, leases: withLedger }, ['a=200'])).toBe('a=200,Revision=9');
});

test.each([
  ['Strict', 'above every number in use'],
  ['Gapless', 'exactly the last number in use'],
])('a %s counter that refuses a low number asks for one that is %s', (ordering, rule) => {
  expect(() => planAdvance(live({ spec: { ordering } }), ['a=10', 'b=1'])).toThrow(rule);
});
