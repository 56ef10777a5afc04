import { expect, test } from 'vitest';
import { SNAPSHOT_PAUSE_MS, SNAPSHOTS_BEHIND } from '../snapshot-writer.ts';
import { SNAPSHOT_ENTRIES, SnapshotPace } from './snapshot-pace.ts';

const alone = { nowMs: 0, sinceSnapshotMs: SNAPSHOT_PAUSE_MS, member: 'a', others: [] };
const MEMBERS = ['a', 'b', 'c'];

/** Applies `entries` entries of `commands` commands each, and returns the indexes at which a snapshot was due. */
function play(pace: SnapshotPace, entries: number, commands: number, first = 1): number[] {
  const due: number[] = [];
  for (let entry = first, sequence = 0; entry < first + entries; entry++) {
    pace.applied(entry);
    sequence += commands;
    if (!pace.isDue(sequence, 0, alone)) continue;
    due.push(entry);
    pace.requested(sequence, 0);
  }
  return due;
}

/** Returns the seconds at which each of three members that started together takes a snapshot every 1,000 commands. */
function snapshotSeconds(commandsPerSecond: number, seconds: number): number[][] {
  return MEMBERS.map((member) => {
    const pace = new SnapshotPace(1_000);
    const others = MEMBERS.filter((other) => other !== member);
    const due: number[] = [];
    for (let second = 1; second <= seconds; second++) {
      const turn = { nowMs: 1_000 * second, sinceSnapshotMs: 1_000 * (second - (due.at(-1) ?? 0)), member, others };
      if (!pace.isDue(second * commandsPerSecond, 0, turn)) continue;
      due.push(second);
      pace.requested(second * commandsPerSecond, 0);
    }
    return due;
  });
}

test('a snapshot is due after few commands that made many trades', () => {
  const pace = new SnapshotPace(1_000);
  pace.applied(1);
  expect(pace.isDue(900, 900, alone)).toBe(false);
  expect(pace.isDue(2, 1_002, alone)).toBe(true);
  expect(pace.isDue(2, 1_002, { ...alone, sinceSnapshotMs: 0 })).toBe(false);
  pace.requested(2, 1_002);
  expect(pace.isDue(3, 1_003, alone)).toBe(false);
  pace.restored(3);
  expect(pace.isDue(5, 1_002, alone)).toBe(true);
});

test('a snapshot is due after the configured number of commands', () => {
  expect(play(new SnapshotPace(1_000), 25, 100)).toEqual([10, 20]);
});

test('a snapshot is due after a fixed number of entries, however few commands they hold', () => {
  const due = play(new SnapshotPace(Number.MAX_SAFE_INTEGER), 2 * SNAPSHOT_ENTRIES, 1);
  expect(due).toEqual([SNAPSHOT_ENTRIES, 2 * SNAPSHOT_ENTRIES]);
});

test('entries in a snapshot from another member do not count toward the next snapshot', () => {
  const pace = new SnapshotPace(1_000_000);
  play(pace, 10, 1);
  pace.restored(9);
  expect(play(pace, SNAPSHOT_ENTRIES - 1, 0, 10 * SNAPSHOT_ENTRIES)).toEqual([]);
});

test.each([5, 20, 100, 300])('members take turns at %i commands per second', (rate) => {
  const seconds = snapshotSeconds(rate, 1_000);
  for (const own of seconds) expect(own.length).toBeGreaterThanOrEqual(4);
  expect(new Set(seconds.flat()).size).toBe(seconds.flat().length);
});

test('very busy members keep their startup time bounded, and still take turns', () => {
  expect(snapshotSeconds(1_000, 2 * SNAPSHOTS_BEHIND)).toEqual([
    [10, 20],
    [7, 17],
    [4, 14],
  ]);
});
