import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listing, place } from '../../exchange/testing/command-flow.ts';
import { disk } from '../../log/journal/disk.ts';
import { Sequencer } from '../../log/sequencer.ts';
import { digest } from '../../log/snapshot.ts';
import { Store } from '../../log/store.ts';
import { Archive } from '../archive.ts';
import { restore } from '../restore.ts';
import { MemoryTarget } from '../testing/memory-target.ts';
import { JournalArchiver } from './journal-archiver.ts';

const log = createLogger('test', 'silent');
const DAY_MS = 86_400_000;

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-journal-backups-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [clock, target] = [new VirtualClock(), new MemoryTarget()];
  const archive = new Archive({
    target,
    folder: 'standalone/book/uid/',
    keys: async () => ({ current: undefined, all: [] }),
  });
  async function start(name = 'data') {
    const directory = join(folder, name);
    const store = await Store.start({ directory, log, disk, segmentBytes: 1_024 });
    const { exchange } = store;
    const sequencer = new Sequencer({ exchange, log: store.log, maxPending: 100 });
    if (exchange.sequence === 0) await sequencer.submitAll(listing);
    const archiver = await JournalArchiver.open(
      { clock, log, archive, directory, retentionMs: 3 * DAY_MS },
      exchange.sequence,
    ).catch((error) => store.close().then(() => Promise.reject(error)));
    const placeOrders = async (count: number, price = 100) => {
      for (let placed = 0; placed < count; placed++) await sequencer.submit(place({ price, timeMs: clock.now() }));
    };
    const backUp = (onArchived?: () => void) =>
      archiver.archive({ sequence: exchange.sequence, timeMs: clock.now() }, onArchived);
    return { exchange, placeOrders, backUp, close: () => store.close() };
  }
  const restored = async (toSequence?: number) => digest((await restore(archive, { toSequence })).exchange);
  return { folder, clock, target, start, restored };
}

test('every command is restorable after a restart and an outage of the target', async () => {
  const { target, start, restored } = setUp();
  const before = await start();
  await before.backUp();
  await before.placeOrders(3);
  const early = digest(before.exchange);
  await before.close();
  const book = await start();
  await book.placeOrders(3);
  vi.spyOn(target, 'write').mockRejectedValueOnce(new Error('unavailable'));
  await expect(book.backUp()).rejects.toThrow('unavailable');
  await book.backUp();
  expect([await restored(5), await restored()]).toEqual([early, digest(book.exchange)]);
  await book.close();
});

test('after the target is emptied, nothing counts as archived until it can be restored again', async () => {
  const { target, start, restored } = setUp();
  const book = await start();
  await book.backUp();
  target.objects.clear();
  await book.placeOrders(1);
  const onArchived = vi.fn();
  await book.backUp(onArchived);
  expect(onArchived).not.toHaveBeenCalled();
  await book.backUp(onArchived);
  expect([onArchived.mock.calls, await restored()]).toEqual([[[book.exchange.sequence]], digest(book.exchange)]);
  await book.close();
});

test('a snapshot follows commands that the journal has discarded', async () => {
  const { start, restored } = setUp();
  for (let run = 0; run < 4; run++) {
    const book = await start();
    await book.placeOrders(30);
    if (run === 0 || run === 3) await book.backUp();
    if (run === 3) expect(await restored()).toBe(digest(book.exchange));
    await book.close();
  }
  await expect(restored(40)).rejects.toMatchObject({ code: 'SLUICE_BACKUP_GAP' });
});

test.each([1, 3, 5])(
  'a copy of the data directory that lacks 3 commands and has %i others is refused',
  async (count) => {
    const { folder, clock, start, restored } = setUp();
    await (await start()).close();
    cpSync(join(folder, 'data'), join(folder, 'copy'), { recursive: true });
    // Neither copy shuts down in an orderly way, so the other has to wait for a minute.
    await clock.advance(61_000);
    const copy = await start('copy');
    await copy.placeOrders(count, 99);
    await copy.close();
    await clock.advance(61_000);
    const book = await start();
    await book.placeOrders(3);
    await book.backUp();
    await book.close();
    await expect(start('copy')).rejects.toMatchObject({ code: 'SLUICE_BACKUP_DIVERGED' });
    expect(await restored()).toBe(digest(book.exchange));
  },
);

test('the backups stay bounded for a month', async () => {
  const { clock, target, start, restored } = setUp();
  const book = await start();
  for (let step = 0; step < 60; step++) {
    await book.placeOrders(1);
    await book.backUp();
    await clock.advance(DAY_MS / 2);
  }
  expect(target.names('/').length).toBeLessThan(20);
  expect(await restored()).toBe(digest(book.exchange));
  await book.close();
});
