import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@sluice/runtime/telemetry';
import { it } from 'vitest';
import { Exchange } from '../exchange/exchange.ts';
import type { ExchangeListener } from '../exchange/listener.ts';
import { btc, eth, listing, place } from '../exchange/testing/command-flow.ts';
import { diskError, MemoryDisk } from '../log/journal/testing/memory-disk.ts';
import { Sequencer } from '../log/sequencer.ts';
import { Store } from '../log/store.ts';
import { Outbox } from './outbox.ts';
import { outboxName, outboxStarts, readOutboxHeader, tradeOffset, tradesIn } from './outbox-segment.ts';
import { tradeOf } from './testing/made-up-trades.ts';
import { readTrade, TRADE_BYTES } from './trade-record.ts';

const directory = '/data';
/** Each file holds three trades. */
const segmentBytes = TRADE_BYTES * 3;

it('after a restart the outbox continues from the trades in its files', checkReplay);
it('a power failure loses no synced trade', checkPowerCuts);
it('no snapshot is ahead of the trades on disk', checkSnapshots);
it('no snapshot is written if the trades before it cannot be synced', checkUnsyncedTrades);
it('trades of another history are rejected', checkOtherTrades);
it('a torn trade and a torn file are repaired, and other damage is rejected', checkDamage);
it('trades are buffered while the disk is full, and a failed sync is permanent', checkFailingDisk);
it('files are deleted once their trades are acknowledged, except for the retained trades', checkTrim);

/**
 * Creates an outbox on `disk` for a book whose snapshot covers `base` trades and whose journal replays trades up to
 * `last`.
 */
function outboxOf(disk: MemoryDisk, base: number, last: number, world = 0) {
  const outbox = new Outbox({
    disk,
    directory,
    segmentBytes,
    keepBytes: TRADE_BYTES * 2,
    pause: () => new Promise((resolve) => setImmediate(resolve)),
  });
  const exchange = new Exchange();
  const markets = [btc, eth].map((config) => exchange.addMarket(config));
  for (const [index, market] of markets.entries()) market.tradeSequence = Math.floor((base + 1 - index) / 2);
  exchange.tradeNumber = base;
  const listener: ExchangeListener = outbox.listen(exchange);
  const note = (from: number, to: number): void => {
    for (let number = from; number <= to; number++) {
      const { symbol, trade } = tradeOf(number, world);
      const market = markets[symbol];
      if (market !== undefined) listener.trade?.(market, trade);
    }
  };
  note(base + 1, last);
  return { outbox, note };
}

async function written(disk: MemoryDisk, last: number): Promise<Outbox> {
  const { outbox, note } = outboxOf(disk, 0, 0);
  await outbox.open();
  for (let number = 1; number <= last; number++) {
    note(number, number);
    outbox.flush();
  }
  await outbox.sync();
  return outbox;
}

/** Throws unless the files hold exactly the trades `from` … `to`. */
async function expectTrades(disk: MemoryDisk, from: number, to: number, what: string): Promise<void> {
  let next = from;
  for (const start of outboxStarts(await disk.list())) {
    const bytes = await disk.read(join(directory, outboxName(start)));
    equal(readOutboxHeader(bytes)?.first, start, `head of file ${start}, ${what}`);
    for (let number = start; number < start + tradesIn(bytes.length); number++) {
      equal(number, next++, `numbers, ${what}`);
      equal(
        JSON.stringify(readTrade(bytes, tradeOffset(start, number))),
        JSON.stringify(tradeOf(number)),
        `trade, ${what}`,
      );
    }
  }
  equal(next - 1, to, `last trade, ${what}`);
}

async function checkReplay(): Promise<void> {
  const disk = new MemoryDisk();
  const outbox = await written(disk, 10);
  equal(outbox.written, 10, 'trades written');
  await expectTrades(disk, 1, 10, 'as written');
  for (const base of [0, 4, 10]) {
    const again = outboxOf(disk, base, 12);
    await again.outbox.open();
    await expectTrades(disk, 1, 12, `replayed after ${base}`);
  }
  // Publishing was enabled after five trades, and there have been none since.
  const late = new MemoryDisk();
  await outboxOf(late, 5, 5).outbox.open();
  const header = readOutboxHeader(await late.read(join(directory, outboxName(6))));
  equal(header?.origin, 6, 'origin of an outbox that begins late');
  // A gap in the trade numbers remains detectable, because the trades after the gap start a new outbox file.
  const hole = new MemoryDisk();
  await written(hole, 7);
  await outboxOf(hole, 8, 10).outbox.open();
  equal(outboxStarts(await hole.list()).at(-1), 9, 'first trade behind a hole');
}

