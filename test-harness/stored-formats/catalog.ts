import type { StoreType } from './external-stores.ts';
import type { Stage } from './writers/book-commands.ts';

export type Format =
  | 'journal'
  | 'snapshot'
  | 'outbox'
  | 'eventOutbox'
  | 'armedAccounts'
  | 'timeline'
  | 'raftVolume'
  | 'backup'
  | 'recoveryRecord'
  | 'handoverRecord'
  | 'ownershipRecord'
  | 'ledgerRecord'
  | 'counterState'
  | 'gaplessTable'
  | 'tradeHistory'
  | 'parquetArchive'
  | 'customResource';

/** How a fixture is produced: the writer script, named after its file in `writers/`, and its parameters. */
type Recipe =
  | { readonly writer: 'data-directory'; readonly stage: Stage }
  | { readonly writer: 'raft-volume'; readonly stage: Stage }
  | { readonly writer: 'backup'; readonly stage: Stage }
  | { readonly writer: 'recovery-record' }
  | { readonly writer: 'handover-record' }
  | { readonly writer: 'ownership-record' }
  | { readonly writer: 'restored-in-place' }
  | { readonly writer: 'promoted-book' }
  // `snapshot` is the version of the snapshot within the directory, the backup or the volume.
  | { readonly writer: 'funded-book'; readonly snapshot: number }
  | { readonly writer: 'funded-backup'; readonly snapshot: number }
  | { readonly writer: 'funded-raft-volume'; readonly snapshot: number }
  | { readonly writer: 'armed-accounts' }
  | { readonly writer: 'timeline' }
  | { readonly writer: 'parquet-archive' }
  | { readonly writer: 'sqlite-ledger' }
  | { readonly writer: 'stopped-ledger' }
  | { readonly writer: 'lease-ledger' }
  | { readonly writer: 'external-ledger'; readonly store: StoreType }
  | { readonly writer: 'gapless-table' }
  | { readonly writer: 'trade-history' }
  | { readonly writer: 'archived-history' }
  | { readonly writer: 'history-fees' }
  | { readonly writer: 'event-outbox' }
  | { readonly writer: 'custom-resources' };

export type Fixture = Recipe & {
  readonly commit: string;
  /** The format versions in the fixture. A test compares them with the stored bytes. */
  readonly versions: { readonly [format in Format]?: readonly (number | string)[] };
};

const book = (commit: string, stage: Stage, journal: number, snapshot: number, outbox?: number): Fixture => ({
  writer: 'data-directory',
  commit,
  stage,
  versions: { journal: [journal], snapshot: [snapshot], ...(outbox !== undefined && { outbox: [outbox] }) },
});

