import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { NO_EXTRA } from '../exchange/command.ts';
import { listing, place } from '../exchange/testing/command-flow.ts';
import { disk } from './journal/disk.ts';
import { SnapshotStore } from './journal/snapshot-store.ts';
import { diskError, MemoryDisk } from './journal/testing/memory-disk.ts';
import { replayDirectory } from './replay.ts';
import { Sequencer } from './sequencer.ts';
import { digest } from './snapshot.ts';
import { Store, type StoreOptions } from './store.ts';

const log = createLogger('test', 'silent');
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-store-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const open = (options: Partial<StoreOptions> = {}): Promise<Store> => {
  return Store.start({ directory: join(folder, 'data'), log, ...options });
};

function sequencerOf(store: Store): Sequencer {
  const { exchange, log } = store;
  return new Sequencer({ exchange, log, maxPending: 10_000, onQuiet: () => store.snapshotIfDue() });
}

async function fill(store: Store, orders: number): Promise<string> {
  const sequencer = sequencerOf(store);
  if (store.exchange.sequence === 0) for (const command of listing) await sequencer.submit(command);
  for (let index = 0; index < orders; index++) {
    await sequencer.submit(
      place({ side: index % 3 === 0 ? 1 : 0, price: 90 + (index % 20), account: `a${index % 5}` }),
    );
  }
  await sequencer.stop();
  return digest(store.exchange);
}

it('writes a snapshot after few commands that made many trades', async () => {
  const memory = new MemoryDisk();
  const store = await open({ disk: memory, snapshotEvery: 1_000, segmentBytes: 1 << 16 });
  const sequencer = sequencerOf(store);
  const iceberg = place({ side: 1, quantity: 1_000, extra: { ...NO_EXTRA, displayQuantity: 1 } });
  for (const command of [...listing, iceberg, place({ quantity: 1_000 })]) await sequencer.submit(command);
  await expect.poll(async () => (await memory.list()).join()).toContain('snapshot-');
  await store.close();
});

it('a reopened store has the same state and a higher epoch', async () => {
  const store = await open();
  const before = await fill(store, 200);
  await store.close();
  const again = await open();
  expect(digest(again.exchange)).toBe(before);
  expect(again.log.epoch).toBe(store.log.epoch + 1);
  await again.close();
});

it('journal segments that the retained snapshots cover are not needed for a restart', async () => {
  const options = { segmentBytes: 2_000, snapshotEvery: 50, snapshotPauseMs: 0 };
  const store = await open(options);
  const before = await fill(store, 400);
  await store.close();
  const files = readdirSync(join(folder, 'data')).sort();
  expect(files.filter((name) => name.startsWith('snapshot-'))).toHaveLength(2);
  expect(files.filter((name) => name.startsWith('journal-'))[0]).not.toBe('journal-00000000000000000001.log');
  const again = await open(options);
  expect(digest(again.exchange)).toBe(before);
  await again.close();
});

it('a busy order book takes a snapshot after the minimum interval, or earlier with a very large backlog', async () => {
  let nowMs = 0;
  const clock = { ...systemClock, monotonic: () => nowMs };
  const store = await open({ snapshotEvery: 50, snapshotPauseMs: 30_000, clock });
  const names = (): string[] => readdirSync(join(folder, 'data')).filter((name) => name.startsWith('snapshot-'));
  const newest = (): number => Math.max(0, ...names().map((name) => Number(/\d+/.exec(name)?.[0])));
  const info = vi.spyOn(log, 'info');
  onTestFinished(() => info.mockRestore());
  // Wait for the log line, because the file appears before the snapshot ends and the minimum interval starts.
  const saved = async (sequence: number): Promise<void> => {
    const line = [expect.objectContaining({ sequence }), 'snapshot written'];
    await expect.poll(() => info.mock.calls).toContainEqual(line);
    expect(newest()).toBe(sequence);
  };
  // The minimum interval between snapshots does not delay the first one.
  await fill(store, 48);
  await saved(50);
  await fill(store, 100);
  expect(store.exchange.sequence).toBe(150);
  expect(newest()).toBe(50);
  nowMs = 30_000;
  await fill(store, 1);
  await saved(151);
  await fill(store, 498);
  expect(newest()).toBe(151);
  await fill(store, 2);
  await saved(651);
  await store.close();
});

