import { json } from 'node:stream/consumers';
import { systemClock } from '@sluice/runtime/clock';
import { expect, onTestFinished, test } from 'vitest';
import { streamAccounts } from '../../order-book/api/rest/account-list.ts';
import { bearer } from '../../order-book/api/rest/testing/tokens.ts';
import { MemoryTarget } from '../../order-book/backup/testing/memory-target.ts';
import { ArchiveTask } from '../archive/archive-task.ts';
import type { AccountList } from '../connections/book-admin.ts';
import { reshard, rewind } from '../ingest/rewind.ts';
import { ArchivedBook, enableFees, trade } from '../testing/archived-book.ts';
import { drain, type HistoryRig, log, useHistories } from '../testing/history-rig.ts';
import { reconcile } from './reconcile.ts';
import { dismissUndoneTransfers } from './transfers.ts';

const newHistory = useHistories();
const timeMs = Date.parse('2026-01-05T10:00:00Z');
const withdraw = (id: string, euros = 20n) =>
  ({
    kind: 'transfer',
    id,
    timeMs,
    type: 'withdrawal',
    account: 'bob',
    asset: 'EUR',
    amount: euros * 1_000_000n,
  }) as const;
const admin = bearer({ sub: 'admin', scope: 'order-book.admin' });

/** Alice deposits 10,000 EUR and bob 100 BTC. She buys 0.5 BTC for 50 EUR, and he withdraws 20 EUR in command 13. */
async function traded() {
  const rig = await newHistory();
  await rig.book.append([...enableFees(2), ...trade(), withdraw('w1')]);
  await rig.ingest();
  return rig;
}

/** Returns what `reconcile` prints before its summary. */
async function findings({ database, book: own }: HistoryRig, { exchange } = own) {
  const lines: string[] = [];
  const book = {
    accounts: () => json(streamAccounts(exchange, systemClock)) as Promise<AccountList>,
    transfer: () => expect.unreachable(),
  };
  const clock = { ...systemClock, now: () => 0 };
  const verdict = await reconcile({
    database,
    book,
    clock,
    waitMs: 0,
    progress: () => undefined,
    print: (line) => lines.push(line),
  });
  expect(verdict === 'equal').toBe(lines.length === 1);
  return lines.slice(0, -1);
}

const brief = ({ entries }: { entries: Record<string, string>[] }) =>
  entries.map(({ type, amount, asset, balance }) => `${type} ${Number(amount)} ${asset} = ${Number(balance)}`);

test('Deposit, trade, withdraw, then explain the balance', async () => {
  const rig = await traded();
  const expected = [
    'deposit 100 BTC = 100',
    'trade -0.5 BTC = 99.5',
    'trade 50 EUR = 50',
    'fee -0.05 EUR = 49.95',
    'withdrawal -20 EUR = 29.95',
  ];
  for (const order of ['asc', 'desc']) {
    let page = await rig.get(`statement?limit=2&order=${order}`, 'bob');
    const lines = brief(page);
    while (page.hasMore) {
      page = await rig.get(`statement?limit=2&order=${order}&cursor=${page.cursor}`, 'bob');
      lines.push(...brief(page));
    }
    expect(lines).toEqual(order === 'asc' ? expected : expected.toReversed());
  }
  expect(brief(await rig.get('statement?asset=BTC', 'fees'))).toEqual(['feeIncome 0.001 BTC = 0.001']);
  expect(await rig.get('transfers/w1', 'bob')).toMatchObject({
    status: 'applied',
    amount: '20.000000',
    sequence: '13',
  });
  expect(await findings(rig)).toEqual([]);
});

test('after an unplanned promotion, the balances reconcile and the lost trade keeps its number to itself', async () => {
  const rig = await traded();
  await rig.book.append(trade({ euros: 999 }));
  await rig.ingest();
  const book = await rig.book.promote(13);
  await book.snapshot();
  await book.append(trade());
  await drain(rig.newBackupsTask({ book }));
  expect(await findings(rig, book)).toEqual([]);
  const { entries } = await rig.get('statement?asset=BTC&order=asc', 'bob');
  expect(entries).toMatchObject([{ type: 'deposit' }, { tradeNumber: '1' }, { tradeNumber: '20000000002' }]);
});