/** All fixtures, oldest first for each writer. Add rows, and never remove one. */
export const catalog: readonly Fixture[] = [
  // The arguments of `book` are the commit, the last input stage, and the format versions of the journal, snapshot and
  // outbox.
  book('c0c3d8f', 'limitOrders', 1, 1),
  book('5ceeaa1', 'advancedOrders', 1, 2),
  // Snapshot version 3 has three layouts: those of 875b2a1, f56c127 and 4e364f2.
  book('875b2a1', 'commandRecords', 1, 3),
  book('9b1166c', 'commandRecords', 1, 3, 1),
  book('f56c127', 'commandRecords', 1, 3, 1),
  book('4e364f2', 'riskAndOco', 1, 3, 1),
  book('1e249a1', 'riskAndOco', 2, 3, 1),
  book('e01fde1', 'riskAndOco', 2, 4, 1),
  book('793a444', 'lifetimes', 2, 5, 1),
  // The first commit with a client for the sidecar. The sidecar itself is unchanged since f410528.
  { writer: 'raft-volume', commit: '09b7dfe', stage: 'lifetimes', versions: { raftVolume: [1] } },
  { writer: 'raft-volume', commit: '4a0d689', stage: 'lifetimes', versions: { raftVolume: [1] } },
  // The first volume with a log ID, which needs no new format.
  { writer: 'raft-volume', commit: 'a73fd99', stage: 'lifetimes', versions: { raftVolume: [1] } },
  { writer: 'backup', commit: 'f0ce487', stage: 'lifetimes', versions: { backup: [1] } },
  { writer: 'backup', commit: '4a0d689', stage: 'lifetimes', versions: { backup: [1] } },
  { writer: 'backup', commit: 'ded9ca9', stage: 'lifetimes', versions: { backup: [2] } },
  { writer: 'recovery-record', commit: 'ded9ca9', versions: { recoveryRecord: [1] } },
  { writer: 'handover-record', commit: '85ef266', versions: { handoverRecord: [1] } },
  { writer: 'ownership-record', commit: '01e4501', versions: { ownershipRecord: [1] } },
  { writer: 'ownership-record', commit: '78b432f', versions: { ownershipRecord: [1] } },
  { writer: 'ownership-record', commit: '2ccad64', versions: { ownershipRecord: [1] } },
  { writer: 'restored-in-place', commit: '46b5199', versions: { snapshot: [6] } },
  // From version 6 on, the skipped trade numbers may follow the last restore.
  { writer: 'promoted-book', commit: 'dbf5408', versions: { snapshot: [6] } },
  {
    writer: 'funded-book',
    commit: 'd65ff7a',
    snapshot: 7,
    versions: { journal: [2], snapshot: [7], eventOutbox: [1] },
  },
  { writer: 'funded-backup', commit: 'a20634b', snapshot: 7, versions: { backup: [2] } },
  { writer: 'funded-raft-volume', commit: 'a20634b', snapshot: 7, versions: { raftVolume: [1] } },
  {
    writer: 'funded-book',
    commit: 'f41ea49',
    snapshot: 8,
    versions: { journal: [2], snapshot: [8], eventOutbox: [2] },
  },
  { writer: 'funded-backup', commit: 'f41ea49', snapshot: 8, versions: { backup: [2] } },
  { writer: 'funded-raft-volume', commit: 'f41ea49', snapshot: 8, versions: { raftVolume: [1] } },
  {
    writer: 'funded-book',
    commit: '8aa9301',
    snapshot: 9,
    versions: { journal: [2], snapshot: [9], eventOutbox: [2] },
  },
  { writer: 'funded-backup', commit: '8aa9301', snapshot: 9, versions: { backup: [2] } },
  { writer: 'funded-raft-volume', commit: '8aa9301', snapshot: 9, versions: { raftVolume: [1] } },
  { writer: 'promoted-book', commit: '8aa9301', versions: { snapshot: [9] } },
  { writer: 'armed-accounts', commit: 'a20634b', versions: { armedAccounts: [1] } },
  { writer: 'armed-accounts', commit: 'fcbe5f2', versions: { armedAccounts: [2] } },
  { writer: 'timeline', commit: '7d3b1b0', versions: { timeline: [1] } },
  { writer: 'sqlite-ledger', commit: '3461371', versions: { ledgerRecord: [1] } },
  { writer: 'sqlite-ledger', commit: '1c1d614', versions: { ledgerRecord: [1] } },
  // A SQLite ledger cannot migrate to another store, so it gets a closed record (format version 2) only when its
  // counter stops for safety.
  { writer: 'stopped-ledger', commit: 'ded9ca9', versions: { ledgerRecord: [2], counterState: [1] } },
  { writer: 'lease-ledger', commit: 'f4f011f', versions: { ledgerRecord: [1] } },
  { writer: 'lease-ledger', commit: '1c1d614', versions: { ledgerRecord: [1] } },
  { writer: 'external-ledger', commit: '1c1d614', store: 'postgres', versions: { ledgerRecord: [1, 2] } },
  { writer: 'external-ledger', commit: '1c1d614', store: 'redis', versions: { ledgerRecord: [1, 2] } },
  { writer: 'external-ledger', commit: '1c1d614', store: 'etcd', versions: { ledgerRecord: [1, 2] } },
  { writer: 'gapless-table', commit: '0f7ef12', versions: { gaplessTable: [1] } },
  { writer: 'gapless-table', commit: '8997417', versions: { gaplessTable: [2] } },
  // This commit is the first that stores the format version in the PostgreSQL table's comment.
  { writer: 'gapless-table', commit: 'a641843', versions: { gaplessTable: [2] } },
  { writer: 'gapless-table', commit: '153a69b', versions: { gaplessTable: [3] } },
  { writer: 'trade-history', commit: '7f4e4fe', versions: { tradeHistory: [1] } },
  { writer: 'archived-history', commit: 'b3a4cdb', versions: { tradeHistory: [1] } },
  { writer: 'archived-history', commit: '1913f9f', versions: { tradeHistory: [2] } },
  { writer: 'history-fees', commit: '30f7330', versions: { tradeHistory: [3] } },
  { writer: 'history-fees', commit: 'f41ea49', versions: { tradeHistory: [4] } },
  { writer: 'parquet-archive', commit: 'b3a4cdb', versions: { parquetArchive: [1] } },
  { writer: 'parquet-archive', commit: 'a20634b', versions: { parquetArchive: [2] } },
  { writer: 'parquet-archive', commit: '280a3a6', versions: { parquetArchive: [2] } },
  { writer: 'event-outbox', commit: '1913f9f', versions: { eventOutbox: [1] } },
  // The first commit with generated CRDs. Their schemas are unchanged since fee58b0.
  { writer: 'custom-resources', commit: '8a0b95e', versions: { customResource: ['v1alpha1'] } },
];

/** The name of the file in `fixtures/`, without its extension. */
export function nameOf(fixture: Fixture): string {
  return `${fixture.writer === 'external-ledger' ? `${fixture.store}-ledger` : fixture.writer}-${fixture.commit}`;
}

export function fixturesOf<Writer extends Fixture['writer']>(writer: Writer) {
  return catalog
    .filter((fixture): fixture is Extract<Fixture, { writer: Writer }> => fixture.writer === writer)
    .map((fixture) => ({ ...fixture, name: nameOf(fixture) }));
}
