import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { listing, place } from '../exchange/testing/command-flow.ts';
import { until } from '../log/replicated/testing/until.ts';
import { digest } from '../log/snapshot.ts';
import { Archiver } from './archiver.ts';
import { archiveOf, type TargetFlags, targetOf } from './location.ts';
import { admitFirstStart } from './ownership/first-start.ts';
import { restore } from './restore.ts';
import { Standby } from './standby/standby.ts';
import type { StoredObject, Target } from './target.ts';
import { BookLog } from './testing/book-log.ts';
import {
  type SecretFiles,
  startAzureStore,
  startGcsStore,
  startS3Store,
  type TestStore,
  writeSecrets,
} from './testing/object-stores.ts';
import { type StoreProxy, startStoreProxy } from './testing/store-proxy.ts';

// What every backup target guarantees.

const log = createLogger('test', 'silent');
const START_MS = Date.parse('2026-01-01T00:00:00Z');
let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-backups-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const secrets = (files: SecretFiles): string => writeSecrets(mkdtempSync(join(folder, 'secrets-')), files);

async function objectsIn(target: Target, directory: string): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for await (const page of target.list(directory)) objects.push(...page);
  return objects;
}
const namesIn = async (target: Target, directory: string): Promise<string[]> =>
  (await objectsIn(target, directory)).map(({ name }) => name);

const archiveIn = (flags: TargetFlags) =>
  archiveOf(targetOf(flags), { ...flags, namespace: 'trading', book: 'spot' }, 'uid');

/** Takes a snapshot, and archives three orders that are a second apart. */
async function backUp(flags: TargetFlags) {
  const clock = new VirtualClock();
  const archiver = await Archiver.open({ clock, log, retentionMs: 1e9, verifies: true, archive: archiveIn(flags) });
  const book = new BookLog();
  const append = async (commands: Parameters<BookLog['append']>[0]): Promise<void> => {
    book.append(commands);
    await archiver.follow(book.behind(archiver.entry));
  };
  const order = async (): Promise<void> => {
    await clock.advance(1_000);
    await append([place({ timeMs: clock.now() })]);
    await archiver.flush();
  };
  await append(listing);
  await archiver.backUp();
  for (let count = 0; count < 3; count++) await order();
  return { archiver, book, order };
}

function storesBackups(flagsOf: (prefix: string) => TargetFlags): void {
  test.for(['', 'of/others/', 'with space+%/ü'])('stores, lists and deletes objects under "%s"', async (prefix) => {
    const target = targetOf(flagsOf(prefix));
    expect(await namesIn(target, 'ns/spot/')).toEqual([]);
    const large = Buffer.alloc(9 << 20, 'orders\r\n--===============storage_multipart_boundary==--\r\n');
    await target.write('ns/spot/2', Buffer.from('second'));
    await target.write('ns/spot/1', large);
    await target.write('ns/spot/below/1', Buffer.alloc(0));
    await target.write('ns/spot/2', new TextEncoder().encode('once again').subarray(5));
    expect(await objectsIn(target, 'ns/spot/')).toEqual([
      { name: '1', bytes: large.length },
      { name: '2', bytes: 5 },
    ]);
    expect(await target.directories('ns/')).toEqual(['spot']);
    expect(large.equals((await target.read('ns/spot/1')) ?? Buffer.alloc(0))).toBe(true);
    expect(String(await target.read('ns/spot/2'))).toBe('again');
    expect(await target.read('ns/spot/below/1')).toHaveLength(0);
    await target.remove('ns/spot/1');
    await target.remove('ns/spot/1');
    expect(await namesIn(target, 'ns/spot/')).toEqual(['2']);
    expect(await target.read('ns/spot/1')).toBeUndefined();
  });

  test('restores encrypted and merged backups to the latest state, a sequence number and a time', async () => {
    const flags = { ...flagsOf('recovery'), encrypted: true };
    writeSecrets(flags.secrets ?? '', { passphrase: 'k'.repeat(32) });
    const { archiver, book } = await backUp(flags);
    await archiver.tidy();
    const restored = async (limit: object) => digest((await restore(archiveIn(flags), limit)).exchange);
    expect(await restored({})).toBe(book.digests.get(5));
    expect(await restored({ toSequence: 3 })).toBe(book.digests.get(3));
    expect(await restored({ toTimeMs: START_MS + 2_500 })).toBe(book.digests.get(4));
  });
}