test('only an administrator reads the statement or a transfer of another account', async () => {
  const rig = await traded();
  const paths = ['statement?account=bob', 'statement.csv?account=bob', 'transfers/w1'];
  const statuses = (headers: object) =>
    Promise.all(paths.map(async (path) => (await rig.request(`/v1/history/${path}`, 'alice', headers)).statusCode));
  expect(await statuses({ 'sluice-administrator': 'true' })).toEqual([403, 403, 404]);
  expect(await statuses(admin)).toEqual([200, 200, 200]);
  rig.serve({ auth: undefined });
  expect(await statuses({ 'sluice-subject': 'alice' })).toEqual([403, 403, 404]);
  expect(await statuses({ 'sluice-subject': 'alice', 'sluice-administrator': 'true' })).toEqual([200, 200, 200]);
});

test('a stalled history refuses a statement file and the lookup of a later withdrawal', async () => {
  const rig = await traded();
  await rig.book.append([{ ...withdraw('w2'), timeMs: timeMs + 60_000 }]);
  rig.serve({ clock: { ...systemClock, now: () => timeMs + 120_000 } });
  for (const path of ['statement.csv', 'transfers/w2', 'orders/999'])
    expect(await rig.get(path, 'bob')).toMatchObject({ status: 503, code: 'SLUICE_HISTORY_BEHIND' });
  expect(await rig.get('statement', 'bob')).toMatchObject({ complete: false });
  const statusOf = async (path: string) => (await rig.request(`/v1/history/${path}`, 'bob')).statusCode;
  expect(await statusOf('transfers/w1')).toBe(200);
  expect(await statusOf('statement.csv?endTime=2026-01-05T09:00:00Z')).toBe(200);
});

test('a statement has the opening and closing balance of every asset, and names its account', async () => {
  const rig = await traded();
  await rig.book.append([1, 2].map((day) => ({ ...withdraw(`day-${day}`, 5n), timeMs: timeMs + day * 86_400_000 })));
  await rig.ingest();
  const period = 'startTime=2026-01-06T00:00:00Z&endTime=2026-01-06T23:59:59Z';
  expect(await rig.get(`statement?${period}`, 'bob')).toMatchObject({
    account: 'bob',
    balances: [
      { asset: 'BTC', opening: '99.50000000', closing: '99.50000000' },
      { asset: 'EUR', opening: '29.950000', closing: '24.950000' },
    ],
  });
  const { body } = await rig.request(`/v1/history/statement.csv?${period}&asset=EUR&balances=true`, 'bob');
  expect(body.split('\r\n')).toEqual([
    'time,sequence,type,asset,amount,balance,transferId,symbol,tradeNumber,orderId,account',
    '2026-01-06T00:00:00.000Z,,openingBalance,EUR,,29.950000,,,,,"bob"',
    '2026-01-06T10:00:00.000Z,14,withdrawal,EUR,-5.000000,24.950000,"day-1",,,,"bob"',
    '2026-01-06T23:59:59.000Z,,closingBalance,EUR,,24.950000,,,,,"bob"',
    '',
  ]);
});

test('the statement of a mistyped account or asset is refused', async () => {
  const rig = await traded();
  const read = async (query: string) => (await rig.request(`/v1/history/statement?${query}`, 'admin', admin)).json();
  expect(await read('account=bbo')).toMatchObject({ status: 404, code: 'SLUICE_UNKNOWN_ACCOUNT' });
  expect(await read('account=bob&asset=EURO')).toMatchObject({ status: 404, code: 'SLUICE_UNKNOWN_ASSET' });
  expect(await read('account=fees&startTime=2026-02-01T00:00:00Z')).toMatchObject({
    entries: [],
    balances: { length: 2 },
  });
  expect(await read('')).toMatchObject({ account: 'admin', entries: [] });
});

