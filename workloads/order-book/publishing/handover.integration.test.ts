import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startKafka } from '../../../test-harness/servers/kafka.ts';
import { startNats } from '../../../test-harness/servers/nats.ts';
import { startRedis } from '../../../test-harness/servers/redis.ts';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { Archive } from '../backup/archive.ts';
import { continueHistory } from '../backup/continue-history.ts';
import { recoverWith } from '../backup/recover.ts';
import { restore } from '../backup/restore.ts';
import { restoreInPlace } from '../backup/restore-in-place.ts';
import { recordHandover } from '../backup/standby/record-handover.ts';
import { keyring } from '../backup/testing/backup-rig.ts';
import { MemoryTarget } from '../backup/testing/memory-target.ts';
import { encodeExchange } from '../log/snapshot.ts';
import { leaderAmong, startPods } from '../members/testing/pods.ts';
import type { BookService } from '../service/book-service.ts';
import { closeBook, openBook, place } from '../service/testing/book-members.ts';
import { readBatches } from './events/testing/read-batches.ts';
import { readStream } from './testing/consumer.ts';

const servers: Record<string, BrokerServer | undefined> = {};
const log = createLogger('test', 'silent');
const patiently = { timeout: 60_000 };
const UNPLANNED = { isPlanned: false };
let tests = 0;
let orders = 0;
beforeAll(async () => {
  [servers.nats] = await startNats();
  servers.redis = await startRedis();
  await logProgram();
}, 300_000);
afterAll(() => Promise.all(Object.values(servers).map((server) => server?.stop())));

/** Creates the data directory of the first member. */
type Fill = (directory: string) => Promise<unknown>;

async function trade(book: BookService, count: number): Promise<void> {
  for (let index = 0; index < 2 * count; index++) {
    const id = `o${orders++}`;
    const placed = async () => (await place({ book }, id, index % 2 === 0 ? 'sell' : 'buy')).body.id;
    await expect.poll(placed, patiently).toBeDefined();
  }
}

/** Waits until the broker has everything, as a demotion does. */
async function drained(book: BookService): Promise<void> {
  const eventsAcknowledged = String(book.store.exchange.sequence);
  await expect.poll(book.publication, patiently).toMatchObject({ state: 'ok', waiting: 0, eventsAcknowledged });
}

const stoppedWith = (book: BookService, state: string) =>
  expect.poll(book.publication, patiently).toMatchObject({ state });

/** Two sites that share a backup target and a broker. */
function sites(kind: string) {
  const url = servers[kind]?.url ?? '';
  const prefix = `test${++tests}`;
  const target = new MemoryTarget();
  const archive = (uid: string) =>
    new Archive({ target, folder: `ns/spot/${uid}/`, keys: async () => keyring(undefined) });
  const publishTo = (name: string) => {
    const limits = { replicas: 1, maxBytes: 1e7, maxTrades: 1e5, credentialsFile: undefined, caFile: undefined };
    const target = { url, subject: `${prefix}.${name}.trades`, ...limits };
    return { target, eventsSubject: `${prefix}.${name}.events`, maxOutboxBytes: 1e8, keepBytes: 1e6 };
  };
  return {
    target,
    async backUp({ store: { exchange } }: BookService, uid: string): Promise<void> {
      const point = { sequence: exchange.sequence, timeMs: Date.now() };
      const progress = { entry: 1, epoch: exchange.epoch, lastSequence: exchange.sequence };
      await archive(uid).writeSnapshot(point, { progress, content: encodeExchange(exchange) }, undefined);
      await archive(uid).writeWatermark(point, undefined);
    },
    promote(from: string, to: string, { isPlanned = true } = {}): Fill {
      const source = archive(from);
      const own = archive(to);
      const untilPromoted = async () => {
        await source.fence.acquire(`${own.history}-request`);
        const restored = await restore(source);
        await source.fence.nameSuccessor({ folder: own.path, sequence: restored.exchange.sequence });
        continueHistory(restored.exchange, { unarchived: isPlanned ? undefined : {} });
        return restored;
      };
      return (directory) => recoverWith(() => recordHandover(own, directory, log, untilPromoted), source, directory);
    },
    restoreInPlace(uid: string, toSequence: number): Fill {
      return (directory) =>
        recoverWith(() => restoreInPlace(archive(uid), { toSequence }, archive(uid)), archive(uid), directory);
    },
    /** Runs three members on new volumes. The first one restores the data, and another one then takes the lead. */
    async withMembers(subject: string, fill: Fill | undefined, use: (leader: BookService) => Promise<void>) {
      const { members } = await startPods(3, publishTo(subject), fill);
      try {
        const first = leaderAmong(members);
        await first.book.store.handOver?.();
        const hasMoved = () => members.some((member) => member !== first && member.book.store.member?.leads);
        await expect.poll(hasMoved, patiently).toBe(true);
        await use(leaderAmong(members).book);
      } finally {
        await Promise.all(members.map((member) => member.stop()));
      }
    },
    /** Runs a book with one member, which publishes unless `subject` is undefined. Resolves to its volume. */
    async withBook(
      subject: string | undefined,
      fill: Fill | undefined,
      use: (book: BookService) => Promise<void>,
      volume = newVolume(),
    ) {
      await fill?.(join(volume, 'data'));
      const book = await openBook(volume, undefined, {
        publish: subject === undefined ? undefined : publishTo(subject),
      });
      await use(book).finally(() => closeBook(book));
      return volume;
    },
    async tradeNumbers(subject: string): Promise<number[]> {
      return (await readStream(url, publishTo(subject).target.subject)).map(({ number }) => Number(number));
    },
    batches: (subject: string) => readBatches({ url, subject: publishTo(subject).eventsSubject }),
  };
}

