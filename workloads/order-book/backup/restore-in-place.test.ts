import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Command, PhaseName } from '../exchange/command.ts';
import { Exchange } from '../exchange/exchange.ts';
import { TRANSFERS_KEPT } from '../exchange/ledger/transfers.ts';
import { place } from '../exchange/testing/command-flow.ts';
import { Sequencer } from '../log/sequencer.ts';
import { Store } from '../log/store.ts';
import { CALL, HALTED } from '../matching/book.ts';
import { recoverWith } from './recover.ts';
import { summarize } from './replaced-state.ts';
import { checkRestore, pendingCheck } from './restore-check.ts';
import { previewRestoreInPlace, restoreInPlace } from './restore-in-place.ts';
import { restoreWarnings } from './restore-warnings.ts';
import { BackupRig } from './testing/backup-rig.ts';

const folder = 'ns/spot/uid-1';

/** Archives two bids, and then a trade with each. */
async function archived() {
  const rig = new BackupRig();
  onTestFinished(() => rig.stop());
  await rig.start();
  const toSequence = await rig.order(2);
  rig.book.append([place({ account: 'b', side: 1, quantity: 10, timeMs: rig.clock.now() })]);
  return { rig, toSequence, last: await rig.order(2, 90) };
}

test('the orders are those of the target, and the IDs continue after those of the replaced history', async () => {
  const { rig, toSequence, last } = await archived();
  const { exchange, sequence } = await restoreInPlace(rig.archive(), { toSequence }, rig.archive());
  expect(sequence).toBe(toSequence);
  expect(exchange).toMatchObject({ sequence: last + 1, lastRestore: { sequence: last + 1, toSequence } });
  expect([exchange.orders.open, exchange.markets.get('BTC-EUR')?.tradeSequence]).toEqual([2, 2]);
});

test('balances return to the target, and API keys do not', async () => {
  const rig = new BackupRig();
  onTestFinished(() => rig.stop());
  await rig.start();
  const timeMs = rig.clock.now();
  const key = {
    kind: 'key',
    account: 'a',
    publicKey: '',
    readOnly: false,
    description: '',
    createdMs: timeMs,
  } as const;
  const deposit = { kind: 'transfer', type: 'deposit', timeMs, account: 'a', asset: 'EUR', amount: 5n } as const;
  rig.book.append([
    { kind: 'balances', timeMs, feeAccount: 'fees' },
    { kind: 'asset', name: 'EUR', decimals: 0 },
    { ...deposit, id: '1' },
    { ...key, id: 'leaked' },
  ]);
  const toSequence = await rig.order(1);
  rig.book.append([
    { ...deposit, id: '2' },
    { kind: 'revokeKey', id: 'leaked' },
    { ...key, id: 'new' },
  ]);
  await rig.order(1);
  const { exchange } = await restoreInPlace(rig.archive(), { toSequence }, rig.archive());
  expect(exchange.ledger.balancesOf('a')).toMatchObject([{ available: 5n * 10n ** 18n }]);
  expect([...exchange.keys.byId.keys()]).toEqual(['new']);
});

test('a trial restore reports its last command, and refuses a target outside the backups for good', async () => {
  const { rig, toSequence } = await archived();
  const check = (target: number) => checkRestore(rig.archive(), { id: 'a', folder, toSequence: String(target) });
  expect(await check(toSequence)).toMatchObject({ restored: { sequence: toSequence }, isFinal: true });
  const refused = await check(1_000);
  expect(refused).toMatchObject({ problem: { code: 'SLUICE_BACKUP_NONE' }, isFinal: true });
  const request = (id: string) => ({ id, folder });
  expect(pendingCheck(request('a'), refused)).toBeUndefined();
  expect(pendingCheck(request('b'), refused)).toEqual({ id: 'b', folder });
});

const timeMs = 1_000;
const balances: Command[] = [
  { kind: 'balances', timeMs, feeAccount: 'fees' },
  { kind: 'asset', name: 'EUR', decimals: 6 },
  { kind: 'asset', name: 'BTC', decimals: 4 },
  { kind: 'settlement', symbol: 'BTC-EUR', base: 'BTC', quote: 'EUR' },
];
/** By default, the transfer is of 1,000 EUR. */
const transfer = (type: 'deposit' | 'withdrawal', account: string, asset = 'EUR', amount = 10n ** 9n) =>
  ({ kind: 'transfer', id: `${type}-${account}`, timeMs, type, account, asset, amount }) as const;
const kill = (account: string, blocked = true): Command => ({ kind: 'kill', timeMs, account, blocked });
const enter = (phase: PhaseName, symbol = 'BTC-EUR'): Command => ({ kind: 'phase', timeMs, symbol, phase });

/** Archives both lists of commands, and restores in place to the point between them. */
async function undo(kept: readonly Command[], undone: readonly Command[]) {
  const rig = new BackupRig();
  onTestFinished(() => rig.stop());
  await rig.start();
  rig.book.append(kept);
  const toSequence = rig.book.exchange.sequence;
  rig.book.append(undone);
  await rig.clock.advance(10_000);
  const preview = await previewRestoreInPlace(rig.archive(), { toSequence }, rig.archive());
  return { ...preview, exchange: preview.restored.exchange, archive: rig.archive() };
}