test('a transfer ID in a CSV statement never starts a formula', async () => {
  const rig = await traded();
  await rig.book.append(['=SUM(A1,"x")', 'a;@b', '-2+3'].map((id) => withdraw(id, 1n)));
  await rig.ingest();
  const { body, headers } = await rig.request('/v1/history/statement.csv?asset=EUR', 'bob');
  expect(headers['content-type']).toBe('text/csv; charset=utf-8');
  expect(body.replaceAll('2026-01-05T10:00:00.000Z', 'T').split('\r\n')).toEqual([
    'time,sequence,type,asset,amount,balance,transferId,symbol,tradeNumber,orderId',
    'T,12,trade,EUR,50.000000,50.000000,,BTC-EUR,1,11',
    'T,12,fee,EUR,-0.050000,49.950000,,BTC-EUR,1,11',
    'T,13,withdrawal,EUR,-20.000000,29.950000,"w1",,,',
    `T,14,withdrawal,EUR,-1.000000,28.950000,"'=SUM(A1,""x"")",,,`,
    `T,15,withdrawal,EUR,-1.000000,27.950000,"a;'@b",,,`,
    `T,16,withdrawal,EUR,-1.000000,26.950000,"'-2+3",,,`,
    '',
  ]);
});

test.for([
  [
    "UPDATE history.transfers SET amount = 21 WHERE transfer_id = 'w1'",
    /28.95 in the history.\n {2}The withdrawal w1 /,
  ],
  ['UPDATE history.fills SET price = 101 WHERE id = 1', /30.45 in the history.\n {2}Fill 1 of trade 1 /],
  ["DELETE FROM history.transfers WHERE transfer_id = 'w1'", /"bob" has 29.95 EUR in the order book, and 49.95 in/],
] as const)('reconcile names the difference after: %s', async ([statement, expected]) => {
  const rig = await traded();
  await rig.database.query(statement);
  expect(await findings(rig)).toEqual([expect.stringMatching(expected)]);
});

test('a book from before version 2 of the ledger starts with opening balances', async () => {
  const rig = await newHistory();
  const firstVersion = enableFees(1);
  const selfTrade = trade({ buyer: 'bob', euros: 10 });
  await rig.book.append([
    ...firstVersion,
    ...trade(),
    { kind: 'upgradeLedger', timeMs, feeAccount: 'fees' },
    withdraw('w1'),
    ...selfTrade,
  ]);
  await rig.ingest();
  const statement = brief(await rig.get('statement?asset=EUR&order=asc&limit=2', 'bob'));
  expect(statement).toEqual(['opening 49.95 EUR = 49.95', 'withdrawal -20 EUR = 29.95']);
  rig.serve({ clock: { ...systemClock, now: () => timeMs } });
  expect(await rig.get('transfers/2', 'bob')).toMatchObject({ code: 'SLUICE_TRANSFER_TOO_OLD' });
  expect(await rig.get('transfers/new?createdTime=2026-01-05T10:00:01Z')).toMatchObject({
    code: 'SLUICE_TRANSFER_NOT_FOUND',
  });
  expect(await findings(rig)).toEqual([]);
});

test('balances that changed in a gap are unverified, and later entries are still checked', async () => {
  const rig = await newHistory();
  const book = new ArchivedBook();
  for (const command of enableFees(2)) book.exchange.apply(command, 1);
  await book.snapshot();
  await book.append([...trade(), withdraw('w1')]);
  await drain(rig.newBackupsTask({ book, accepted: ['commands:1-10'] }));
  await rig.database.query('UPDATE history.transfers SET amount = 21');
  expect(await findings(rig, book)).toEqual([
    expect.stringContaining('Unverified: account "alice" has 9950 EUR'),
    expect.stringContaining('Unverified: account "bob" has 99.5 BTC'),
    expect.stringContaining('Difference: account "bob" has 29.95 EUR'),
  ]);
});

test('balances reconcile with two shards, and after fills have moved to the archive', async () => {
  const rig = await traded();
  const clock = { ...systemClock, now: () => Date.parse('2027-01-01') };
  await drain(new ArchiveTask({ database: rig.database, target: new MemoryTarget(), log, afterDays: 30, clock }));
  expect(await rig.database.query('TABLE history.fills')).toEqual([]);
  await reshard(rig.database, 2);
  await rig.book.append([...trade({ time: '2026-12-30T00:00:00Z' }), withdraw('w2')]);
  for (const index of [0, 1]) {
    const database = rig.connect(60_000, { index, count: 2 });
    onTestFinished(() => database.close());
    await drain(rig.newBackupsTask({ database }));
  }
  expect(await findings(rig)).toEqual([]);
  expect(brief(await rig.get('statement?asset=BTC', 'bob'))).toEqual(['trade -0.5 BTC = 99']);
  const { balances } = await rig.get('statement?asset=BTC&endTime=2026-12-29T00:00:00Z', 'bob');
  expect(balances).toEqual([{ asset: 'BTC', opening: '99.50000000', closing: '99.50000000' }]);
});