function newVolume(): string {
  const volume = mkdtempSync(join(tmpdir(), 'sluice-site-'));
  onTestFinished(() => rmSync(volume, { recursive: true, force: true }));
  return volume;
}

type Sites = ReturnType<typeof sites>;

/** Returns the life of a primary that makes two trades, and whose broker and backups then have everything. */
const serve = (both: Sites, uid: string) => async (book: BookService) => {
  await trade(book, 2);
  await drained(book);
  await both.backUp(book, uid);
};

/** Switches from east to west, restores west in place, and switches back. Trades 5 and 6 are undone. */
async function switchOverAndBack(both: Sites, east: string, west: string): Promise<void> {
  let toSequence = 0;
  await both.withMembers(east, undefined, serve(both, 'east'));
  await both.withMembers(west, both.promote('east', 'west'), async (book) => {
    await serve(both, 'west')(book);
    toSequence = book.store.exchange.sequence;
    await serve(both, 'west')(book);
  });
  await both.withMembers(west, both.restoreInPlace('west', toSequence), serve(both, 'west-2'));
  await both.withMembers(east, both.promote('west-2', 'east-2'), serve(both, 'east-2'));
}

/** Returns the trade number of each taker's fill, and the number of messages that do not continue the previous one. */
async function eventsOf(both: Sites, subject: string) {
  const batches = await both.batches(subject);
  const fills = batches.flatMap(({ events }) => events).flatMap(({ fill }) => fill ?? []);
  return {
    trades: fills.filter(({ liquidity }) => liquidity === 'taker').map(({ tradeNumber }) => Number(tradeNumber)),
    jumps: batches.slice(1).filter(({ after }, index) => after !== batches[index]?.through).length,
  };
}

function switchovers(kind: string): void {
  test('Switch over and back, with one subject per site as documented', { tags: LONG_TAG }, async () => {
    const both = sites(kind);
    await switchOverAndBack(both, 'east', 'west');
    expect(await both.tradeNumbers('east')).toEqual([1, 2, 9, 10]);
    expect(await both.tradeNumbers('west')).toEqual([3, 4, 5, 6, 7, 8]);
    // East jumps over the commands of west, and west over the sequence number of its restore.
    expect(await eventsOf(both, 'east')).toEqual({ trades: [1, 2, 9, 10], jumps: 1 });
    expect(await eventsOf(both, 'west')).toEqual({ trades: [3, 4, 5, 6, 7, 8], jumps: 1 });
  });

  test('Switch over and back, with one subject for both sites', { tags: LONG_TAG }, async () => {
    const both = sites(kind);
    await switchOverAndBack(both, 'shared', 'shared');
    const trades = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
    expect(await both.tradeNumbers('shared')).toEqual(trades);
    // The only jump is over the sequence number of the restore.
    expect(await eventsOf(both, 'shared')).toEqual({ trades, jumps: 1 });
  });

  test.for([0, 1])('a shared subject continues after an unplanned promotion that loses %i trades', async (lost) => {
    const both = sites(kind);
    let skipped = 0;
    await both.withBook('shared', undefined, async (book) => {
      await serve(both, 'east')(book);
      await trade(book, lost);
      await drained(book);
      skipped = 1e10 * book.store.exchange.markets.size;
    });
    const volume = await both.withBook('shared', both.promote('east', 'west', UNPLANNED), drained);
    await both.withBook('shared', undefined, serve(both, 'west'), volume);
    const trades = [...[1, 2, 3].slice(0, 2 + lost), skipped + 3, skipped + 4];
    expect(await both.tradeNumbers('shared')).toEqual(trades);
    expect(await eventsOf(both, 'shared')).toEqual({ trades, jumps: 1 });
  });

  test('three members continue their own subject after an unplanned promotion', { tags: LONG_TAG }, async () => {
    const both = sites(kind);
    let last = 0;
    await both.withMembers('east', undefined, serve(both, 'east'));
    await both.withMembers('west', both.promote('east', 'west'), serve(both, 'west'));
    await both.withMembers('east', both.promote('west', 'east-2', UNPLANNED), async (book) => {
      await serve(both, 'east-2')(book);
      last = 1e10 * book.store.exchange.markets.size + 6;
    });
    expect(await both.tradeNumbers('east')).toEqual([1, 2, last - 1, last]);
  });

  test('a site that made no trade between two switchovers continues its streams', { tags: LONG_TAG }, async () => {
    const both = sites(kind);
    await both.withBook('east', undefined, serve(both, 'east'));
    await both.withBook('west', both.promote('east', 'west'), serve(both, 'west'));
    await both.withBook('east', both.promote('west', 'east-2'), async (book) => {
      await drained(book);
      await both.backUp(book, 'east-2');
    });
    await both.withBook('west', both.promote('east-2', 'west-2'), serve(both, 'west-2'));
    await both.withBook('east', both.promote('west-2', 'east-3'), serve(both, 'east-3'));
    expect(await both.tradeNumbers('east')).toEqual([1, 2, 7, 8]);
    expect(await both.tradeNumbers('west')).toEqual([3, 4, 5, 6]);
  });
}

