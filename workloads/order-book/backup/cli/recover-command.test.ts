import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { CodedError, UsageError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { errors } from '../../errors.ts';
import { place } from '../../exchange/testing/command-flow.ts';
import { disk } from '../../log/journal/disk.ts';
import { replayDirectory } from '../../log/replay.ts';
import { Sequencer } from '../../log/sequencer.ts';
import { encodeExchange } from '../../log/snapshot.ts';
import { Store } from '../../log/store.ts';
import { restoreInPlace } from '../restore-in-place.ts';
import { BackupRig, keyring } from '../testing/backup-rig.ts';
import { describeFailure } from './failure.ts';
import { type RecoverFlags, runRecover } from './recover-command.ts';

const [OLD_KEY, NEW_KEY] = ['o'.repeat(32), 'n'.repeat(32)];
let root: string;
let rig: BackupRig;
let flags: RecoverFlags;
const path = (...parts: string[]): string => join(root, ...parts);
const result = (): unknown => JSON.parse(readFileSync(path('result'), 'utf8'));

function copyBackups(): void {
  for (const [name, bytes] of rig.target.objects) {
    mkdirSync(dirname(path('backups', name)), { recursive: true });
    writeFileSync(path('backups', name), bytes);
  }
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'sluice-recover-'));
  rig = new BackupRig();
  rig.keys = keyring(OLD_KEY);
  await rig.start();
  await rig.order(3);
  for (const directory of ['volume', 'secrets']) mkdirSync(path(directory));
  copyBackups();
  writeFileSync(path('secrets', 'encryption-key'), NEW_KEY);
  writeFileSync(path('secrets', 'previous-encryption-key-1'), `${OLD_KEY}\n`);
  const location = {
    target: path('backups'),
    book: 'spot',
    namespace: 'ns',
    secrets: path('secrets'),
    encrypted: true,
  };
  flags = { ...location, pod: 'new-0', data: path('volume', 'data'), recoveryId: 'id-1', result: path('result') };
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

test.for([
  { name: 'a bootstrap marks', more: {}, isMarked: true },
  { name: 'a restore in place does not mark', more: { replaces: 'uid-1' }, isMarked: false },
])('$name the data as not yet admitted', async ({ more, isMarked }) => {
  await runRecover({ ...flags, ...more });
  expect(existsSync(path('volume', 'keys', 'bootstrapped'))).toBe(isMarked);
});

test('a restore in place deletes the earlier data of the volume only once it has the new data', async () => {
  const earlier = ['data/timeline', 'log/member.json', 'keys/tls.key'].map((name) => path('volume', name));
  for (const file of earlier) {
    mkdirSync(dirname(file));
    writeFileSync(file, 'earlier');
  }
  const inPlace = { ...flags, uid: 'uid-1', replaces: 'uid-1', toSequence: 4 };
  rmSync(path('backups', 'ns'), { recursive: true });
  await expect(runRecover(inPlace)).rejects.toMatchObject({ code: 'SLUICE_BACKUP_NONE' });
  expect(earlier.filter(existsSync)).toEqual(earlier);

  copyBackups();
  await runRecover(inPlace);
  expect(result()).toMatchObject({ sequence: 4 });
  expect(earlier.filter(existsSync)).toEqual([]);

  writeFileSync(path('volume', 'data', 'timeline'), 'later');
  await runRecover(inPlace);
  expect(readFileSync(path('volume', 'data', 'timeline'), 'utf8')).toBe('later');
});

test('a restore outside a pod does not touch the keys beside its directory', async () => {
  const { recoveryId: _, ...standalone } = flags;
  writeFileSync(path('volume', 'keys'), 'mine');
  await runRecover(standalone);
  expect(readFileSync(path('volume', 'keys'), 'utf8')).toBe('mine');
});

test('a restore reports its result, and reports it again after the book has run and the backups are gone', async () => {
  await runRecover({ ...flags, toSequence: 4 });
  const expected = { uid: 'uid-1', sequence: 4, time: '2026-01-01T00:00:20.000Z' };
  expect(result()).toEqual(expected);
  const { exchange } = await replayDirectory({ disk, directory: flags.data, warn: () => undefined });
  expect({ open: exchange.orders.openIds('a'), to: exchange.lastRestore?.toSequence }).toEqual({ open: [3, 4], to: 4 });
  for (const name of ['result', 'backups', 'volume/data']) rmSync(path(name), { recursive: true });
  mkdirSync(path('volume', 'log'));
  writeFileSync(path('volume', 'log', 'member.json'), '{}');
  await runRecover({ ...flags, toSequence: 4 });
  expect(result()).toEqual(expected);
});

test('data of any other origin fails with SLUICE_BACKUP_VOLUME_IN_USE, and is skipped without a recovery ID', async () => {
  const inUse = { code: 'SLUICE_BACKUP_VOLUME_IN_USE' };
  await runRecover(flags);
  await expect(runRecover({ ...flags, recoveryId: 'id-2' })).rejects.toMatchObject(inUse);
  rmSync(path('volume', 'data.recovery.json'));
  await expect(runRecover(flags)).rejects.toMatchObject(inUse);
  expect(await runRecover({ ...flags, recoveryId: '' })).toBe(
    'Skipping the restore: this pod is not the first member, or its volume already has data.',
  );
});