describe('a directory', () => {
  storesBackups((prefix) => ({
    target: mkdtempSync(join(folder, prefix.replaceAll('/', '-') || 'v')),
    secrets: secrets({}),
  }));

  test('grants the fence to no standby', async () => {
    await expect(archiveIn({ target: folder }).fence.acquire('a')).rejects.toMatchObject({
      code: 'SLUICE_BACKUP_NO_CONDITIONAL_WRITES',
    });
  });
});

// The emulators of Azure and Google Cloud take minutes to install.
for (const { name, start, tags } of [
  { name: 'S3', start: startS3Store, tags: [] },
  { name: 'Azure Blob Storage', start: startAzureStore, tags: [LONG_TAG] },
  { name: 'Google Cloud Storage', start: startGcsStore, tags: [LONG_TAG] },
]) {
  describe(name, { tags }, () => {
    let store: TestStore;
    let proxy: StoreProxy;
    beforeAll(async () => {
      store = await start();
      proxy = await startStoreProxy(store.port);
      // The timeout is long because the first run on a machine installs the server.
    }, 900_000);
    beforeEach(() => {
      proxy.mode = 'pass';
    });
    afterAll(async () => {
      await proxy?.stop();
      await store?.stop();
    });
    const flagsOf = (prefix: string, bucket = 'books') => ({
      target: `${store.base}${bucket}/${prefix}`,
      endpoint: proxy.url + store.endpointPath,
      secrets: secrets(store.secrets),
    });

    storesBackups(flagsOf);

    test('lists more than one page', { tags: [LONG_TAG], timeout: 300_000 }, async () => {
      const target = targetOf(flagsOf('pages'));
      const names = Array.from({ length: 1_050 }, (_, index) => String(index).padStart(5, '0'));
      for (let at = 0; at < names.length; at += 25) {
        await Promise.all(names.slice(at, at + 25).map((one) => target.write(`many/${one}`, Buffer.from('x'))));
      }
      const pages: (readonly StoredObject[])[] = [];
      for await (const page of target.list('many/')) pages.push(page);
      expect(pages.map(({ length }) => length)).toEqual([1_000, 50]);
      expect(pages.flat().map((object) => object.name)).toEqual(names);
    });

    test('lets one of several concurrent writers create an object, and keeps its content', async () => {
      const owners = ['a', 'b', 'c', 'd', 'e', 'f'];
      const targets = owners.map(() => targetOf(flagsOf('race')));
      for (let round = 0; round < 10; round++) {
        const created = await Promise.all(
          targets.map((target, index) => target.create?.(`${round}`, Buffer.from(owners[index] ?? ''))),
        );
        expect(owners.filter((_, index) => created[index])).toEqual([String(await targets[0]?.read(`${round}`))]);
      }
    });

    test('promotes one of several standbys with every archived order, and fences the primary', async () => {
      const flags = flagsOf('promotion');
      const { book, order } = await backUp(flags);
      const latest = digest(book.exchange);
      const stop = { id: 'pause', sequence: book.exchange.sequence, hasEnded: false };
      await archiveIn(flags).fence.update(() => ({ stop }));
      const standby = new Standby({
        clock: systemClock,
        log,
        archive: archiveIn(flags),
        recoveryId: 'first-request',
        ownFolder: 'dr/spot/first',
        report: async () => ({ isPromotionRequested: true, mayPromoteUnconfirmed: true, shape: undefined }),
      });
      expect(digest((await standby.untilPromoted()).exchange)).toBe(latest);
      const fenced = { code: 'SLUICE_BACKUP_FENCED' };
      expect(await archiveIn(flags).fence.acquire('second-request')).toBe(false);
      await expect(order()).rejects.toMatchObject(fenced);
      expect((await archiveIn(flags).fence.inspect()).successor).toEqual({ folder: 'dr/spot/first', sequence: 5 });
      const rebuilt = admitFirstStart(archiveIn(flags).sibling('rebuilt'), {});
      await expect(rebuilt).rejects.toMatchObject({ conflict: { type: 'EarlierHistory', folder: 'dr/spot/first' } });
    });

    test('admits one of several order books that start under one name at once', async () => {
      const flags = flagsOf('first-start');
      const archives = ['a', 'b', 'c', 'd'].map((uid) => archiveIn(flags).sibling(uid));
      const outcomes = await Promise.allSettled(archives.map((archive) => admitFirstStart(archive, {})));
      const admitted = archives.filter((_, index) => outcomes[index]?.status === 'fulfilled');
      const { ownership } = archiveIn(flags);
      for (let renewal = 0; renewal < 4; renewal++) await ownership.rewrite();
      expect(admitted).toHaveLength(1);
      expect((await ownership.read()).histories).toMatchObject([{ folder: admitted[0]?.path, epoch: 1 }]);
      expect(await namesIn(targetOf(flags), 'trading/spot/')).toHaveLength(3);
    });

    test('reports missing or wrong credentials and a missing bucket, and picks up a corrected Secret', async () => {
      const flags = { ...flagsOf('errors'), secrets: secrets({}) };
      const target = targetOf(flags);
      await expect(namesIn(target, '')).rejects.toMatchObject({ code: 'SLUICE_BACKUP_SECRET' });
      writeSecrets(flags.secrets, store.wrongSecrets);
      await expect(target.read('fenced')).rejects.toThrow(/books\/errors\/ at http.*(Signature|Authoriz|Authentic)/);
      writeSecrets(flags.secrets, store.secrets);
      expect(await namesIn(target, '')).toEqual([]);
      await expect(namesIn(targetOf(flagsOf('', 'missing')), '')).rejects.toMatchObject({
        code: 'SLUICE_BACKUP_UNAVAILABLE',
        message: expect.stringMatching(/^Cannot list \S+missing\/ .*(NoSuchBucket|ContainerNotFound|404)/),
      });
    });

    test.for([
      ['hang', 'write'],
      ['hang', 'list'],
      ['stall', 'read'],
      ['stall', 'list'],
    ] as const)('times out if the store would %s on a %s, and the retry succeeds', async ([mode, operation]) => {
      const clock = new VirtualClock();
      const target = targetOf(flagsOf(''), { clock });
      const write = () => target.write('slow/1', Buffer.alloc(1_000));
      const request = { write, read: () => target.read('slow/1'), list: () => namesIn(target, 'slow/') }[operation];
      await write();
      const { held } = proxy;
      proxy.mode = mode;
      let failure: unknown;
      request().catch((error) => {
        failure = error;
      });
      await until('the request is held', () => proxy.held > held);
      await until('the request fails', () => clock.advance(21_000).then(() => failure !== undefined));
      expect(failure).toMatchObject({
        code: 'SLUICE_BACKUP_UNAVAILABLE',
        message: expect.stringContaining('timed out after 20 s'),
      });
      proxy.mode = 'pass';
      await request();
    });

    test('sluice-orderbook backups restore uses the credentials of the shell', { tags: [LONG_TAG] }, async () => {
      const flags = flagsOf('shell');
      await backUp(flags);
      const args = [
        ...[join(import.meta.dirname, '../bin/sluice-orderbook.js'), 'backups', 'restore'],
        ...['--target', flags.target, '--endpoint', flags.endpoint, '--namespace', 'trading', '--book', 'spot'],
        ...['--to-sequence', '4', '--data', join(mkdtempSync(join(folder, 'restored-')), 'data')],
      ];
      const { stdout } = await promisify(execFile)(process.execPath, args, { env: { HOME: folder, ...store.env } });
      expect(stdout).toContain('Restored the commands up to 4');
      expect(Number(readFileSync(join(args.at(-1) ?? '', 'timeline'), 'utf8'))).toBeGreaterThan(1);
    });
  });
}