function losses(kind: string): void {
  test('an outbox that is lost after the switch back is reported as a gap', { tags: LONG_TAG }, async () => {
    const both = sites(kind);
    await both.withBook('east', undefined, serve(both, 'east'));
    await both.withBook('west', both.promote('east', 'west'), serve(both, 'west'));
    const volume = await both.withBook('elsewhere', both.promote('west', 'east-2'), (book) => trade(book, 1));
    const data = join(volume, 'data');
    for (const name of readdirSync(data)) if (/^(trades|events)-/.test(name)) rmSync(join(data, name));
    await both.withBook('east', undefined, (book) => stoppedWith(book, 'SLUICE_PUBLISH_GAP'), volume);
    expect(await both.tradeNumbers('east')).toEqual([1, 2]);
  });

  test('an unplanned promotion reports the trades that the primary did not publish to a shared subject', {
    tags: LONG_TAG,
  }, async () => {
    const both = sites(kind);
    await both.withBook('shared', undefined, serve(both, 'east'));
    const volume = await both.withBook('shared', both.promote('east', 'west'), serve(both, 'west'));
    await both.withBook(undefined, undefined, (book) => trade(book, 1).then(() => both.backUp(book, 'west')), volume);
    await both.withBook('shared', both.promote('west', 'east-2', UNPLANNED), (book) =>
      stoppedWith(book, 'SLUICE_PUBLISH_GAP'),
    );
    expect(await both.tradeNumbers('shared')).toEqual([1, 2, 3, 4]);
  });

  test('a promotion that skips no trade numbers stops at a stream that is ahead, and continues with a new subject', async () => {
    const both = sites(kind);
    await both.withBook('shared', undefined, async (book) => {
      await serve(both, 'east')(book);
      await trade(book, 1);
      await drained(book);
    });
    const volume = await both.withBook('shared', both.promote('east', 'west'), async (book) => {
      await stoppedWith(book, 'SLUICE_PUBLISH_AHEAD');
      await trade(book, 2);
      await stoppedWith(book, 'SLUICE_PUBLISH_DIFFERS');
    });
    await both.withBook('new', undefined, drained, volume);
    expect(await both.tradeNumbers('shared')).toEqual([1, 2, 3]);
    expect(await both.tradeNumbers('new')).toEqual([3, 4]);
  });
}

describe('nats', { timeout: 240_000 }, () => switchovers('nats'));

describe('redis', { timeout: 240_000, tags: LONG_TAG }, () => switchovers('redis'));

describe('kafka', { timeout: 240_000, tags: LONG_TAG }, () => {
  beforeAll(async () => {
    [servers.kafka] = await startKafka();
  }, 600_000);
  switchovers('kafka');
  losses('kafka');
});

describe('a loss', { timeout: 240_000 }, () => {
  losses('nats');

  test('unreadable backups from before the demotion do not prevent a promotion', { tags: LONG_TAG }, async () => {
    const both = sites('redis');
    await both.withBook('east', undefined, serve(both, 'east'));
    await both.withBook('west', both.promote('east', 'west'), serve(both, 'west'));
    both.target.refuse((_, name) => name.includes('/east/'));
    await both.withBook('east', both.promote('west', 'east-2'), (book) => stoppedWith(book, 'SLUICE_PUBLISH_GAP'));
  });
});