test('a restore invalidates cursors, and its undone transfers are listed until they are sent again or dismissed', async () => {
  const rig = await traded();
  await rig.book.append([withdraw('w2')]);
  await rig.ingest();
  const paths = await Promise.all(
    ['statement', 'fills'].map(async (path) => `${path}?cursor=${(await rig.get(path)).cursor}`),
  );
  const book = await rig.book.restoreInPlace(12);
  await book.snapshot();
  await expect(findings(rig, book)).rejects.toMatchObject({
    code: 'SLUICE_HISTORY_BEHIND',
    message: expect.stringContaining('--backup-uid'),
  });
  await drain(rig.newBackupsTask({ book }));
  expect((await rig.request('/v1/history/fills', 'bob', { 'sluice-min-sequence': '13' })).statusCode).toBe(412);
  expect(await rig.get('transfers/w2', 'bob')).toMatchObject({ status: 'undone', dismissed: false });
  for (const path of paths) expect(await rig.get(path)).toMatchObject({ code: 'SLUICE_TIMELINE_CHANGED' });
  expect(await findings(rig, book)).toEqual(
    ['w1', 'w2'].map((id) => expect.stringContaining(`Undone transfer: {"id":"${id}"`)),
  );
  await book.append([withdraw('w1'), withdraw('w2', 1n)]);
  await drain(rig.newBackupsTask({ book }));
  // Another transfer has taken the second ID.
  expect(await findings(rig, book)).toEqual([expect.stringContaining('Undone transfer: {"id":"w2"')]);
  await dismissUndoneTransfers(rig.database.query, ['w2']);
  expect(await findings(rig, book)).toEqual([]);
});

test.for(['takes other transfers', 'stays idle'])(
  'the loss of transfers alone stops the history if the book %s',
  async (next) => {
    const rig = await traded();
    await rig.book.append([withdraw('lost')]);
    await rig.ingest();
    const book = await rig.book.loseData(12);
    await book.snapshot();
    await book.append([withdraw('w1')]);
    await (next === 'stays idle'
      ? book.confirm(timeMs + 60_000)
      : book.append([{ ...withdraw('other'), timeMs: timeMs + 1 }]));
    await expect(drain(rig.newBackupsTask({ book }))).rejects.toThrow('They agree up to command 13.');
    await rewind(rig.database);
    await drain(rig.newBackupsTask({ book }));
    expect(await findings(rig, book)).toEqual([expect.stringContaining('Undone transfer: {"id":"lost"')]);
  },
);

test('a history of only transfers stops at a source that has issued their sequence numbers again', async () => {
  const rig = await newHistory();
  const deposit = (id: string, delayMs: number) =>
    ({ ...withdraw(id), type: 'deposit', timeMs: timeMs + delayMs }) as const;
  await rig.book.append([...enableFees(2), deposit('lost', 0)]);
  await rig.ingest();
  const book = await rig.book.loseData(10);
  await book.snapshot();
  await book.append([deposit('a', 1), deposit('b', 2)]);
  await expect(drain(rig.newBackupsTask({ book }))).rejects.toMatchObject({ code: 'SLUICE_HISTORY_DIFFERS' });
});

test('a history continues after transfers that its earlier release has skipped', async () => {
  const rig = await newHistory();
  await rig.book.append([...enableFees(2), ...trade()]);
  await rig.ingest();
  await rig.book.append([withdraw('skipped'), withdraw('w2')]);
  await rig.database.query('UPDATE history.state SET last_command = 13, entries_after = 13');
  await drain(rig.newBackupsTask());
  expect(await findings(rig)).toEqual([expect.stringContaining('Unverified: account "bob" has 9.95 EUR')]);
});
