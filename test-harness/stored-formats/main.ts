import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { catalog, type Fixture, nameOf } from './catalog.ts';
import { externalStores } from './external-stores.ts';
import { FIXTURE_DIRECTORY, type Files, writeFixture } from './fixture-file.ts';
import { type SourceTree, withCommit, workingTree } from './source-tree.ts';
import { writeArchivedHistory } from './writers/archived-history.ts';
import { writeArmedAccounts } from './writers/armed-accounts.ts';
import { writeBackup } from './writers/backup.ts';
import { writeCustomResources } from './writers/custom-resources.ts';
import { writeDataDirectory } from './writers/data-directory.ts';
import { writeEventOutbox } from './writers/event-outbox.ts';
import { writeExternalLedger } from './writers/external-ledger.ts';
import { writeFundedBackup } from './writers/funded-backup.ts';
import { writeFundedBook } from './writers/funded-book.ts';
import { writeFundedRaftVolume } from './writers/funded-raft-volume.ts';
import { writeGaplessTable } from './writers/gapless-table.ts';
import { writeHandoverRecord } from './writers/handover-record.ts';
import { writeHistoryFees } from './writers/history-fees.ts';
import { writeLeaseLedger } from './writers/lease-ledger.ts';
import { writeOwnershipRecord } from './writers/ownership-record.ts';
import { writeParquetArchive } from './writers/parquet-archive.ts';
import { writePromotedBook } from './writers/promoted-book.ts';
import { writeRaftVolume } from './writers/raft-volume.ts';
import { writeRecoveryRecord } from './writers/recovery-record.ts';
import { writeRestoredInPlace } from './writers/restored-in-place.ts';
import { writeSqliteLedger } from './writers/sqlite-ledger.ts';
import { writeStoppedLedger } from './writers/stopped-ledger.ts';
import { writeTimeline } from './writers/timeline.ts';
import { writeTradeHistory } from './writers/trade-history.ts';

// Writes every fixture of the catalog that has no file yet, using the code of its commit.

async function write(fixture: Fixture, tree: SourceTree, directory: string): Promise<Files> {
  switch (fixture.writer) {
    case 'data-directory':
      return writeDataDirectory(tree, directory, fixture.stage);
    case 'raft-volume':
      return writeRaftVolume(tree, directory, fixture.stage);
    case 'backup':
      return writeBackup(tree, directory, fixture.stage);
    case 'recovery-record':
      return writeRecoveryRecord(tree, directory);
    case 'ownership-record':
      return writeOwnershipRecord(tree, directory);
    case 'promoted-book':
      return writePromotedBook(tree, directory);
    case 'handover-record':
      return writeHandoverRecord(tree, directory);
    case 'restored-in-place':
      return writeRestoredInPlace(tree, directory);
    case 'funded-book':
      return writeFundedBook(tree, directory, fixture.snapshot);
    case 'funded-backup':
      return writeFundedBackup(tree, directory, fixture.snapshot);
    case 'funded-raft-volume':
      return writeFundedRaftVolume(tree, directory, fixture.snapshot);
    case 'armed-accounts':
      return writeArmedAccounts(tree, directory);
    case 'timeline':
      return writeTimeline(tree, directory);
    case 'parquet-archive':
      return writeParquetArchive(tree, directory);
    case 'sqlite-ledger':
      return writeSqliteLedger(tree, directory);
    case 'stopped-ledger':
      return writeStoppedLedger(tree, directory);
    case 'lease-ledger':
      return writeLeaseLedger(tree);
    case 'external-ledger':
      return writeExternalLedger(tree, fixture.store);
    case 'gapless-table': {
      const postgres = await externalStores.postgres();
      return writeGaplessTable(tree, postgres).finally(() => postgres.stop());
    }
    case 'trade-history':
      return writeTradeHistory(tree);
    case 'archived-history':
      return writeArchivedHistory(tree);
    case 'history-fees':
      return writeHistoryFees(tree);
    case 'event-outbox':
      return writeEventOutbox(tree, directory);
    case 'custom-resources':
      return writeCustomResources(tree, directory);
  }
}

const cwd = workingTree.root;
for (const fixture of catalog) {
  const name = nameOf(fixture);
  if (existsSync(join(FIXTURE_DIRECTORY, `${name}.json`))) continue;
  const commit = (await run('git', ['rev-parse', `${fixture.commit}^{commit}`], { cwd })).trim();
  const directory = await mkdtemp(join(tmpdir(), 'sluice-fixture-'));
  try {
    const files = await withCommit(fixture, (tree) => write(fixture, tree, directory));
    const path = await writeFixture(
      name,
      { commit, writer: `test-harness/stored-formats/writers/${fixture.writer}.ts` },
      files,
    );
    await run(join(cwd, 'node_modules/.bin/biome'), ['format', '--write', path], { cwd });
    console.log(`Wrote ${name}.`);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
