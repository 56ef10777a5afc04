import { formatTable } from '@sluice/kit';
import { type Contents, reachOf } from '../contents.ts';
import type { History } from '../histories.ts';
import { isoOf } from '../range.ts';

/** The snapshots of one history, and the last command that can be restored from each. */
function snapshotRows(contents: Contents): { takenAt: string; sequence: number; toSequence: number }[] {
  let reach = -1;
  return contents.snapshots.map((snapshot) => {
    if (snapshot.sequence > reach) reach = reachOf(contents, snapshot);
    return { takenAt: isoOf(snapshot.timeMs), sequence: snapshot.sequence, toSequence: reach };
  });
}

export function snapshotTable(contents: Contents): string {
  const rows = snapshotRows(contents).map(({ takenAt, sequence, toSequence }) => [takenAt, sequence, toSequence]);
  return formatTable(['SNAPSHOT TAKEN', 'COMMAND', 'RESTORES UP TO'], rows);
}

export function historyTable(histories: readonly History[]): string {
  const header = ['NAMESPACE', 'BOOK', 'UID', 'FROM', 'TO', 'COMMANDS', 'SNAPSHOTS', 'GAPS'];
  const rows = histories.map(({ namespace, book, uid, range, contents }) => [
    ...[namespace, book, uid],
    ...(range ? [range.fromTime, range.toTime, `${range.fromSequence}-${range.toSequence}`] : ['-', '-', '-']),
    ...[contents.snapshots.length, range?.gaps],
  ]);
  return formatTable(header, rows);
}

export function historyJson(histories: readonly History[]): string {
  return JSON.stringify(
    histories.map(({ contents, range = null, ...identity }) => ({
      ...identity,
      range,
      snapshots: snapshotRows(contents),
    })),
  );
}
