import { describe, expect, onTestFinished, test } from 'vitest';
import type { Command } from '../exchange/command.ts';
import { place } from '../exchange/testing/command-flow.ts';
import { decodeExchange, encodeExchange } from '../log/snapshot.ts';
import { HALTED } from '../matching/book.ts';
import { claim } from './ownership/record.ts';
import { protectedRestore } from './protected-restore.ts';
import { BackupRig, keyring } from './testing/backup-rig.ts';

const timeMs = 1_000;
const transfer = (type: 'deposit' | 'withdrawal', account: string) =>
  ({ kind: 'transfer', id: `${type}-${account}`, timeMs, type, account, asset: 'EUR', amount: 10n ** 9n }) as const;
const OLD_KEY = 'o'.repeat(32);

/** Archives the deposits of three accounts, which are the recovery target. */
async function funded() {
  const rig = new BackupRig();
  onTestFinished(() => rig.stop());
  rig.keys = keyring(OLD_KEY);
  await rig.start();
  /** Writes the commands to their own segment, and resolves to the last sequence number. */
  const archive = async (...commands: Command[]): Promise<number> => {
    rig.book.append(commands);
    await rig.clock.advance(10_000);
    return rig.book.exchange.sequence;
  };
  const toSequence = await archive(
    { kind: 'balances', timeMs, feeAccount: 'fees' },
    { kind: 'asset', name: 'EUR', decimals: 6 },
    { kind: 'asset', name: 'BTC', decimals: 4 },
    { kind: 'settlement', symbol: 'BTC-EUR', base: 'BTC', quote: 'EUR' },
    { kind: 'key', id: 'leaked', account: 'alice', publicKey: '', readOnly: false, description: '', createdMs: timeMs },
    ...['alice', 'bob', 'carol'].map((account) => transfer('deposit', account)),
  );
  const restoreNewBook = async (source = rig.archive()) => {
    const { exchange, report = [] } = await protectedRestore(source, { toSequence });
    return { exchange, report, blocked: [...exchange.blocked].sort() };
  };
  return { rig, archive, toSequence, restoreNewBook };
}

test('a new book keeps revocations and halts, and issues no ID again', async () => {
  const { archive, toSequence, restoreNewBook } = await funded();
  const last = await archive(
    { ...transfer('deposit', 'dave'), asset: 'BTC' },
    place({ account: 'dave', side: 1 }),
    place({ account: 'bob' }),
    { kind: 'revokeKey', id: 'leaked' },
    { kind: 'phase', timeMs, symbol: 'BTC-EUR', phase: 'halted' },
    { kind: 'symbol', name: 'SOL-EUR', tickSize: '1', lotSize: '1' },
  );
  const { exchange } = await restoreNewBook();
  expect(exchange).toMatchObject({ sequence: last + 1 + 1e10, lastRestore: { toSequence } });
  expect(exchange.keys.byId.size).toBe(0);
  expect(exchange.markets.get('BTC-EUR')).toMatchObject({ tradeSequence: 1 + 1e10, book: { phase: HALTED } });
});

test('a later restore of the same backups issues none of the IDs of an earlier one that left no trace', async () => {
  const { rig } = await funded();
  const startAfter = async (ms: number) =>
    (await protectedRestore(rig.archive(), { nowMs: rig.clock.now() + ms })).exchange.sequence;
  // 100,000 commands in each of 60 seconds.
  expect((await startAfter(120_000)) - (await startAfter(60_000))).toBe(6_000_000);
});

test('an account with an undone withdrawal can enter only that one, until it is unblocked', async () => {
  const { archive, restoreNewBook } = await funded();
  const upgrade = { kind: 'upgradeLedger', timeMs, feeAccount: 'fees' } as const;
  const paid = { ...transfer('withdrawal', 'alice'), amount: 10n ** 8n, isFinal: true };
  await archive(upgrade, paid);
  const exchange = decodeExchange(encodeExchange((await restoreNewBook()).exchange));
  exchange.apply(upgrade, 1);
  expect(exchange.apply({ ...paid, id: 'new' }, 1)).toMatchObject({ rejection: 'accountBlocked' });
  expect(exchange.apply({ ...paid, id: 'other', isFinal: false }, 1)).toMatchObject({ rejection: 'accountBlocked' });
  for (const changed of [{ amount: paid.amount + 1n }, { amount: 1n, isFinal: false }, { asset: 'BTC' }])
    expect(exchange.apply({ ...paid, ...changed }, 1)).toMatchObject({ rejection: 'accountBlocked' });
  expect(exchange.apply(paid, 1)).toMatchObject({ transferred: { repeated: false } });
  exchange.apply({ kind: 'kill', timeMs, account: 'alice', blocked: false }, 1);
  expect(exchange.apply({ ...paid, id: 'new' }, 1)).toMatchObject({ rejection: 'accountBlocked' });
  expect(exchange.apply({ ...paid, id: 'later' }, 1)).toMatchObject({ transferred: { repeated: false } });
});

test('a restore to the newest state blocks no further account and reports nothing', async () => {
  const { rig, archive } = await funded();
  const last = await archive(transfer('withdrawal', 'alice'), { kind: 'kill', timeMs, account: 'bob', blocked: true });
  for (const limit of [{}, { toSequence: last }]) {
    const { exchange, report = [] } = await protectedRestore(rig.archive(), limit);
    expect({ blocked: [...exchange.blocked], report }).toEqual({ blocked: ['bob'], report: [] });
  }
});

