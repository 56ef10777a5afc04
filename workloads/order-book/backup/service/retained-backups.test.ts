import { backupReport } from '@sluice/contract';
import { beforeEach, expect, test } from 'vitest';
import { BackupRig, FOLDER, HOUR_MS, keyring } from '../testing/backup-rig.ts';

let rig: BackupRig;
beforeEach(() => {
  rig = new BackupRig();
});

const report = () => backupReport.decode(rig.book.annotations);
const advanceUntil = async (condition: () => boolean): Promise<void> => {
  for (let step = 0; step < 2_000 && !condition(); step++) await rig.clock.advance(5_000);
  expect(condition()).toBe(true);
};

/** Archives three snapshots with orders between them. Resolves to the last command before the second snapshot. */
async function threeSnapshots(): Promise<number> {
  await rig.start();
  const early = await rig.order();
  await rig.snapshot();
  await rig.order();
  await rig.snapshot();
  return early;
}

test('an emptied bucket is reported as a loss, and the range starts at a new snapshot', async () => {
  await threeSnapshots();
  rig.target.objects.clear();
  await rig.clock.advance(20_000);
  expect(report().lostAtMs).toBeDefined();
  expect(rig.range.fromSequence).toBe(rig.book.exchange.sequence);
  expect(await rig.restored()).toBe(rig.newest);
});

test.for(['deleted', 'deleted while the pod is down', 'damaged'])(
  'an old snapshot that is %s shrinks the range, is reported as a loss, and causes a new snapshot',
  async (fault) => {
    const early = await threeSnapshots();
    const [oldest = ''] = rig.target.names('/snapshot-');
    if (fault === 'deleted while the pod is down') await rig.stop();
    if (fault === 'damaged') rig.damage(oldest);
    else rig.target.objects.delete(oldest);
    if (fault === 'deleted while the pod is down') await rig.start();
    await advanceUntil(() => report().lostAtMs !== undefined);
    await rig.clock.advance(15_000);
    expect(rig.range.fromSequence).toBe(early);
    expect(report().backedUpAtMs).toBeGreaterThanOrEqual(report().lostAtMs ?? Number.NaN);
  },
);

test('an old log object that is damaged leaves a gap, also after a restart, until an intact copy is back', async () => {
  const early = await threeSnapshots();
  const name = rig.segmentOf(early);
  const intact = rig.target.objects.get(name) ?? expect.unreachable();
  rig.damage(name);
  await advanceUntil(() => rig.range.gaps === 1);
  const { lostAtMs } = report();
  await rig.start();
  expect(report()).toMatchObject({ lostAtMs, damagedObjects: [name.slice(FOLDER.length)], range: { gaps: 1 } });
  rig.target.objects.set(name, intact);
  await advanceUntil(() => rig.range.gaps === 0);
});

test('a read that the target refuses is not damage', async () => {
  await threeSnapshots();
  const { fromSequence } = rig.range;
  const [oldest] = rig.target.names('/snapshot-');
  let refusals = 0;
  rig.target.refuse((operation, name) => operation === 'read' && name === oldest && ++refusals > 0);
  await advanceUntil(() => refusals > 0);
  await rig.clock.advance(310_000);
  expect(rig.range).toMatchObject({ fromSequence, gaps: 0 });
  expect(report().lostAtMs).toBeUndefined();
});

test.for(['while running', 'with a restart'])(
  'a key that is replaced %s shrinks the range and is reported, until it is a previous key',
  async (when) => {
    rig.keys = keyring('old');
    await threeSnapshots();
    const { fromSequence } = rig.range;
    rig.keys = keyring('new');
    if (when === 'with a restart') await rig.start();
    await rig.clock.advance(15_000);
    expect(rig.range).toMatchObject({ fromSequence: rig.book.exchange.sequence, gaps: 0 });
    expect(report().missingKeys).toEqual([keyring('old').current?.id]);

    rig.keys = keyring('new', 'old');
    await rig.clock.advance(15_000);
    expect(rig.range).toMatchObject({ fromSequence, gaps: 0 });
    expect(report().missingKeys).toEqual([]);
    expect(report().lostAtMs).toBeUndefined();
  },
);

test('the snapshot of an on-demand Backup outlives the retention while its resource exists', async () => {
  rig.retentionMs = HOUR_MS / 2;
  await rig.start();
  const sequence = await rig.order();
  await rig.snapshot('before-upgrade');
  const { name } = rig.records.at(-1) ?? expect.unreachable();
  rig.keep([name]);
  await rig.order(2);
  await advanceUntil(() => rig.range.fromSequence > sequence);
  await rig.clock.advance(610_000);
  expect(await rig.restored({ toSequence: sequence })).toBe(rig.ledger.get(sequence));
  expect(report()).toMatchObject({ missingSnapshots: [], range: { gaps: 0 } });
  expect(report().lostAtMs).toBeUndefined();

  rig.keep([]);
  await advanceUntil(() => !rig.target.objects.has(FOLDER + name));
});
