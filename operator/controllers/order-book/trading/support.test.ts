import { leaderReport, TRADING_ACCOUNTS_ANNOTATION } from '@sluice/contract';
import type { ConfigMap, StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { noBackup } from '../testing/no-backup.ts';
import { bookWith, createdSet, leaderLease, observedWith, planned } from '../testing/plans.ts';

const fees = { maker: '0%', taker: '0.1%' };
const symbol = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' };
const plain = { auth: { jwt: { issuer: 'a', audience: 'b' } }, accounts: [{ name: 'alice' }] };
const trading = {
  ...plain,
  symbols: [{ ...symbol, baseAsset: 'BTC', quoteAsset: 'EUR', fees }],
  accounts: [{ name: 'alice', fees: [fees] }],
  balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 8 })) },
  apiKeys: { secretName: 'keys' },
  publicMarketData: true,
};
const supporting = leaderLease(1, { [TRADING_ACCOUNTS_ANNOTATION]: 'true' });
const settled = {
  observedGeneration: 1,
  replicas: 1,
  readyReplicas: 1,
  updatedReplicas: 1,
  currentRevision: 'a',
  updateRevision: 'a',
};
const setOf = (spec: object, status = {}) => ({
  ...createdSet(observedWith(bookWith(spec))),
  status: { ...settled, ...status },
});
const pods = [
  {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'spot-0' },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  },
];

function planFor(spec: object, more: object) {
  const plan = planned(observedWith(bookWith(spec), { pods, lease: supporting, ...more }));
  const template = plan.find<StatefulSet>('StatefulSet', 'spot')?.spec?.template;
  return { ...plan, template, config: plan.find<ConfigMap>('ConfigMap', 'spot')?.data?.['symbols.yaml'] };
}

test('the members get the settings, and only the required key of the Secret', () => {
  const { template, config = '' } = planFor(trading, { statefulSet: setOf(plain) });
  const { symbols, accounts, balances } = trading;
  expect(JSON.parse(config)).toMatchObject({ symbols, accounts, balances });
  const [container] = template?.spec?.containers ?? [];
  expect(container?.env).toContainEqual({ name: 'SLUICE_API_KEY_SECRET', value: '/etc/sluice-api-keys/secret' });
  expect(container?.env).toContainEqual({ name: 'SLUICE_PUBLIC_MARKET_DATA', value: 'true' });
  expect(container?.resources?.limits).toEqual({ memory: '896Mi' });
  expect(container?.volumeMounts).toContainEqual({
    name: 'api-keys',
    mountPath: '/etc/sluice-api-keys',
    readOnly: true,
  });
  expect(template?.spec?.volumes?.find(({ name }) => name === 'api-keys')?.secret).toMatchObject({
    secretName: 'keys',
    items: [{ key: 'sluice.dev_api-key-secret', path: 'secret' }],
  });
});

test.each([
  ['the version changes in the same edit', '1.1.0', { statefulSet: setOf(plain) }],
  ['members are being replaced', '1.0.0', { statefulSet: setOf(plain, { updateRevision: 'b' }) }],
  [
    'the backup pod is being replaced',
    '1.0.0',
    { statefulSet: setOf(plain), backup: { ...noBackup.backup, statefulSet: setOf(plain, { updateRevision: 'b' }) } },
  ],
  ['the last leader did not support them', '1.0.0', { statefulSet: setOf(plain), lease: leaderLease(1), pods: [] }],
])('the settings wait if %s', (_, version, more) => {
  const deferred = planFor({ ...trading, version }, more);
  const without = planFor({ ...plain, version }, more);
  expect([deferred.template, deferred.config]).toEqual([without.template, without.config]);
  expect(deferred.condition('Accepted')?.status).toBe('True');
  expect(deferred.condition('Ready')?.status).toBe('False');
  expect(deferred.status?.balances).toBeUndefined();
});

test.each([
  ['they are already in the template', { statefulSet: setOf(trading, { updateRevision: 'b' }) }],
  ['no member has served the data', { statefulSet: setOf(plain, { updateRevision: 'b' }), lease: undefined }],
])('an upgrade does not withhold the settings if %s', (_, more) => {
  expect(planFor({ ...trading, version: '1.1.0' }, more).config).toContain('balances');
});

test('an image without support keeps running, and the spec is not accepted', () => {
  const plan = planFor(trading, { statefulSet: setOf(plain), lease: leaderLease(1) });
  expect(plan.condition('Accepted')).toMatchObject({ status: 'False', reason: 'UnsupportedByImage' });
  expect(plan.apply).toEqual([]);
});

test('invalid settings are rejected even while they wait', () => {
  const spec = { ...trading, version: '1.1.0', symbols: [{ ...symbol, name: 'ETH-EUR' }] };
  expect(planFor(spec, { statefulSet: setOf(plain) }).condition('Accepted')?.reason).toBe('InvalidBalances');
});

test.each([
  ['the 18 decimals of BTC', { balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 18 })) } }],
  ['the decimals of EUR', { balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 4 })) } }],
  ['the minimums of BTC-EUR', { symbols: [{ ...symbol, minNotional: '5' }] }],
])('only an image with version 2 of the ledger gets %s', (setting, change) => {
  const accepted = (lease: object) =>
    planFor({ ...trading, ...change }, { statefulSet: setOf(trading), lease }).condition('Accepted');
  expect(accepted(supporting)).toMatchObject({
    reason: 'UnsupportedByImage',
    message: expect.stringContaining(setting),
  });
  const upgraded = leaderLease(1, leaderReport.write({ supportsTradingAccounts: true, supportsLedger2: true }));
  expect(accepted(upgraded)?.status).toBe('True');
});
