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
    'the restorable range ignores a missing segment',
    'contents.ts',
    [['segment === undefined || segment.first > reach + 1', 'segment === undefined']],
    'contents.test.ts',
    'segments may overlap, and a missing one ends the reach',
  ),
  bug(
    'a restore includes a command after its target',
    'limit.ts',
    [['exchange.sequence + sequencesOf(command) > toSequence', 'exchange.sequence > toSequence']],
    'archiver.test.ts',
    anyCommand,
  ),
  bug(
    'a restarted backup pod skips commands that were never backed up',
    'service/shipper.ts',
    [
      [
        'this.pending.push({ first, progress,',
        'this.pending.push({ first, progress: { ...progress, entry: progress.entry + 1 },',
      ],
    ],
    'archiver.test.ts',
    anyCommand,
  ),
  bug(
    'verification compares a snapshot only with itself',
    'verify.ts',
    [
      [
        'previous === undefined || previous.sequence === sequence',
        'previous === undefined || previous.sequence <= sequence',
      ],
    ],
    'archiver.test.ts',
    'the snapshot of a corrupted copy is excluded from restores, and the copy is rebuilt',
  ),
  bug(
    'a segment that the backup target refused is dropped',
    'service/shipper.ts',
    [
      [
        'await this.archive.writeSegment(segment.first, segment, segment.key);\n      this.pending.shift();',
        'this.pending.shift();\n      await this.archive.writeSegment(segment.first, segment, segment.key);',
      ],
    ],
    'archiver.test.ts',
    'no command is lost while the target is unavailable',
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
    'a restore picks the newest of several histories',
    'histories.ts',
    [['histories.length === 1', 'histories.length >= 1']],
    'restore.test.ts',
    'two histories under one name are refused and listed, unless the request names one',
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
  bug(
    'injected unencrypted objects are accepted as history from before encryption',
    'resume.ts',
    [['reported?.keyId === undefined &&', '']],
    'service/backup-service.test.ts',
    'keys > unencrypted objects cannot replace encrypted ones, even across a restart of the pod',
  ),
  bug(
    'a hung backup target is reported as healthy',
    'service/backup-service.ts',
    [['lag.ms < MAX_LAG_MS', 'lag.ms >= 0']],
    'service/backup-service.test.ts',
    'health > a target that never responds is reported with the true lag within 60 seconds',
  ),
  bug(
    'a merge deletes its parts without reading the result back',
    'service/housekeeper.ts',
    [["if (typeof stored !== 'object' || !content.equals(stored.content)) return false;", '']],
    'service/backup-service.test.ts',
    'housekeeping > the parts of a merged segment are kept if it cannot be read back',
  ),
];
