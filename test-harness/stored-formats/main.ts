import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { catalog, type Fixture, nameOf } from './catalog.ts';
import { externalStores } from './external-stores.ts';
import { FIXTURE_DIRECTORY, type Files, writeFixture } from './fixture-file.ts';
import { workingTree } from './source-tree.ts';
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

// Writes every fixture of the catalog that has no file yet.

async function write(fixture: Fixture, directory: string): Promise<Files> {
  switch (fixture.writer) {
    case 'data-directory':
      return writeDataDirectory(directory, fixture.stage);
    case 'raft-volume':
      return writeRaftVolume(directory, fixture.stage);
    case 'backup':
      return writeBackup(directory, fixture.stage);
    case 'recovery-record':
      return writeRecoveryRecord(directory);
    case 'ownership-record':
      return writeOwnershipRecord(directory);
    case 'promoted-book':
      return writePromotedBook(directory);
    case 'handover-record':
      return writeHandoverRecord(directory);
    case 'restored-in-place':
      return writeRestoredInPlace(directory);
    case 'funded-book':
      return writeFundedBook(directory, fixture.snapshot);
    case 'funded-backup':
      return writeFundedBackup(directory, fixture.snapshot);
    case 'funded-raft-volume':
      return writeFundedRaftVolume(directory, fixture.snapshot);
    case 'armed-accounts':
      return writeArmedAccounts(directory);
    case 'timeline':
      return writeTimeline(directory);
    case 'parquet-archive':
      return writeParquetArchive(directory);
    case 'sqlite-ledger':
      return writeSqliteLedger(directory);
    case 'stopped-ledger':
      return writeStoppedLedger(directory);
    case 'lease-ledger':
      return writeLeaseLedger();
    case 'external-ledger':
      return writeExternalLedger(fixture.store);
    case 'gapless-table': {
      const postgres = await externalStores.postgres();
      return writeGaplessTable(postgres).finally(() => postgres.stop());
    }
    case 'trade-history':
      return writeTradeHistory();
    case 'archived-history':
      return writeArchivedHistory();
    case 'history-fees':
      return writeHistoryFees();
    case 'event-outbox':
      return writeEventOutbox(directory);
    case 'custom-resources':
      return writeCustomResources();
  }
}

const cwd = workingTree.root;
for (const fixture of catalog) {
  const name = nameOf(fixture);
  if (existsSync(join(FIXTURE_DIRECTORY, `${name}.json`))) continue;
  const commit = (await run('git', ['rev-parse', `${fixture.commit}^{commit}`], { cwd })).trim();
  const changes = await run('git', ['diff', '--name-only', commit, '--', 'operator', 'libraries', 'workloads'], {
    cwd,
  });
  if (changes.trim() !== '')
    throw new Error(`${name} must be written by the code of its commit, but these files differ:\n${changes}`);
  const directory = await mkdtemp(join(tmpdir(), 'sluice-fixture-'));
  try {
    const files = await write(fixture, directory);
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
