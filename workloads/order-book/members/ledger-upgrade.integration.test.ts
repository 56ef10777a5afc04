import { backupReport, leaderDirectives } from '@sluice/contract';
import { expect, onTestFinished, test } from 'vitest';
import { auth, bearer } from '../api/rest/testing/tokens.ts';
import { until } from '../log/replicated/testing/until.ts';
import { parseSymbols } from '../service/symbols.ts';
import { leaderAmong, startPods } from './testing/pods.ts';

const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
const assets = Object.entries({ BTC: 8, EUR: 6, ETH: 18 }).map(([name, decimals]) => ({ name, decimals }));

test('the ledger is upgraded only when no reader of the log runs an earlier release', async () => {
  const options = { auth, config: parseSymbols(JSON.stringify({ symbols })) };
  const { members, leases, peerPort } = await startPods(1, undefined, undefined, options);
  const member = leaderAmong(members);
  onTestFinished(() => member.stop());
  // A backup pod that was rolled back has kept the annotation of the later release.
  leases.make(
    'spot-backup',
    backupReport.write({ pin: member.keys.pin, readsLedger2At: '2027-01-01T00:00:00.000000Z' }),
  );
  const setBackupLease = (backupLease: string) => {
    for (const entry of Object.entries(leaderDirectives.write({ backupLease })))
      leases.annotate('spot-leader', ...entry);
  };
  setBackupLease('spot-backup');
  await member.stopBook();
  options.config = parseSymbols(JSON.stringify({ symbols, balances: { assets } }));
  await member.startBook(leases, peerPort);
  const { ledger } = member.book.store.exchange;
  await until('balances are enabled', () => ledger.assets.has('EUR'));

  const deposit = async (id: string, amount: string, more = {}) => {
    const response = await fetch(`${member.book.address}/v1/transfers`, {
      method: 'POST',
      headers: { ...bearer({ sub: 'admin', scope: 'order-book.admin' }), 'content-type': 'application/json' },
      body: JSON.stringify({ id, type: 'deposit', account: 'alice', asset: 'EUR', amount, ...more }),
    });
    return ((await response.json()) as { code?: string }).code ?? response.status;
  };
  expect(await deposit('small', '1')).toBe(201);
  expect(await deposit('large', '10000000000')).toBe('SLUICE_LEDGER_UPGRADING');
  expect(await deposit('final', '1', { final: true })).toBe('SLUICE_LEDGER_UPGRADING');
  expect([...ledger.assets.keys()]).toEqual(['BTC', 'EUR']);

  leases.make('spot-backup');
  await until('the deferred asset is listed', () => ledger.assets.has('ETH'));
  expect([await deposit('small', '1'), await deposit('large', '10000000000')]).toEqual([200, 201]);
});
