import type { Edit } from '../edit.ts';
import type { SeededBug } from '../seeded-bug.ts';

const backup = 'workloads/order-book/backup';
const anyCommand = 'every command can be restored to, whenever snapshots, merges and restarts happen';

/** Builds a seeded bug for the backup guarantee. `file` and `testFile` are relative to workloads/order-book/backup. */
function bug(name: string, file: string, edits: readonly Edit[], testFile: string, test: string): SeededBug {
  return {
    name,
    guarantee: 'backups',
    file: `${backup}/${file}`,
    edits,
    caughtBy: { file: `${backup}/${testFile}`, test },
  };
}

export const backupsBugs: readonly SeededBug[] = [
  bug(
    'pruning deletes the snapshot that the recovery window starts from',
    'contents.ts',
    [['snapshots.slice(0, Math.max(0, base))', 'snapshots.slice(0, base + 1)']],
    'contents.test.ts',
    'pruning keeps every time within the retention restorable',
  ),
  bug(
    'a restore includes a command after its target',
    'limit.ts',
    [['exchange.sequence + sequencesOf(command) > toSequence', 'exchange.sequence > toSequence']],
    'archiver.test.ts',
    anyCommand,
  ),
  bug(
    'one encrypted backup object can be substituted for another',
    'seal.ts',
    [
      ['const context = contextOf(id, header);', 'const context = header;'],
      ['contextOf(id, sealed.subarray(0, HEADER_BYTES))', 'sealed.subarray(0, HEADER_BYTES)'],
    ],
    'seal.test.ts',
    'an encrypted object is compressed, and any change to its bytes, name or history is detected',
  ),
  bug(
    'a restore to the newest state stops silently at a gap',
    'restore.ts',
    [['if (exchange.sequence < end) throw this.gap(point, exchange.sequence);', '']],
    'restore.test.ts',
    'a missing log object fails a restore to the newest state or to a time with SLUICE_BACKUP_GAP',
  ),
  bug(
    'a restore accepts the data of another restore',
    'recover.ts',
    [['record?.recoveryId === recoveryId', 'record !== null']],
    'cli/recover-command.test.ts',
    'data of any other origin fails with SLUICE_BACKUP_VOLUME_IN_USE, and is skipped without a recovery ID',
  ),
  bug(
    'a key rotation does not trigger a snapshot',
    'service/backup-service.ts',
    [['|| hasNewKey ||', '||']],
    'service/backup-service.test.ts',
    'keys > after the key is replaced while running, the new key alone restores the book',
  ),
];
