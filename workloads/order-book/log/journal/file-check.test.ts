import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lockPath } from './directory-lock.ts';
import { disk } from './disk.ts';
import { readJournal } from './journal-reader.ts';
import { segmentName, segmentStarts } from './segment.ts';
import { ThreadedJournal } from './threaded-journal.ts';

const LOST = { code: 'SLUICE_DIRECTORY_LOST' };

async function openJournal() {
  const directory = mkdtempSync(join(tmpdir(), 'sluice-journal-'));
  writeFileSync(lockPath(directory), '');
  const { tail } = await readJournal({ disk, directory, afterSequence: 0, replay: () => undefined });
  const journal = await ThreadedJournal.open({ directory, segmentBytes: 4_096, tail });
  onTestFinished(async () => {
    await journal.close();
    rmSync(directory, { recursive: true });
  });
  const append = (bytes: number): Promise<void> =>
    journal.append({ firstSequence: journal.lastSequence + 1, epoch: 1, count: 1, payload: new Uint8Array(bytes) });
  const newestSegment = (): string => join(directory, segmentName(Math.max(...segmentStarts(readdirSync(directory)))));
  return { journal, append, newestSegment };
}

test('new and discarded segments pass the check, and a segment that is deleted before its first check fails it', async () => {
  const { journal, append, newestSegment } = await openJournal();
  await journal.verifyFiles();
  for (let frame = 0; frame < 20; frame++) {
    await append(1_000 + frame);
    await journal.discardThrough(journal.lastSequence);
    await journal.verifyFiles();
  }
  await append(4_000);
  rmSync(newestSegment());
  await expect(journal.verifyFiles()).rejects.toMatchObject(LOST);
});

test('an older copy that is written over the segment fails the check, even after further appends', async () => {
  const { journal, append, newestSegment } = await openJournal();
  await append(10);
  const older = readFileSync(newestSegment());
  await append(10);
  await journal.verifyFiles();
  writeFileSync(newestSegment(), older);
  await append(10);
  await expect(journal.verifyFiles()).rejects.toMatchObject(LOST);
});
