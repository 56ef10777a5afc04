import { mkdir } from 'node:fs/promises';
import type * as Clocks from '@sluice/runtime/clock';
import type * as Telemetry from '@sluice/runtime/telemetry';
import type * as Archives from '../../../workloads/order-book/backup/archive.ts';
import type * as Archivers from '../../../workloads/order-book/backup/archiver.ts';
import type * as FolderTargets from '../../../workloads/order-book/backup/folder-target.ts';
import type { Keyring } from '../../../workloads/order-book/backup/seal.ts';
import { encryptionKey } from '../../../workloads/order-book/backup/seal.ts';
import type * as BookLogs from '../../../workloads/order-book/backup/testing/book-log.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { type Input, inputsThrough, orderAfterSnapshot, START_MS, type Stage } from './book-commands.ts';

const BACKUP = 'workloads/order-book/backup';

/** Encryption keys by archive folder. The key protects only the fixtures. */
export const archiveKeys = { 'plain/': undefined, 'encrypted/': Buffer.alloc(32, 7) } as const;

export function keyringOf(secret: Uint8Array | undefined): Keyring {
  const current = secret && encryptionKey(secret);
  return { current, all: current === undefined ? [] : [current] };
}

/**
 * Writes a plain and an encrypted backup archive. Each has log objects and two snapshots: one after the first group of
 * input commands, and one after the last.
 */
export async function writeBackup(
  tree: SourceTree,
  directory: string,
  stage: Stage,
  more: readonly Input[] = [],
): Promise<Files> {
  const { systemClock } = await tree.load<typeof Clocks>('operator/runtime/clock.ts');
  const { createLogger } = await tree.load<typeof Telemetry>('operator/runtime/telemetry/index.ts');
  const { Archive } = await tree.load<typeof Archives>(`${BACKUP}/archive.ts`);
  const { Archiver } = await tree.load<typeof Archivers>(`${BACKUP}/archiver.ts`);
  const { FolderTarget } = await tree.load<typeof FolderTargets>(`${BACKUP}/folder-target.ts`);
  const { BookLog } = await tree.load<typeof BookLogs>(`${BACKUP}/testing/book-log.ts`);
  const firstStage = inputsThrough('limitOrders');
  for (const [folder, key] of Object.entries(archiveKeys)) {
    let nowMs = START_MS + 9;
    // `Archive` takes the option `key` in the commits that write backup format 1, and `keys` in later ones.
    const keys = { key: async () => key, keys: async () => keyringOf(key) };
    const archiver = await Archiver.open({
      clock: { ...systemClock, now: () => nowMs },
      log: createLogger('fixture', 'silent'),
      archive: new Archive({ target: new FolderTarget(directory), folder, ...keys }),
      retentionMs: 86_400_000,
      verifies: true,
    });
    const book = new BookLog();
    const append = (inputs: readonly Input[]): Promise<void> => {
      for (const input of inputs) {
        if (input.kind === 'records') book.appendRecords(input.bytes);
        else book.append([input]);
      }
      return archiver.follow(book.behind(archiver.entry));
    };
    await append(firstStage);
    await archiver.backUp();
    await append([...inputsThrough(stage).slice(firstStage.length), ...more]);
    nowMs = START_MS + 99;
    await archiver.backUp();
    await append([orderAfterSnapshot]);
    await archiver.flush();
  }
  return readDirectory(directory);
}

/** Writes a backup to the new folder `directory`, and opens its unencrypted archive for a restore. */
export async function writePlainArchive(tree: SourceTree, directory: string): Promise<Archives.Archive> {
  const { Archive } = await tree.load<typeof Archives>(`${BACKUP}/archive.ts`);
  const { FolderTarget } = await tree.load<typeof FolderTargets>(`${BACKUP}/folder-target.ts`);
  await mkdir(directory);
  await writeBackup(tree, directory, 'lifetimes');
  return new Archive({ target: new FolderTarget(directory), folder: 'plain/', keys: async () => keyringOf(undefined) });
}
