import { expect, onTestFinished, test } from 'vitest';
import { place } from '../exchange/testing/command-flow.ts';
import { checkRestore, pendingCheck } from './restore-check.ts';
import { restoreInPlace } from './restore-in-place.ts';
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
  const deposit = { kind: 'transfer', type: 'deposit', timeMs, account: 'a', asset: 'EUR', amount: 5 } as const;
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
  expect(exchange.ledger.balancesOf('a')).toMatchObject([{ available: 5 }]);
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
