import { beforeEach, expect, test } from 'vitest';
import { NO_EXTRA } from '../exchange/command.ts';
import { limitLeg, place } from '../exchange/testing/command-flow.ts';
import { selectHistory } from './histories.ts';
import { restore } from './restore.ts';
import { BackupRig, HOUR_MS } from './testing/backup-rig.ts';

let rig: BackupRig;
beforeEach(async () => {
  rig = new BackupRig();
  await rig.start();
});

const failure = (code: string, message: RegExp) => ({
  code: `SLUICE_BACKUP_${code}`,
  message: expect.stringMatching(message),
});
const spot = { namespace: 'ns', book: 'spot' };

test('a missing log object fails a restore to the newest state or to a time with SLUICE_BACKUP_GAP', async () => {
  await rig.order(9);
  rig.target.objects.delete(rig.segmentOf(6));
  const gap = failure('GAP', /^Commands 6 to 6 are missing .* at most 5/);
  for (const limit of [{}, { toTimeMs: rig.clock.now() - 12_000 }, { toSequence: 8 }]) {
    await expect(rig.restored(limit)).rejects.toMatchObject(gap);
  }
  expect(await rig.restored({ toSequence: 5 })).toBe(rig.ledger.get(5));
});

test('the watermark reveals objects that were deleted from the end of the log', async () => {
  const last = await rig.order(3);
  rig.target.objects.delete(rig.segmentOf(last));
  await expect(rig.restored()).rejects.toMatchObject(failure('GAP', /^Commands 5 to 5 are missing/));
  for (const name of rig.target.names('/head-')) rig.target.objects.delete(name);
  await expect(rig.restored()).rejects.toMatchObject(failure('GAP', /watermark .* is missing/));
  expect(await rig.restored({ toSequence: last - 1 })).toBe(rig.ledger.get(last - 1));
});

test('a renamed watermark does not extend the range', async () => {
  await rig.order();
  const name = rig.target.names('/head-').at(-1) ?? '';
  rig.target.objects.set(`${name.slice(0, -14)}09999999999999`, rig.target.objects.get(name) ?? new Uint8Array(0));
  await expect(rig.restored({ toTimeMs: rig.clock.now() + HOUR_MS })).rejects.toMatchObject({
    code: 'SLUICE_BACKUP_NONE',
  });
});

test('a target that is too early or too late is refused with the restorable range', async () => {
  const last = await rig.order(2);
  await rig.stop();
  const limits = [{ toSequence: 1 }, { toSequence: last + 1 }, { toTimeMs: 0 }, { toTimeMs: rig.clock.now() + 1 }];
  for (const limit of limits) {
    await expect(rig.restored(limit)).rejects.toMatchObject(
      failure('NONE', /is outside the backups .* range: commands 2 to 4, 2026-01-01T\S+ to 2026-01-01T\S+\.$/),
    );
  }
});

test('an idle book can be restored to any time in its reported range', async () => {
  const last = await rig.order(2);
  await rig.clock.advance(HOUR_MS / 2);
  const toTimeMs = Date.parse(rig.range.toTime);
  expect(toTimeMs).toBeGreaterThan(rig.clock.now() - 30_000);
  expect(await restore(rig.archive(), { toTimeMs })).toMatchObject({ exchange: { sequence: last }, timeMs: toTimeMs });
  expect((await restore(rig.archive(), { toTimeMs: Date.parse(rig.range.fromTime) })).exchange.sequence).toBe(2);
});

test('a snapshot with a command from after the target time is not used', async () => {
  const before = await rig.order();
  const aheadMs = rig.clock.now() + 60_000;
  rig.book.append([place({ timeMs: aheadMs })]);
  await rig.snapshot();
  expect(await rig.restored({ toTimeMs: aheadMs - 1 })).toBe(rig.ledger.get(before));
});

test('a sequence number between the two orders of an OCO is refused', async () => {
  const stop = { ...limitLeg, price: 90, extra: { ...NO_EXTRA, stopPrice: 91 } };
  rig.book.append([{ kind: 'oco', timeMs: rig.clock.now(), account: 'a', symbol: 'BTC-EUR', stop, limit: limitLeg }]);
  await rig.order();
  await expect(rig.restored({ toSequence: 3 })).rejects.toMatchObject(failure('NONE', /Set toSequence to 2 or 4/));
});

test('a damaged snapshot is replaced by the previous one and the log', async () => {
  await rig.order(2);
  await rig.snapshot();
  await rig.order();
  rig.damage(rig.target.names('/snapshot-').at(-1) ?? '');
  expect(await rig.restored()).toBe(rig.newest);
  rig.damage(rig.segmentOf(3));
  await expect(rig.restored()).rejects.toMatchObject(failure('DAMAGED', /log-0+3-0+3 is damaged/));
});

test.for([0, 1, 2, 4])('a restore is exact when the log is merged before its read number %i', async (reads) => {
  await rig.order(6);
  let remaining = reads;
  rig.target.before = (operation) => operation === 'read' && remaining-- === 0 && rig.clock.advance(310_000);
  expect(await rig.restored()).toBe(rig.newest);
  expect(rig.segmentOf(8)).toMatch(/log-0+3-0+8$/);
});

test('a target that is pruned during the restore is refused as outside the backups', async () => {
  rig.retentionMs = 60_000;
  await rig.start();
  const toSequence = (await rig.order(3)) - 1;
  await rig.snapshot();
  let remaining = 1;
  rig.target.before = (_, name) => name.includes('/log-') && remaining-- === 1 && rig.clock.advance(310_000);
  await expect(rig.restored({ toSequence })).rejects.toMatchObject(failure('NONE', /outside the backups/));
});

test('two histories under one name are refused and listed, unless the request names one', async () => {
  await rig.order(3);
  expect(await selectHistory(rig.target, spot)).toBe('uid-1');
  for (const name of rig.target.names('/snapshot-'))
    rig.target.objects.set(name.replace('uid-1', 'uid-2'), Buffer.alloc(1));
  await expect(selectHistory(rig.target, spot)).rejects.toMatchObject(
    failure('AMBIGUOUS', /Set --uid .*uid-1 \(commands 2 to 5, .*uid-2 \(commands 2 to 2, /),
  );
  expect(await selectHistory(rig.target, { ...spot, uid: 'uid-2' })).toBe('uid-2');
});

test('a wrong name, namespace or uid is refused with the ones that exist', async () => {
  for (const wrong of [{ book: 'sport' }, { namespace: 'other' }]) {
    await expect(selectHistory(rig.target, { ...spot, ...wrong })).rejects.toMatchObject(
      failure('NONE', /no backups of an order book named .* backups of: ns\/spot\.$/),
    );
  }
  await expect(selectHistory(rig.target, { ...spot, uid: 'x' })).rejects.toMatchObject(
    failure('NONE', /no backups with uid x .* one of: uid-1 \(commands/),
  );
});