describe('a restore to an earlier point compares with the newest readable state', () => {
  const everyone = ['alice', 'bob', 'carol', 'fees'];
  const unchecked = (sequence: number, cause: string) =>
    expect.stringMatching(`^The commands after ${sequence} could not be checked\\. .*${cause}`);

  test.for(['damaged', 'missing'])('if the last segment is %s', async (fault) => {
    const { rig, archive, restoreNewBook } = await funded();
    const readable = await archive(transfer('withdrawal', 'alice'));
    const segment = rig.segmentOf(await archive(transfer('withdrawal', 'bob')));
    if (fault === 'damaged') rig.damage(segment);
    else rig.target.objects.delete(segment);
    const { blocked, report } = await restoreNewBook();
    expect(blocked).toEqual(everyone);
    expect(report[0]).toEqual(unchecked(readable, fault));
  });

  test('if the segment right after the target is damaged', async () => {
    const { rig, archive, toSequence, restoreNewBook } = await funded();
    rig.damage(rig.segmentOf(await archive(transfer('withdrawal', 'alice'))));
    const { exchange, blocked, report } = await restoreNewBook();
    expect([blocked, report[0]]).toEqual([everyone, unchecked(toSequence, 'damaged')]);
    const withdrawal = transfer('withdrawal', 'alice');
    expect(exchange.apply({ ...withdrawal, isFinal: true }, 1)).toMatchObject({ rejection: 'accountBlocked' });
    expect(exchange.apply(withdrawal, 1)).toMatchObject({ transferred: { repeated: false } });
  });

  test('if a later snapshot bridges a damaged segment', async () => {
    const { rig, archive, restoreNewBook } = await funded();
    const segment = rig.segmentOf(await archive(transfer('withdrawal', 'alice')));
    await rig.snapshot();
    rig.damage(segment);
    const { blocked, report } = await restoreNewBook();
    expect(blocked).toEqual(['alice']);
    expect(report.join()).not.toContain('could not be checked');
  });

  test('if more snapshots are damaged than a restore skips', async () => {
    const { rig, archive, restoreNewBook } = await funded();
    for (const account of ['alice', 'bob', 'carol']) {
      await archive(transfer('withdrawal', account));
      await rig.snapshot();
    }
    for (const name of rig.target.names('/snapshot-').slice(1)) rig.damage(name);
    expect((await restoreNewBook()).report).toContain('Blocked account: carol (undone withdrawal)');
  });

  test('if the key of the newest backups is lost', async () => {
    const { rig, archive, restoreNewBook } = await funded();
    const readable = await archive(transfer('withdrawal', 'alice'));
    rig.keys = keyring('n'.repeat(32), OLD_KEY);
    await rig.start();
    await archive(transfer('withdrawal', 'bob'));
    const { blocked, report } = await restoreNewBook(rig.archive(keyring(OLD_KEY)));
    expect(blocked).toEqual(everyone);
    expect(report[0]).toEqual(unchecked(readable, 'is encrypted with key'));
  });
});

test.for(['uid-2', 'restored', 'unrelated'])('a restore takes the later history %s into account', async (uid) => {
  const { rig, restoreNewBook } = await funded();
  const { exchange } = await protectedRestore(rig.archive(), {});
  exchange.apply(transfer('withdrawal', 'alice'), 1);
  const later = rig.archive().sibling(uid);
  const point = { sequence: exchange.sequence, timeMs: rig.clock.now() + 60_000 };
  const progress = { entry: 1, epoch: 1, lastSequence: point.sequence };
  await later.writeSnapshot(point, { progress, content: encodeExchange(exchange) }, rig.keys.current);
  await later.writeWatermark(point, rig.keys.current);
  if (uid !== 'unrelated') await later.ownership.update((record) => claim(record, later.path, rig.archive().path));
  const restored = await restoreNewBook();
  expect(restored.exchange.sequence).toBeGreaterThan(exchange.sequence);
  if (uid === 'unrelated') expect(restored.report).toEqual([expect.stringContaining('unrelated has later backups')]);
  else expect(restored.blocked).toEqual(['alice']);
  if (uid === 'uid-2') expect((await restoreNewBook(later)).blocked).toEqual(['alice']);
});

test('the report of a second restore has one total, and lists a withdrawal that was entered again once', async () => {
  const { rig, archive, restoreNewBook } = await funded();
  await archive(transfer('withdrawal', 'alice'));
  const { exchange } = await restoreNewBook();
  for (const account of ['alice', 'bob']) exchange.apply(transfer('withdrawal', account), 1);
  const later = rig.archive().sibling('restored');
  const point = { sequence: exchange.sequence, timeMs: rig.clock.now() + 60_000 };
  const progress = { entry: 1, epoch: 1, lastSequence: point.sequence };
  await later.writeSnapshot(point, { progress, content: encodeExchange(exchange) }, rig.keys.current);
  await later.writeWatermark(point, rig.keys.current);
  await later.ownership.update((record) => claim(record, later.path, rig.archive().path));
  const { report } = await restoreNewBook();
  expect(report.filter((line) => /^(The restore undoes|Undone transfer)/.test(line))).toEqual([
    expect.stringContaining('0 deposits and 2 withdrawals'),
    expect.stringContaining('withdrawal-alice'),
    expect.stringContaining('withdrawal-bob'),
  ]);
});