test('a failed restore leaves nothing behind, and a corrected one succeeds', async () => {
  mkdirSync(path('volume', 'data.part'));
  await expect(runRecover({ ...flags, toSequence: 99 })).rejects.toMatchObject({ code: 'SLUICE_BACKUP_NONE' });
  await expect(runRecover({ ...flags, secrets: path('volume') })).rejects.toMatchObject({
    code: 'SLUICE_BACKUP_SECRET',
  });
  expect(readdirSync(path('volume'))).toEqual([]);
  await runRecover({ ...flags, recoveryId: 'id-2', toTime: '2026-01-01T01:00:17+01:00' });
  expect(result()).toEqual({ uid: 'uid-1', sequence: 3, time: '2026-01-01T00:00:17.000Z' });
});

test('a restore in place prints the blocked accounts, and keeps the list on the volume', async () => {
  rig.book.append([{ kind: 'kill', timeMs: rig.clock.now(), account: 'alice', blocked: true }]);
  await rig.order();
  copyBackups();
  const inPlace = { ...flags, replaces: 'uid-1', toSequence: 4 };
  const output = await runRecover(inPlace);
  expect(output).toContain('\nBlocked account: alice\nRecovered the order book up to command 4');
  expect(readFileSync(path('volume', 'data.restore.txt'), 'utf8')).toContain('Blocked account: alice');
  expect(await runRecover(inPlace)).toBe(output);
});

test('Cancel a bid, withdraw everything, and restore to before that as a new OrderBook', async () => {
  const timeMs = rig.clock.now();
  const funds = { kind: 'transfer', timeMs, account: 'alice', asset: 'EUR', amount: 10n ** 9n } as const;
  const withdrawal = { ...funds, type: 'withdrawal', id: 'payout' } as const;
  rig.book.append([
    { kind: 'balances', timeMs, feeAccount: 'fees' },
    { kind: 'asset', name: 'EUR', decimals: 6 },
    { kind: 'asset', name: 'BTC', decimals: 4 },
    { kind: 'settlement', symbol: 'BTC-EUR', base: 'BTC', quote: 'EUR' },
    { ...funds, type: 'deposit', id: 'euros' },
    { ...funds, type: 'deposit', id: 'coins', account: 'bob', asset: 'BTC' },
    place({ account: 'alice', timeMs }),
  ]);
  const toSequence = rig.book.exchange.sequence;
  // Switching the kill switch on and off cancels the bid.
  const killSwitch = { kind: 'kill', timeMs, account: 'alice' } as const;
  rig.book.append([{ ...killSwitch, blocked: true }, { ...killSwitch, blocked: false }, withdrawal]);
  await rig.clock.advance(10_000);
  copyBackups();
  const output = await runRecover({ ...flags, toSequence });

  const store = await Store.start({ directory: flags.data, clock: systemClock, log: createLogger('test', 'silent') });
  try {
    const sequencer = new Sequencer({ exchange: store.exchange, log: store.log, maxPending: 10 });
    const ask = place({ account: 'bob', side: 1, timeMs });
    expect(await sequencer.submit(ask)).toMatchObject({ kind: 'order', trades: [] });
    expect(await sequencer.submit(place({ account: 'alice', timeMs }))).toMatchObject({ rejection: 'accountBlocked' });
    expect(await sequencer.submit(withdrawal)).toMatchObject({ transferred: { balance: { available: 0n } } });
  } finally {
    await store.close();
  }
  expect(output).toMatch(/will be blocked: alice\. .* "kubectl sluice book unblock /);
  expect(readFileSync(path('volume', 'data.restore.txt'), 'utf8')).toContain('Blocked account: alice');
  expect(result()).toMatchObject({ sequence: toSequence });
});

test.for([{ toSequence: 3 }, { toTime: '2026-01-01T00:00:17Z' }])(
  'The first restore did not go back far enough: %o',
  async (target) => {
    const { exchange } = await restoreInPlace(rig.archive(), { toSequence: 4 }, rig.archive());
    const { sequence } = exchange;
    const second = rig.archive().other('ns/spot/uid-2');
    const point = { sequence, timeMs: rig.clock.now() };
    const progress = { entry: 1, epoch: 1, lastSequence: sequence };
    await second.writeSnapshot(point, { progress, content: encodeExchange(exchange) }, rig.keys.current);
    await second.writeWatermark(point, rig.keys.current);
    copyBackups();
    for (const replaces of ['uid-2', '']) {
      await runRecover({ ...flags, ...target, uid: 'uid-2', replaces, data: path('volume', `data${replaces}`) });
      expect(result()).toMatchObject({ uid: 'uid-1', sequence: 3 });
    }
  },
);

test.for(['2026-01-01T00:00:17', '2026-02-30T00:00:00Z', '2026-01-01', '1'])(
  'the time %s is refused',
  async (toTime) => {
    await expect(runRecover({ ...flags, toTime })).rejects.toThrow(UsageError);
  },
);

test('every failure ends with one line of a code and a message under 1,000 characters', () => {
  const long = 'first\nsecond '.repeat(200);
  for (const error of [new CodedError(errors.backupGap, long), new UsageError(long), new TypeError(long), long]) {
    const { exitCode, lines } = describeFailure(error);
    expect(exitCode).not.toBe(0);
    expect(lines.at(-1)).toMatch(/^(?=.{1,999}$)SLUICE_[A-Z_]+: first second/);
  }
});
