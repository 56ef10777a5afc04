import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { VERSION } from '@sluice/api';
import { expect, test } from 'vitest';
import { FORMAT as ARMED_FORMAT } from '../../workloads/order-book/api/private/armed-file.ts';
import { OWNERSHIP_FORMAT } from '../../workloads/order-book/backup/ownership/record.ts';
import { RECOVERY_FORMAT } from '../../workloads/order-book/backup/recover.ts';
import { FORMAT as BACKUP_FORMAT } from '../../workloads/order-book/backup/seal.ts';
import { FORMAT as JOURNAL_FORMAT } from '../../workloads/order-book/log/journal/segment.ts';
import { FORMAT as SNAPSHOT_FORMAT } from '../../workloads/order-book/log/snapshot-format.ts';
import { TIMELINE_FORMAT } from '../../workloads/order-book/log/timeline-file.ts';
import { FORMAT as EVENT_FORMAT } from '../../workloads/order-book/publishing/events/event-file.ts';
import { HANDOVER_FORMAT } from '../../workloads/order-book/publishing/handover-record.ts';
import { FORMAT as OUTBOX_FORMAT } from '../../workloads/order-book/publishing/outbox-segment.ts';
import { CLOSED_FORMAT, FORMAT_VERSION } from '../../workloads/sequence-counter/core/record.ts';
import { NUMBERS_TABLE_FORMAT } from '../../workloads/sequence-counter/gapless/numbers-table.ts';
import { STATE_FORMAT } from '../../workloads/sequence-counter/standalone/state-directory.ts';
import { FORMAT as PARQUET_FORMAT } from '../../workloads/trade-history/archive/parquet.ts';
import { FORMAT as HISTORY_FORMAT } from '../../workloads/trade-history/store/schema.ts';
import { catalog, type Format, fixturesOf, nameOf } from './catalog.ts';
import { FIXTURE_DIRECTORY, readFixture } from './fixture-file.ts';
import { workingTree } from './source-tree.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';

const identitySource = readFileSync(join(workingTree.root, 'workloads/order-book-log/identity.go'), 'utf8');
const upTo = (last: number): number[] => Array.from({ length: last }, (_, index) => index + 1);

/** Every version that a release has written, derived from the constants in the product. */
const releasedVersions: Record<Format, readonly (number | string)[]> = {
  journal: upTo(JOURNAL_FORMAT),
  snapshot: upTo(SNAPSHOT_FORMAT),
  outbox: upTo(OUTBOX_FORMAT),
  eventOutbox: upTo(EVENT_FORMAT),
  armedAccounts: upTo(ARMED_FORMAT),
  timeline: upTo(TIMELINE_FORMAT),
  raftVolume: upTo(Number(/volumeFormat\s*=\s*(\d+)/.exec(identitySource)?.[1])),
  backup: upTo(BACKUP_FORMAT),
  recoveryRecord: upTo(RECOVERY_FORMAT),
  handoverRecord: upTo(HANDOVER_FORMAT),
  ownershipRecord: upTo(OWNERSHIP_FORMAT),
  ledgerRecord: upTo(Math.max(FORMAT_VERSION, CLOSED_FORMAT)),
  counterState: upTo(STATE_FORMAT),
  gaplessTable: upTo(NUMBERS_TABLE_FORMAT),
  tradeHistory: upTo(HISTORY_FORMAT),
  parquetArchive: upTo(PARQUET_FORMAT),
  customResource: ['v1alpha1', VERSION],
};

const numbersIn = (bytes: Buffer, pattern: RegExp): number[] =>
  [...bytes.toString().matchAll(pattern)].map(([, digits]) => Number(digits));

/** Reads the versions of a format from one stored file, without product code. */
const storedVersions: Record<Format, (path: string, bytes: Buffer) => (number | string)[] | Promise<number[]>> = {
  journal: (path, bytes) => (path.startsWith('journal-') ? [bytes.readUInt32LE(4)] : []),
  snapshot: (path, bytes) => (path.startsWith('snapshot-') ? [bytes.readUInt8(16)] : []),
  outbox: (path, bytes) => (path.startsWith('trades-') ? [bytes.readUInt32LE(4)] : []),
  eventOutbox: (path, bytes) => (path.startsWith('events-') ? [bytes.readUInt32LE(4)] : []),
  armedAccounts: (_, bytes) => [JSON.parse(bytes.toString()).formatVersion ?? 1],
  timeline: (_, bytes) => [JSON.parse(bytes.toString()).formatVersion ?? 1],
  raftVolume: (path, bytes) => (path === 'member.json' ? [JSON.parse(bytes.toString()).format] : []),
  backup: (_, bytes) => [bytes.readUInt8(4)],
  recoveryRecord: (path, bytes) => (path.endsWith('.recovery.json') ? numbersIn(bytes, /"formatVersion":(\d+)/g) : []),
  handoverRecord: (_, bytes) => [JSON.parse(bytes.toString()).formatVersion],
  ownershipRecord: (_, bytes) => [JSON.parse(bytes.toString()).formatVersion],
  ledgerRecord: async (path, bytes) => {
    if (!path.endsWith('ledger.sqlite')) return numbersIn(bytes, /format-?version\\?": ?"?(\d+)/gi);
    using database = new DatabaseSync(join(await temporaryDirectory(new Map([[path, bytes]])), path));
    return [Number(database.prepare('SELECT format_version FROM ledger').get()?.format_version)];
  },
  // The header of a SQLite file has `user_version` at offset 60.
  counterState: (path, bytes) => (path.startsWith('state/') ? [bytes.readUInt32BE(60)] : []),
  // Versions 2 and 3 each added a column.
  gaplessTable: (_, bytes) => [1 + ['part integer', 'epoch numeric'].filter((column) => bytes.includes(column)).length],
  tradeHistory: (_, bytes) => numbersIn(bytes, /\.state VALUES \((\d+)/g),
  // In the footer, a field header and a length separate a key from its value.
  parquetArchive: (_, bytes) => numbersIn(bytes, /sluice\.format..(\d+)/gs),
  customResource: (_, bytes) => [JSON.parse(bytes.toString()).apiVersion.split('/')[1]],
};

test.for(Object.keys(releasedVersions) as Format[])('every version of format %s has a fixture', (format) => {
  const covered = new Set(catalog.flatMap(({ versions }) => versions[format] ?? []));
  expect(covered, 'Add a fixture as described in test-harness/stored-formats/README.md.').toEqual(
    new Set(releasedVersions[format]),
  );
});

test.for(['funded-backup', 'funded-raft-volume'] as const)(
  'a %s fixture has the current snapshot version',
  (writer) => {
    expect(fixturesOf(writer).map(({ snapshot }) => snapshot)).toContain(SNAPSHOT_FORMAT);
  },
);

test('the catalog lists exactly the fixture files', () => {
  expect(readdirSync(FIXTURE_DIRECTORY).sort()).toEqual(catalog.map((fixture) => `${nameOf(fixture)}.json`).sort());
});

test.for(catalog.map((fixture) => ({ ...fixture, name: nameOf(fixture) })))(
  '$name has the commit and the versions that the catalog states',
  async ({ name, commit, versions }) => {
    const fixture = readFixture(name);
    expect(fixture.commit.slice(0, commit.length)).toBe(commit);
    expect(workingTree.has(fixture.writer)).toBe(true);
    for (const [format, stated] of Object.entries(versions)) {
      const found = await Promise.all([...fixture.files].map((file) => storedVersions[format as Format](...file)));
      expect(new Set(found.flat()), format).toEqual(new Set(stated));
    }
  },
);