describe('Pay out 1,000 EUR, halt the symbol, block the account, then restore in place', () => {
  const funded = [...balances, transfer('deposit', 'alice'), transfer('deposit', 'bob'), transfer('deposit', 'carol')];

  test('halts and blocks survive, and accounts with an undone withdrawal are blocked and listed', async () => {
    const { exchange, warnings, details } = await undo(
      [...funded, transfer('withdrawal', 'carol')],
      [transfer('withdrawal', 'alice'), enter('halted'), kill('bob')],
    );
    expect(exchange.markets.get('BTC-EUR')?.book.phase).toBe(HALTED);
    expect([...exchange.blocked].sort()).toEqual(['alice', 'bob']);
    expect(warnings).toEqual([
      expect.stringMatching(/undone withdrawal will be blocked: alice\. .* unblock /),
      expect.stringContaining('undoes 0 deposits and 1 withdrawal.'),
      expect.stringContaining('will be blocked: bob.'),
      expect.stringContaining('will not trade: BTC-EUR.'),
    ]);
    expect(details).toEqual([
      'Blocked account: alice (undone withdrawal)',
      'Blocked account: bob',
      'Undone transfer: {"id":"withdrawal-alice","type":"withdrawal","account":"alice","asset":"EUR","amount":"1000.000000","final":false}',
    ]);
  });

  test('a restored order cannot spend the funds, its cancellation is reported, and the remedy works', async () => {
    const payout = transfer('withdrawal', 'alice');
    const { restored, archive, warnings } = await undo(
      [...funded, transfer('deposit', 'dave', 'BTC'), place({ account: 'alice' })],
      [kill('alice'), kill('alice', false), payout],
    );
    expect(warnings).toContain('1 restored order of blocked accounts will be canceled.');
    const volume = mkdtempSync(join(tmpdir(), 'sluice-restore-'));
    const directory = join(volume, 'data');
    await recoverWith(async () => restored, archive, directory);
    const store = await Store.start({ directory, clock: systemClock, log: createLogger('test', 'silent') });
    onTestFinished(() => store.close().then(() => rmSync(volume, { recursive: true })));
    const { exchange, log } = store;
    const changes: string[] = [];
    exchange.listeners.push({ order: ({ account }, change) => changes.push(`${account} ${change}`) });
    const sequencer = new Sequencer({ exchange, log, maxPending: 10 });

    expect(await sequencer.submit(place({ account: 'dave', side: 1 }))).toMatchObject({ kind: 'order', trades: [] });
    expect(changes[0]).toBe('alice cancelled');
    expect(await sequencer.submit(place({ account: 'alice' }))).toMatchObject({ rejection: 'accountBlocked' });
    expect(await sequencer.submit(payout)).toMatchObject({
      transferred: { repeated: false, balance: { available: 0n } },
    });
    await sequencer.submit(kill('alice', false));
    expect(await sequencer.submit(place({ account: 'alice' }))).toMatchObject({ rejection: 'insufficientFunds' });
  });

  test('call phases, price bands and the stops of later symbols survive', async () => {
    const { exchange } = await undo(
      [place()],
      [
        enter('call'),
        { kind: 'band', symbol: 'ETH-EUR', lowest: 90, highest: 110 },
        { kind: 'symbol', name: 'SOL-EUR', tickSize: '1', lotSize: '1' },
        enter('halted', 'SOL-EUR'),
      ],
    );
    expect(Array.from(exchange.markets.values(), ({ book: { phase, band } }) => ({ phase, band }))).toMatchObject([
      { phase: CALL },
      { band: { lowest: 90, highest: 110 } },
      { phase: HALTED },
    ]);
  });

  test('the stops of the recovery target are not lifted, and no auction runs', async () => {
    const { exchange, warnings } = await undo(
      [enter('call'), place(), place({ account: 'b', side: 1 }), kill('c')],
      [enter('continuous'), kill('c', false)],
    );
    expect(exchange.markets.get('BTC-EUR')?.book.phase).toBe(CALL);
    expect(exchange.orders.open).toBe(2);
    expect(warnings).toEqual([expect.stringContaining('blocked: c.'), expect.stringContaining('trade: BTC-EUR.')]);
  });

  test('every funded account is blocked if the ledger has forgotten undone transfers, and the warnings are bounded', () => {
    const restored = new Exchange();
    const latest = new Exchange();
    const accounts = Array.from({ length: 500 }, (_, index) => transfer('deposit', `user-${index}`));
    for (const exchange of [restored, latest])
      for (const command of [...balances, ...accounts]) exchange.apply(command, 1);
    latest.apply(transfer('withdrawal', 'user-0'), 1);
    const deposit = (id: number) => latest.apply({ ...transfer('deposit', 'other', 'EUR', 1n), id: `${id}` }, 1);
    for (let id = 2; id < TRANSFERS_KEPT; id++) deposit(id);
    expect(restoreWarnings(restored, [summarize(latest)])[0]).toContain('undone withdrawal will be blocked: user-0.');
    for (const id of [0, 1]) deposit(id);
    const [warning = ''] = restoreWarnings(restored, [summarize(latest)]);
    expect(warning).toMatch(/all funded accounts will be blocked: fees, user-0, .* and \d+ more\./);
    expect(warning.length).toBeLessThan(500);
  });
});

test('Restore to a point before balances were enabled', async () => {
  const { warnings } = await undo([place(), place()], balances);
  expect(warnings).toEqual([expect.stringContaining('every restored order will be canceled (2 open)')]);
  expect((await undo(balances, [place()])).warnings).toEqual([]);
});

test('a final rejection survives a restore to a point at which the withdrawal would succeed', async () => {
  const payout = { ...transfer('withdrawal', 'alice'), id: 'refused', isFinal: true };
  const { exchange } = await undo(
    [...balances, { kind: 'upgradeLedger', timeMs, feeAccount: 'fees' }, transfer('deposit', 'alice')],
    [transfer('withdrawal', 'alice'), payout],
  );
  expect(exchange.apply(payout, 1)).toEqual({ kind: 'rejected', rejection: 'insufficientFunds' });
  expect(exchange.apply(transfer('withdrawal', 'alice'), 1)).toMatchObject({ transferred: { repeated: false } });
});