/** Checks that a replay from the last sync repairs whatever a power failure leaves after that sync. */
async function checkPowerCuts(): Promise<void> {
  for (const synced of [0, 1, 3, 5, 6, 7]) {
    const disk = new MemoryDisk();
    const { outbox, note } = outboxOf(disk, 0, 0);
    await outbox.open();
    for (let number = 1; number <= 10; number++) {
      note(number, number);
      outbox.flush();
      if (number === synced) await outbox.sync();
      await new Promise((resolve) => setImmediate(resolve));
    }
    await new Promise((resolve) => setImmediate(resolve));
    for (let keep = 0; keep <= TRADE_BYTES * 2; keep += 5) {
      const left = disk.afterPowerCut(keep);
      const again = outboxOf(left, synced, 11);
      await again.outbox.open();
      await expectTrades(left, 1, 11, `synced at ${synced}, ${keep} bytes more`);
    }
  }
}

/** Checks with a real store that a power failure never leaves a snapshot without the trades that precede it. */
async function checkSnapshots(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-outbox-'));
  try {
    let disk = new MemoryDisk();
    for (let life = 1; life <= 3; life++) {
      const { outbox, store } = await openBoth(disk, folder);
      const { exchange, log } = store;
      const sequencer = new Sequencer({ exchange, log, maxPending: 100, onQuiet: () => store.snapshotIfDue() });
      sequencer.onApplied.add(() => outbox.flush());
      if (life === 1) for (const command of listing) await sequencer.submit(command);
      for (let index = 0; index < 60; index++) {
        await sequencer.submit(place({ side: index % 2 === 0 ? 0 : 1, account: `a${index % 3}` }));
        if (index % 10 === 0) await new Promise((resolve) => setTimeout(resolve, 1));
      }
      await sequencer.stop();
      await new Promise((resolve) => setTimeout(resolve, 5));
      const left = disk.afterPowerCut(0);
      await store.close();
      await expectDense(left, folder, life * 30);
      disk = left;
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function checkUnsyncedTrades(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-outbox-'));
  const snapshotsAfter = async (beforeSnapshot: () => Promise<void>): Promise<number> => {
    const disk = new MemoryDisk();
    const store = await Store.start({ directory: folder, disk, log: createLogger('test', 'silent'), beforeSnapshot });
    const sequencer = new Sequencer({ exchange: store.exchange, log: store.log, maxPending: 100 });
    await sequencer.submitAll(listing);
    await sequencer.stop();
    await store.close();
    return (await disk.list()).filter((name) => name.startsWith('snapshot-')).length;
  };
  try {
    assert.equal(await snapshotsAfter(() => Promise.resolve()), 1);
    assert.equal(await snapshotsAfter(() => Promise.reject(new Error('the sync failed'))), 0);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Opens a store that takes frequent snapshots, and its outbox. */
async function openBoth(disk: MemoryDisk, folder: string) {
  const outbox = new Outbox({
    disk,
    directory: folder,
    segmentBytes,
    keepBytes: 0,
    pause: () => Promise.resolve(),
  });
  const store = await Store.start({
    directory: folder,
    disk,
    log: createLogger('test', 'silent'),
    snapshotEvery: 7,
    snapshotPauseMs: 0,
    listeners: (exchange) => [outbox.listen(exchange)],
    beforeSnapshot: () => outbox.sync(),
  });
  await outbox.open();
  return { outbox, store };
}

/** Simulates a restart after a power failure, and throws if a trade is missing. */
async function expectDense(disk: MemoryDisk, folder: string, trades: number): Promise<void> {
  const copy = disk.afterPowerCut(0);
  const { store } = await openBoth(copy, folder);
  let next = 1;
  for (const start of outboxStarts(await copy.list())) {
    equal(start, next, 'first trade of a file after a power cut');
    next += tradesIn((await copy.read(join(folder, outboxName(start)))).length);
  }
  equal(next - 1, trades, 'trades after a power cut');
  await store.close();
}

async function checkOtherTrades(): Promise<void> {
  const disk = new MemoryDisk();
  await written(disk, 10);
  await rejects(outboxOf(disk, 4, 12, 1).outbox.open(), 'SLUICE_OUTBOX_DIFFERS', 'another history');
  await rejects(outboxOf(disk, 4, 9).outbox.open(), 'SLUICE_OUTBOX_DIFFERS', 'a book that has made fewer trades');
  await expectTrades(disk, 1, 10, 'rejected');
}

async function checkDamage(): Promise<void> {
  const disk = new MemoryDisk();
  await written(disk, 10);
  const path = join(directory, outboxName(4));
  const bytes = await disk.read(path);
  const flipped = bytes.slice();
  flipped[tradeOffset(4, 5) + 5] = (flipped[tradeOffset(4, 5) + 5] ?? 0) ^ 1;
  const damaged = disk.with(path, flipped);
  await outboxOf(damaged, 3, 10).outbox.open();
  await expectTrades(damaged, 1, 10, 'a damaged trade that was made again');
  const headless = disk.with(join(directory, outboxName(1)), new Uint8Array(bytes.length));
  await rejects(outboxOf(headless, 0, 10).outbox.open(), 'SLUICE_OUTBOX_DAMAGED', 'a head of zeros');
  const begun = disk.with(join(directory, outboxName(13)), new Uint8Array(9));
  await outboxOf(begun, 10, 11).outbox.open();
  await expectTrades(begun, 1, 11, 'a file that was only begun');
}

async function checkFailingDisk(): Promise<void> {
  const full = new MemoryDisk();
  const { outbox, note } = outboxOf(full, 0, 0);
  await outbox.open();
  let isFull = true;
  full.fault = ({ kind }) => (isFull && kind === 'write' ? { error: diskError('ENOSPC'), keep: 7 } : undefined);
  note(1, 5);
  outbox.flush();
  await new Promise((resolve) => setTimeout(resolve, 5));
  await rejects(outbox.sync(), 'SLUICE_DISK_FULL', 'a sync on a full disk');
  isFull = false;
  for (let tries = 0; tries < 100 && outbox.written < 5; tries++)
    await new Promise((resolve) => setTimeout(resolve, 1));
  await outbox.sync();
  await expectTrades(full, 1, 5, 'when there is room again');

  const broken = new MemoryDisk();
  const other = outboxOf(broken, 0, 0);
  await other.outbox.open();
  broken.fault = ({ kind }) => (kind === 'datasync' ? { error: diskError('EIO') } : undefined);
  other.note(1, 2);
  other.outbox.flush();
  await rejects(other.outbox.sync(), 'SLUICE_OUTBOX_FAILED', 'a sync that fails');
  broken.fault = () => undefined;
  await rejects(other.outbox.sync(), 'SLUICE_OUTBOX_FAILED', 'a sync after one that failed');
}

async function checkTrim(): Promise<void> {
  const disk = new MemoryDisk();
  const outbox = await written(disk, 15);
  // The outbox retains two trades before the last acknowledged one, so trades from 5 on must remain when 7 are
  // acknowledged. Each file holds three trades.
  for (const [acknowledged, first] of [
    [0, 1],
    [4, 1],
    [7, 4],
    [15, 13],
  ] as const) {
    await outbox.trim(acknowledged);
    await expectTrades(disk, first, 15, `${acknowledged} acknowledged`);
    equal(outbox.first, first, 'oldest trade kept');
  }
  await outboxOf(disk, 2, 15).outbox.open();
  await expectTrades(disk, 13, 15, 'replayed from before what was trimmed');
}

async function rejects(promise: Promise<unknown>, code: string, what: string): Promise<void> {
  const error: unknown = await promise.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  equal((error as { code?: string } | undefined)?.code, code, what);
}

function equal(actual: unknown, expected: unknown, what: string): void {
  assert.equal(actual, expected, `${what}: ${String(actual)} instead of ${String(expected)}`);
}
