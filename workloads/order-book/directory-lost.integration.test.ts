import { cpSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LINUX_TAG } from '../../test-harness/tier.ts';
import { BookProcess } from './testing/book-process.ts';

/** Windows does not let a test delete or move the files that a process has open. */
const ON_LINUX = { tags: LINUX_TAG };
const LOST = { code: 1, stderr: expect.stringMatching(/^SLUICE_DIRECTORY_LOST: .* was deleted, moved or replaced/) };

async function placeOrder({ url }: BookProcess): Promise<number> {
  const body = JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100', quantity: '1' });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  return (await fetch(`${url}/v1/orders`, request)).status;
}

/** Starts a book with one order, and returns it with a copy of its directory from before that order. */
async function startBook(): Promise<{ book: BookProcess; backup: string }> {
  const book = new BookProcess();
  onTestFinished(() => book.remove());
  await book.start();
  const backup = join(book.folder, 'backup');
  cpSync(book.data, backup, { recursive: true, filter: (path) => !path.endsWith('.spare') });
  expect(await placeOrder(book)).toBe(201);
  return { book, backup };
}

async function expectExit(book: BookProcess): Promise<void> {
  await expect.poll(() => book.stderr).not.toBe('');
  await expect.poll(() => placeOrder(book).catch(() => 'refused')).toBe('refused');
  expect(await book.end('SIGTERM')).toMatchObject(LOST);
}

const segmentIn = (data: string): string => join(data, 'journal-00000000000000000001.log');

test.for<[string, (data: string, backup: string) => void]>([
  ['its directory is deleted', (data) => rmSync(data, { recursive: true })],
  ['its journal is deleted', (data) => rmSync(segmentIn(data))],
  ['its journal is replaced', (data, backup) => renameSync(segmentIn(backup), segmentIn(data))],
  ['its lock file is deleted', (data) => rmSync(join(data, 'lock'))],
])('a standalone book exits when %s', ON_LINUX, async ([, damage]) => {
  const { book, backup } = await startBook();
  damage(book.data, backup);
  await expectExit(book);
});

test(
  'a standalone book exits when its directory is moved, and has its orders when the directory is back',
  ON_LINUX,
  async () => {
    const { book } = await startBook();
    renameSync(book.data, `${book.data}.moved`);
    await expectExit(book);
    renameSync(`${book.data}.moved`, book.data);
    await book.start();
    expect(book.stdout).toContain(': 1 open orders');
  },
);

test('a shutdown writes no snapshot to a directory that has replaced the data directory', ON_LINUX, async () => {
  const { book, backup } = await startBook();
  const restored = readdirSync(backup);
  renameSync(book.data, `${book.data}.moved`);
  renameSync(backup, book.data);
  expect(await book.end('SIGTERM')).toMatchObject(LOST);
  expect(readdirSync(book.data)).toEqual(restored);
});
