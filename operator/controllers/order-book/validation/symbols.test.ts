import { MAX_RECORDED_SYMBOLS, type OrderBook } from '@sluice/api';
import { FAULTS_KEY } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { bookWith, effectiveWith, leaseWith } from '../testing/plans.ts';
import { specOf, World } from '../testing/world.ts';
import { symbolsInEffect } from './symbols.ts';

const btc = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' };
const eth = { ...btc, name: 'ETH-EUR' };

function settle(world: World): void {
  for (let round = 0; round < 6; round++) {
    world.reconcile();
    world.controlStatefulSet();
    world.runPod();
  }
}

test.for([{ tickSize: '0.1' }, { lotSize: '0.1' }])(
  'delist a symbol, then list it with %j: the edit is refused, and the book keeps serving',
  (change) => {
    const world = new World();
    const accepted = () => world.book?.status?.conditions?.find(({ type }) => type === 'Accepted');
    world.create(specOf({ symbols: [btc, eth] }));
    settle(world);
    for (const delistedSymbols of [[eth.name], []]) {
      world.edit({ symbols: [btc], delistedSymbols });
      settle(world);
    }
    const { pod } = world;
    world.edit({ symbols: [btc, { ...eth, ...change }] });
    settle(world);
    expect(accepted()).toMatchObject({ status: 'False', reason: 'SymbolChanged' });
    expect(world.pod).toBe(pod);
    world.edit({ symbols: [btc, { ...eth, tickSize: '0.010' }] });
    settle(world);
    expect(accepted()?.status).toBe('True');
  },
);

const listed = bookWith({ symbols: [btc, eth] });
const recorded: OrderBook = {
  ...listed,
  status: { symbols: symbolsInEffect(effectiveWith(listed), true) ?? expect.unreachable() },
};

test('a symbol that a member refuses with SLUICE_SYMBOL_CHANGED is not in effect', () => {
  const cause = 'Symbol ETH-EUR has tickSize 1 and lotSize 1 in the journal';
  const terminated = { exitCode: 1, message: `SLUICE_SYMBOL_CHANGED: ${cause}` };
  const pod = { metadata: { name: 'spot-0' }, status: { containerStatuses: [{ lastState: { terminated } }] } } as Pod;
  const member = leaseWith({ [FAULTS_KEY]: `SLUICE_SYMBOL_CHANGED: retrying (${cause})` }, 'spot-0');
  for (const report of [{ pods: [pod] }, { members: [member] }])
    expect(symbolsInEffect(effectiveWith(recorded, report), true)?.tickSizes).toEqual({ 'BTC-EUR': '0.01' });
});

test('no symbol is in effect before the members have run, or while backups replace the data', () => {
  expect(symbolsInEffect(effectiveWith(listed), false)).toBeUndefined();
  const transition = { type: 'Demotion', id: 'a', phase: 'Recovering', replaces: 'uid-spot', timeline: 2 } as const;
  const demoted = { ...recorded, status: { ...recorded.status, transition } };
  expect(symbolsInEffect(effectiveWith(demoted), false)).toBeUndefined();
});

test('the record is bounded, and keeps the symbols that the spec names', () => {
  const sizes = Object.fromEntries(Array.from({ length: MAX_RECORDED_SYMBOLS }, (_, index) => [`S${index}`, '1']));
  const last = `S${MAX_RECORDED_SYMBOLS - 1}`;
  const book = { ...bookWith({ delistedSymbols: [last] }), status: { symbols: { tickSizes: sizes, lotSizes: sizes } } };
  const names = Object.keys(symbolsInEffect(effectiveWith(book), true)?.tickSizes ?? {});
  expect(names).toHaveLength(MAX_RECORDED_SYMBOLS);
  expect(names).toEqual(expect.arrayContaining([btc.name, last]));
});
