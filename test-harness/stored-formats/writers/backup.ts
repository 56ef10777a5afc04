import { mkdir } from 'node:fs/promises';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { Archive } from '../../../workloads/order-book/backup/archive.ts';
import { Archiver } from '../../../workloads/order-book/backup/archiver.ts';
import { FolderTarget } from '../../../workloads/order-book/backup/folder-target.ts';
import type { Keyring } from '../../../workloads/order-book/backup/seal.ts';
import { encryptionKey } from '../../../workloads/order-book/backup/seal.ts';
import { BookLog } from '../../../workloads/order-book/backup/testing/book-log.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { type Input, inputsThrough, orderAfterSnapshot, START_MS, type Stage } from './book-commands.ts';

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
export async function writeBackup(directory: string, stage: Stage, more: readonly Input[] = []): Promise<Files> {
  const firstStage = inputsThrough('limitOrders');
  for (const [folder, key] of Object.entries(archiveKeys)) {
    let nowMs = START_MS + 9;
    const archiver = await Archiver.open({
      clock: { ...systemClock, now: () => nowMs },
      log: createLogger('fixture', 'silent'),
      archive: new Archive({ target: new FolderTarget(directory), folder, keys: async () => keyringOf(key) }),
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
export async function writePlainArchive(directory: string): Promise<Archive> {
  await mkdir(directory);
  await writeBackup(directory, 'lifetimes');
  return new Archive({ target: new FolderTarget(directory), folder: 'plain/', keys: async () => keyringOf(undefined) });
}