it('a snapshot of several chunks passes its checksum', async () => {
  const snapshots = new SnapshotStore(disk, folder);
  const content = Buffer.alloc(1_300_001, 'snapshot of a large book');
  await snapshots.save({ sequence: 7, content });
  expect(content.equals((await snapshots.load(vi.fn()))?.content ?? Buffer.of())).toBe(true);
});

it('a damaged newest snapshot is skipped in favor of the older one and the journal after it', async () => {
  const options = { segmentBytes: 2_000, snapshotEvery: 50, snapshotPauseMs: 0 };
  const store = await open(options);
  const before = await fill(store, 400);
  await store.close();
  const newest =
    readdirSync(join(folder, 'data'))
      .filter((name) => name.startsWith('snapshot-'))
      .sort()
      .at(-1) ?? '';
  const path = join(folder, 'data', newest);
  const bytes = readFileSync(path);
  bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
  writeFileSync(path, bytes);
  const again = await open(options);
  expect(digest(again.exchange)).toBe(before);
  await again.close();
});

it('a snapshot that does not fit on the disk leaves no file behind and loses no data', async () => {
  let full = false;
  const store = await open({
    disk: {
      ...disk,
      open: async (path) => {
        const file = await disk.open(path);
        if (!full || !path.endsWith('.tmp')) return file;
        return {
          ...file,
          write: async (bytes) => {
            await file.write(bytes.subarray(0, 10), 0);
            throw diskError('ENOSPC');
          },
        };
      },
    },
  });
  const before = await fill(store, 50);
  full = true;
  await store.close();
  expect(readdirSync(join(folder, 'data')).filter((name) => name.startsWith('snapshot'))).toEqual([]);
  const again = await open();
  expect(digest(again.exchange)).toBe(before);
  await again.close();
});

it('startup fails when all snapshots are damaged', async () => {
  const store = await open();
  await fill(store, 20);
  await store.close();
  for (const name of readdirSync(join(folder, 'data')).filter((file) => file.startsWith('snapshot-'))) {
    writeFileSync(join(folder, 'data', name), 'x');
  }
  await expect(open()).rejects.toMatchObject({ code: 'SLUICE_SNAPSHOT_CORRUPT' });
});

it('only one process can lock the directory, and a rejected start leaves it unchanged', async () => {
  const store = await open();
  await expect(open()).rejects.toMatchObject({ code: 'SLUICE_DIRECTORY_IN_USE' });
  await store.close();
  await (await open()).close();
});

it('missing parents of the directory are created and synced', async () => {
  const memory = new MemoryDisk();
  const synced = vi.spyOn(memory, 'syncDirectory');
  await (await open({ directory: join(folder, 'a/b/c'), disk: memory })).close();
  expect(readdirSync(join(folder, 'a/b'))).toEqual(['c']);
  expect(synced.mock.calls.flat()).toEqual(expect.arrayContaining([folder, join(folder, 'a'), join(folder, 'a/b')]));
});

it('a directory that cannot be created or used is reported, and nothing is left behind', async () => {
  writeFileSync(join(folder, 'file'), '');
  await expect(open({ directory: join(folder, 'file', 'data') })).rejects.toMatchObject({
    code: 'SLUICE_DIRECTORY_UNUSABLE',
    message: expect.stringContaining('ENOTDIR'),
  });
  await expect(open({ directory: join(folder, 'file') })).rejects.toMatchObject({ code: 'SLUICE_DIRECTORY_UNUSABLE' });
  const full = new MemoryDisk();
  full.fault = ({ kind }) => (kind === 'write' ? { error: diskError('ENOSPC') } : undefined);
  await expect(open({ disk: full })).rejects.toMatchObject({ code: 'SLUICE_DISK_FULL' });
  expect(readdirSync(folder)).toEqual(['file']);
});

it('without memory for a second copy of the state, a snapshot is encoded from the live state', async () => {
  const memory = new MemoryDisk();
  const store = await open({ disk: memory, snapshotEvery: 50, memory: () => ({ limitBytes: 1, usedBytes: 1 }) });
  const before = await fill(store, 70);
  await expect.poll(async () => (await memory.list()).join()).toContain('snapshot-00000000000000000050');
  const { exchange, snapshotSequence } = await replayDirectory({
    disk: memory,
    directory: join(folder, 'data'),
    warn: vi.fn(),
  });
  expect([snapshotSequence, digest(exchange)]).toEqual([50, before]);
  await store.close();
});
