import { createLogger } from '@sluice/runtime/telemetry';
import { describe, expect, test } from 'vitest';
import { crc32c } from '../../workloads/order-book/log/journal/crc32c.ts';
import { disk } from '../../workloads/order-book/log/journal/disk.ts';
import { digest } from '../../workloads/order-book/log/snapshot.ts';
import { Store } from '../../workloads/order-book/log/store.ts';
import { Outbox } from '../../workloads/order-book/publishing/outbox.ts';
import { OutboxReader } from '../../workloads/order-book/publishing/outbox-reader.ts';
import { encodeOutboxHeader, FORMAT, outboxName } from '../../workloads/order-book/publishing/outbox-segment.ts';
import { fixturesOf } from './catalog.ts';
import { readDirectory, readFixture } from './fixture-file.ts';
import {
  btcTrades,
  describeTrade,
  ethTrades,
  expectBook,
  expectToContinue,
  nextTrades,
} from './testing/expected-book.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';

const log = createLogger('test', 'silent');
/** Opens the store in `directory`. Passing a `disk` explicitly keeps the journal from starting a thread. */
const openStore = (directory: string, outbox?: Outbox): Promise<Store> =>
  Store.start({
    ...{ directory, log, disk, segmentBytes: 65_536 },
    ...(outbox && { listeners: (exchange) => [outbox.listen(exchange)], beforeSnapshot: () => outbox.sync() }),
  });
const outboxIn = (directory: string): Outbox =>
  new Outbox({ disk, directory, segmentBytes: 96, keepBytes: 0, pause: async () => undefined });

describe.for(fixturesOf('data-directory'))('$name', ({ name, stage, versions }) => {
  const { files } = readFixture(name);
  const withoutSnapshot = new Map([...files].filter(([path]) => !path.startsWith('snapshot-')));
  const sources = [
    { source: 'the snapshot and the journal after it', stored: files },
    { source: 'the journal alone', stored: withoutSnapshot },
  ];

  test.for(sources)('opens from $source, takes an order and restarts', async ({ stored }) => {
    const directory = await temporaryDirectory(stored);
    const store = await openStore(directory);
    expectBook(store.exchange, stage);
    await expectToContinue(store, stage);
    const afterCrash = await temporaryDirectory(await readDirectory(directory));
    await store.close();
    for (const copy of [afterCrash, directory]) {
      const restarted = await openStore(copy);
      expect(digest(restarted.exchange)).toBe(digest(store.exchange));
      await restarted.close();
    }
  });

  if (versions.outbox === undefined) return;

  test.for(sources)('keeps and extends its outbox when it opens from $source', async ({ stored }) => {
    const directory = await temporaryDirectory(stored);
    const readTrades = async (last: number): Promise<string[]> => {
      const reader = new OutboxReader(directory);
      expect(await reader.bounds()).toEqual({ first: 1, origin: 1 });
      const trades = [];
      while (trades.length < last) trades.push(...(await reader.read(trades.length + 1, last, last)));
      await reader.close();
      return trades.map(({ symbol, trade }) => `${['BTC', 'ETH'][symbol]} ${describeTrade(trade)}`);
    };
    const btc = [...btcTrades(stage), ...nextTrades(stage)].map((trade) => `BTC ${trade}`);
    const expected = btc.toSpliced(2, 0, ...ethTrades.map((trade) => `ETH ${trade}`));
    expect(await readTrades(5)).toEqual(expected.slice(0, 5));

    const outbox = outboxIn(directory);
    const store = await openStore(directory, outbox);
    await outbox.open();
    await expectToContinue(store, stage);
    await store.close();
    await outbox.close();
    expect(await readTrades(7)).toEqual(expected);
  });
});

test.for([
  { contents: 'only a header', bytes: 0 },
  { contents: 'trades', bytes: 96 },
])('an outbox file of a later format with $contents is refused and left unchanged', async ({ bytes }) => {
  const file = Buffer.concat([encodeOutboxHeader({ first: 1, origin: 1 }), Buffer.alloc(bytes, 1)]);
  file.writeUInt32LE(FORMAT + 1, 4);
  file.writeUInt32LE(crc32c(file, 0, 28), 28);
  const files = new Map([[outboxName(1), file]]);
  const directory = await temporaryDirectory(files);
  const refusal = {
    code: 'SLUICE_LATER_VERSION',
    message: expect.stringContaining(`outbox file of format ${FORMAT + 1}`),
  };
  await expect(outboxIn(directory).open()).rejects.toMatchObject(refusal);
  await expect(new OutboxReader(directory).bounds()).rejects.toMatchObject(refusal);
  expect(await readDirectory(directory)).toEqual(files);
});
