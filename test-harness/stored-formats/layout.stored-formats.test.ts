import { expect, test } from 'vitest';
import { unseal } from '../../workloads/order-book/backup/seal.ts';
import { ByteReader } from '../../workloads/order-book/exchange/bytes.ts';
import { encodeCommand, readCommand } from '../../workloads/order-book/exchange/command.ts';
import { encodePosition } from '../../workloads/order-book/log/replicated/snapshot-content.ts';
import { fixturesOf } from './catalog.ts';
import { type Files, fileMatching, readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { writeArmedAccounts } from './writers/armed-accounts.ts';
import { archiveKeys, keyringOf, writeBackup } from './writers/backup.ts';
import { inputsThrough } from './writers/book-commands.ts';
import { writeDataDirectory } from './writers/data-directory.ts';
import { fundedInputsFor, writeFundedBook } from './writers/funded-book.ts';
import { writeLeaseLedger } from './writers/lease-ledger.ts';
import { writeTimeline } from './writers/timeline.ts';

// Given the same inputs, the working tree must write the same bytes as the newest fixture. A round trip cannot show that:
// it still passes when the reader and the writer change together.

const ADVICE =
  'The layout has changed. Increment the format version and add a fixture (test-harness/stored-formats/README.md).';

function newest<T>(fixtures: readonly T[]): T {
  return fixtures.at(-1) ?? expect.unreachable('The catalog has no such fixture.');
}

/** Hex dumps by path, without trailing zeros: the amount of preallocated space is not part of a layout. */
function hexDumps(files: Files, prefix = ''): Record<string, string[]> {
  const dump = (bytes: Buffer): string[] => {
    const used = bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1);
    return used.toString('hex').match(/.{1,32}/g) ?? [];
  };
  return Object.fromEntries(
    [...files].filter(([path]) => path.startsWith(prefix)).map(([path, bytes]) => [path, dump(bytes)]),
  );
}

test.for([
  { format: 'journal', prefix: 'journal-' },
  { format: 'snapshot', prefix: 'snapshot-' },
  { format: 'outbox', prefix: 'trades-' },
])('the $format layout is unchanged', async ({ prefix }) => {
  const { name, stage } = newest(fixturesOf('data-directory'));
  const written = await writeDataDirectory(await temporaryDirectory(), stage);
  expect(hexDumps(written, prefix)).not.toEqual({});
  expect(hexDumps(written, prefix), ADVICE).toEqual(hexDumps(readFixture(name).files, prefix));
});

test.for(fixturesOf('funded-book'))(
  'the layout of $name, with balances and API keys, is unchanged',
  async ({ name, snapshot }) => {
    const written = await writeFundedBook(await temporaryDirectory(), snapshot);
    expect(hexDumps(written), ADVICE).toEqual(hexDumps(readFixture(name).files));
  },
);

test('the newest journal fixtures contain every kind of command', () => {
  const RECORDS = 11;
  const inputs = [
    ...inputsThrough(newest(fixturesOf('data-directory')).stage),
    ...fundedInputsFor(newest(fixturesOf('funded-book')).snapshot),
  ];
  const codes = new Set(inputs.map((input) => (input.kind === 'records' ? RECORDS : encodeCommand(input)[0])));
  const uncovered = Array.from({ length: 256 }, (_, code) => code).filter((code) => !codes.has(code));
  for (const code of uncovered) {
    const bytes = new Uint8Array(1_024).fill(code, 0, 1);
    expect(() => readCommand(new ByteReader(bytes)), `Command ${code} needs a stage and a fixture.`).toThrow(
      'an unknown kind of command',
    );
  }
});

test('the layout of backup objects is unchanged', async () => {
  // Compressed bytes depend on the zstd version, and encrypted bytes on the nonce, so compare headers and contents.
  const opened = async (files: Files): Promise<Files> => {
    const contents = new Map<string, Buffer>();
    for (const [path, bytes] of files) {
      const [folder = '', name = ''] = path.split(/(?<=\/)/);
      const key = archiveKeys[folder as keyof typeof archiveKeys];
      const { content } = await unseal({ history: folder.slice(0, -1), name }, bytes, keyringOf(key).all);
      contents.set(path, Buffer.concat([bytes.subarray(0, 18), content]));
    }
    return contents;
  };
  const { name, stage } = newest(fixturesOf('backup'));
  const written = await writeBackup(await temporaryDirectory(), stage);
  expect(hexDumps(await opened(written)), ADVICE).toEqual(hexDumps(await opened(readFixture(name).files)));
});

test('the layout of the head of a Raft snapshot is unchanged', () => {
  const stored = fileMatching(readFixture(newest(fixturesOf('raft-volume')).name).files, /state\.bin$/);
  expect(encodePosition({ epoch: 3, lastSequence: 33 }), ADVICE).toEqual(stored.subarray(0, 16));
});

test('the layout of a ledger in a Lease is unchanged', async () => {
  const leaseIn = (files: Files): unknown => JSON.parse(fileMatching(files, /^lease\.json$/).toString());
  const { files } = readFixture(newest(fixturesOf('lease-ledger')).name);
  expect(leaseIn(await writeLeaseLedger()), ADVICE).toEqual(leaseIn(files));
});

test('the layout of cancel-on-disconnect.json is unchanged', async () => {
  const written = await writeArmedAccounts(await temporaryDirectory());
  expect(written, ADVICE).toEqual(readFixture(newest(fixturesOf('armed-accounts')).name).files);
});

test('the layout of the timeline file is unchanged', async () => {
  const written = await writeTimeline(await temporaryDirectory());
  expect(written, ADVICE).toEqual(readFixture(newest(fixturesOf('timeline')).name).files);
});
